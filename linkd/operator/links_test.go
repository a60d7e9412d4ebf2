package operator

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestTheLastServerIsTheLastLinkWhicheverIsClaimed(t *testing.T) {
	m, apply := newMachine(t, 1)
	sw := &fsm.Switch{Name: "pbx", Protocol: "asterisk", Settings: []*fsmpb.Option{{Name: "separate_servers", Value: "true"}}}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Settings: fsm.DefaultSettings()}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "a", Switch: "pbx", Address: "a:5038"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "b", Switch: "pbx", Address: "b:5038"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1, Servers: true}}})
	report := func(ordinal uint64, server string, kind fsmpb.ServerReport_Kind) {
		body := &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: kind}}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{Link: "a", Epoch: 1, Ordinal: ordinal, Server: server, Body: body}}})
	}
	report(1, "a", fsmpb.ServerReport_JOINED)
	report(2, "b", fsmpb.ServerReport_JOINED)
	report(3, "a", fsmpb.ServerReport_LOST)
	links := []*apipb.LinkInfo{{Name: "a", Switch: "pbx", State: "down"}, {Name: "b", Switch: "pbx", State: "spare"}}
	s := New(Options{Replica: fixed{m}, Links: func() []*apipb.LinkInfo { return links }})
	for l := range m.View().Links() {
		if got := s.lastLink(l); got != (l.Name == "b") {
			t.Errorf("disabling %s needs --force: %t", l.Name, got)
		}
	}
}
