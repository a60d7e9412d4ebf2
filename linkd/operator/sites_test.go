package operator

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Operators see which DNs are at a site, and why one is out of service.
func TestDNsOfASite(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	for _, site := range []string{"east", "west"} {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n-" + site, Site: site, Level: fsm.MaxLevel}}}})
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	register, client := fsmpb.ServiceFrom_FROM_REGISTER, fsmpb.ServiceFrom_FROM_CLIENT
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
		{Id: "1", ServiceFrom: register}, {Id: "2", ServiceFrom: register}, {Id: "3", ServiceFrom: register}, {Id: "4", ServiceFrom: client}, {Id: "5", Site: "east"},
	}}}})
	signOn := func(dn, site string) *fsmpb.SignOns_Item {
		return &fsmpb.SignOns_Item{Switch: "pbx", Device: dn, By: "phone", Site: site, LifeMs: 60_000, From: register}
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{signOn("1", "east"), signOn("2", "west")}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n-west"}}}})
	for _, d := range fsm.Due(m.View(), m.View().TimeMS()) {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}

	s := New(Options{Replica: fixed{m}, Raft: with(new(fakeRaft))})
	ask := func(site string) map[string]string {
		r, err := s.devices(m.View(), &apipb.DevicesRequest{Site: site})
		if err != nil {
			t.Fatal(err)
		}
		got := make(map[string]string)
		for _, d := range r.Devices {
			got[d.Id] = d.OutBecause
		}
		return got
	}
	if got := ask("east"); len(got) != 2 || got["1"]+got["5"] != "" {
		t.Errorf("at east: %v", got)
	}
	got := ask("")
	for dn, why := range map[string]string{
		"1": "", "2": "no node at west is reachable", "3": "no phone is registered for it", "4": "no owner client monitors it, and no agent channel is open", "5": "",
	} {
		if got[dn] != why {
			t.Errorf("DN %s is out of service because %q, want %q", dn, got[dn], why)
		}
	}
}

func TestCallCountsAtTheSiteOfItsSwitch(t *testing.T) {
	m := story(t, []*fsmpb.Node{{Id: "n1"}})
	if calls, without := callsBySite(m.View()); len(calls) != 0 || without != 1 {
		t.Errorf("%v and %d without a site, want only the latter", calls, without)
	}
	put := &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Site: "east"}}}}
	if _, err := m.ApplyEntry(m.View().Index()+1, 1, &fsmpb.Entry{Commands: []*fsmpb.Command{put}}); err != nil {
		t.Fatal(err)
	}
	if calls, without := callsBySite(m.View()); calls["east"] != 1 || without != 0 {
		t.Errorf("%v and %d without a site, want one at east", calls, without)
	}
}
