package signon_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestAClientKeepsItsDNWhenItsSitesOnlyNodeIsLost(t *testing.T) {
	r := fsmtest.NewSites(t, &fsmpb.DeviceSetup{Id: "2000", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}})
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelNodeLoss })
	desktop(r, "d1", "west").Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Monitored("2000")
	r.Verify("2000")
	r.In(func(t *machine.Layers) {
		t.Monitors.AnswerPending(t.Txn.Devices.At(state.DeviceKey("pbx", "2000")), false)
	})
	r.Take()
	r.Reaches([]string{"n-west"}, nil)
	r.Wait(signon.Grace - 1)
	r.WantDN("2000", "west", fsmtest.In)
	r.Wait(1)
	r.WantDN("2000", "", fsmtest.Out, "outofservice west")
}

func TestDNsOfAServedSwitchOutliveTheNodeAtItsSite(t *testing.T) {
	r := fsmtest.NewSites(t, &fsmpb.DeviceSetup{Id: "1000"})
	r.In(func(t *machine.Layers) {
		t.Txn.Level = state.LevelNodeLoss
		t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.Site = "east" })
	})
	r.Reaches([]string{"n-east"}, nil)
	for _, up := range []bool{true, false} {
		r.In(func(t *machine.Layers) {
			t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.LinkUp = up })
		})
		if d, _ := r.M.View().Device("pbx", "1000"); fsm.Routable(r.M.View(), d) != up {
			t.Errorf("with the link up: %t, the DN is routable: %t", up, !up)
		}
	}
}
