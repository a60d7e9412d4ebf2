package fsm

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestAClientKeepsItsDNWhenItsSitesOnlyNodeIsLost(t *testing.T) {
	r := newSites(t, &fsmpb.DeviceSetup{Id: "2000", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}})
	r.in(func(t *txn) { t.level = levelNodeLoss })
	desktop(r, "d1", "west").start(&fsmpb.StartMonitor{Device: "2000"})
	r.monitored("2000")
	r.verify("2000")
	r.in(func(t *txn) { t.monitors.answerPending(t.devices.at(deviceKey("pbx", "2000")), false) })
	r.take()
	r.reaches([]string{"n-west"}, nil)
	r.wait(signOnGrace - 1)
	r.wantDN("2000", "west", in)
	r.wait(1)
	r.wantDN("2000", "", out, "outofservice west")
}

func TestDNsOfAServedSwitchOutliveTheNodeAtItsSite(t *testing.T) {
	r := newSites(t, &fsmpb.DeviceSetup{Id: "1000"})
	r.in(func(t *txn) {
		t.level = levelNodeLoss
		t.switches.edit(t.switches.at("pbx"), func(s *Switch) { s.Site = "east" })
	})
	r.reaches([]string{"n-east"}, nil)
	for _, up := range []bool{true, false} {
		r.in(func(t *txn) { t.switches.edit(t.switches.at("pbx"), func(s *Switch) { s.LinkUp = up }) })
		if d, _ := r.m.View().Device("pbx", "1000"); Routable(r.m.View(), d) != up {
			t.Errorf("with the link up: %t, the DN is routable: %t", up, !up)
		}
	}
}
