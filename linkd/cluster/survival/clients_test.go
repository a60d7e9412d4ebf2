package survival

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestClientNeedsAListenerOnAnotherNode(t *testing.T) {
	listener := func(name, kind, sw string) []*apipb.ListenerInfo {
		return []*apipb.ListenerInfo{{Name: name, Kind: kind, Switches: []string{sw}}}
	}
	for name, test := range map[string]struct {
		change   func(l *Layout, own, other *apipb.Member)
		stranded bool
	}{
		"a second node has it":   {func(*Layout, *apipb.Member, *apipb.Member) {}, false},
		"no other node has it":   {func(_ *Layout, _, m *apipb.Member) { m.Listeners = nil }, true},
		"another name":           {func(_ *Layout, _, m *apipb.Member) { m.Listeners = listener("west", "csta", "pbx") }, false},
		"another switch":         {func(_ *Layout, _, m *apipb.Member) { m.Listeners = listener("xml", "csta", "yard") }, true},
		"another protocol":       {func(_ *Layout, _, m *apipb.Member) { m.Listeners = listener("xml", "cisco", "pbx") }, true},
		"the owner's second one": {func(_ *Layout, _, m *apipb.Member) { m.Listeners = listener("ber", "csta", "pbx") }, true},
		"unknown listeners":      {func(_ *Layout, _, m *apipb.Member) { m.Listeners, m.ListenersKnown = nil, false }, false},
		"a drained node":         {func(l *Layout, _, _ *apipb.Member) { l.Nodes[1].Drained = true }, true},
		"a third node may lead":  {func(_ *Layout, own, _ *apipb.Member) { own.Listeners[0].LeaderOnly = true }, true},
		"a client of an edge":    {func(_ *Layout, own, m *apipb.Member) { own.Edge, m.Listeners = true, nil }, false},
	} {
		r := &apipb.StatusResponse{
			Clients: []*apipb.ClientStatus{{Name: "ts", Kind: "csta", Node: "n1", Listener: "xml"}},
			Members: []*apipb.Member{
				{Id: "n1", ListenersKnown: true, Listeners: append(listener("xml", "csta", "pbx"), listener("ber", "csta", "pbx")...)},
				{Id: "n2", ListenersKnown: true, Listeners: listener("xml", "csta", "pbx")},
				{Id: "n3", ListenersKnown: true},
			},
		}
		l := threeSites()
		test.change(l, r.Members[0], r.Members[1])
		l.Clients = observedClients(r)
		got := l.Sentence(l.Assess())
		if strings.Contains(got, "node n1 would leave client ts without a listener: add listener xml on n") != test.stranded {
			t.Errorf("%s: %s", name, got)
		}
		if _, uncovered := l.Successors(); uncovered != 0 {
			t.Errorf("%s: a restart would wait for %d devices", name, uncovered)
		}
	}
}
