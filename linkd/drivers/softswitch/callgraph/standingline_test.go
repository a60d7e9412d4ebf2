package callgraph

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestDiallersFirstInboundCustomerKeepsItsOwnCall(t *testing.T) {
	for parking, joins := range map[Parking]bool{Parked: true, MayBeParked: true, NotParked: false} {
		names := phones()
		names.DN = func(name string) string { return map[string]string{"101": "101"}[name] }
		g := New(names)
		g.Emit = func(*fsmpb.Fact) {}
		g.Apply(time.Unix(100, 0), func() {
			agent := g.See(Sighting{ID: "a", Name: "101", Number: "101", Phase: PhaseUp})
			g.Create(agent, "default", "700", true)
			agent.App = "700"
			customer := g.See(Sighting{ID: "b", Name: "trunk", Number: "5559004", Phase: PhaseUp})
			g.Create(customer, "public", "5551000", true)
			own := customer.Call
			g.ConnectToLine(agent, customer, parking)
			if joined := agent.Call == own; joined != joins || customer.Call != own {
				t.Errorf("parking %d: the agent has joined the customer's call: %t", parking, joined)
			}
		})
	}
}

func TestOnlyALoneHostOutlivesItsCustomersCall(t *testing.T) {
	for _, x := range []struct {
		entries string // in order: a and b are phones, and c is the customer
		want    string // the channels that outlive the call
	}{
		{"ac", "a"},
		{"acb", "a"},
		{"abc", ""},
		{"ca", ""},
		{"ab", ""},
	} {
		names := phones()
		names.DN = func(name string) string { return map[string]string{"101": "101", "102": "102"}[name] }
		g := New(names)
		g.Emit = func(*fsmpb.Fact) {}
		sightings := map[rune]Sighting{
			'a': {ID: "a", Name: "101", Number: "101", Phase: PhaseUp},
			'b': {ID: "b", Name: "102", Number: "102", Phase: PhaseUp},
			'c': {ID: "c", Name: "trunk", Number: "5559004", Phase: PhaseUp},
		}
		for _, entry := range x.entries {
			g.Apply(time.Unix(100, 0), func() {
				c := g.See(sightings[entry])
				g.Create(c, "default", "800", true)
				g.EnterBridge(c, Bridge{ID: "room", Kind: RoomBridge})
			})
		}
		var got string
		for _, c := range g.Bridges["room"] {
			if c.OutlivesCall() {
				got += c.ID
			}
		}
		if got != x.want {
			t.Errorf("after the entries %s, %q outlive the call, want %q", x.entries, got, x.want)
		}
	}
}
