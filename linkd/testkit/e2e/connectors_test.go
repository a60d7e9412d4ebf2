package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
)

// inFrontOfConnectors returns a cluster whose links are two Connectors, and a follower's client that monitors
// the route point 6000 and the phone 1901.
func inFrontOfConnectors(t *testing.T, bed *testbed.Bed, o drill.SceneOptions) (*rig, *client) {
	o.Relay = true
	o.Tune = func(s *switchsim.Options) {
		s.CSTA.Connectors = true
		s.CSTA.ReplyTimeout = time.Minute
	}
	r := start(t, bed, o)
	c := r.open(t, r.followers()[0].CSTA["tserver1"], "127.0.0.2", 4)
	c.monitor(t, "6000", "1901")
	time.Sleep(10 * time.Second)
	return r, c
}

func selectRoute(c *client, request *element, to string) {
	c.send("RouteSelect", "<crossRefIdentifier>"+request.at("crossRefIdentifier").text+"</crossRefIdentifier><routeSelected>"+to+"</routeSelected>")
}

// wantRouting compares the routing messages that the switch has received on any link.
func (r *rig) wantRouting(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, q := range r.Switch.Requests() {
		if strings.HasPrefix(q.Service, "Route") {
			got = append(got, q.Service)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the switch has received %v, want %v", got, want)
	}
}

func TestMonitorRoutesThroughAFailover(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r, c := inFrontOfConnectors(t, bed, drill.SceneOptions{})
		r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551", To: "6000"})
		selectRoute(c, c.request(t, "RouteRequest"), "1902")
		c.event(t, "DivertedEvent", "6000")

		r.do(t, switchsim.Move{Action: "inbound", Device: "+19005552", To: "6000"})
		waiting := c.request(t, "RouteRequest").conn("routedCall")
		r.leader.Kill()
		again := c.request(t, "RouteRequest")
		if again.conn("routedCall") != waiting {
			t.Fatalf("the new leader offers %v, want call %s", again, waiting)
		}
		selectRoute(c, again, "1901")
		c.event(t, "DeliveredEvent", "1901")
		r.wantRouting(t, "RouteSelect", "RouteSelect")
	})
}

func TestClusterLeavesAnUnregisteredRouteRequestAlone(t *testing.T) {
	for _, o := range []drill.SceneOptions{
		{Settings: "trial = true\ntrial_associations = 3\ntrial_monitors = 3\n"},
		{Extra: "client \"viewer\" {\naddresses = [\"127.0.0.2\"]\nmay = [\"monitor\"]\n}\n"},
	} {
		inTurn(t, func(t *testing.T, bed *testbed.Bed) {
			r, c := inFrontOfConnectors(t, bed, o)
			r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551", To: "6000"})
			c.event(t, "QueuedEvent", "6000")
			r.leader.Kill()
			time.Sleep(70 * time.Second)
			r.wantRouting(t)
			c.update(func() {
				if e := pick(c.asked, func(e *element) bool { return strings.HasPrefix(e.name, "Route") }); e != nil {
					t.Errorf("the client has received %v", e)
				}
			})
		})
	}
}

// The leader's own association requests the snapshot, so the Connector sends it no ConnectionCleared.
func TestSnapshotClearsAVanishedCallForTheOtherClients(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r, backup := inFrontOfConnectors(t, bed, drill.SceneOptions{})
		primary := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.3", 4)
		call := r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551", To: "1901"})
		backup.event(t, "DeliveredEvent", "1901")
		r.breaks(t, switchsim.Fault{Kind: "forget", Calls: []string{call}})
		primary.must(t, "SnapshotDevice", "<snapshotObject>1901</snapshotObject>")
		backup.event(t, "ConnectionClearedEvent", "1901")

		time.Sleep(20 * time.Second)
		r.leader.Kill()
		time.Sleep(20 * time.Second)
		// The standby has received the Connector's own ConnectionCleared, which its claim may add.
		if got := backup.sequence(backup.xref("1901")); !slices.Equal(slices.Compact(got), []string{"Delivered", "ConnectionCleared"}) {
			t.Errorf("the backup has received %v", got)
		}
	})
}

func TestEveryMonitorReceivesTheEndOfADialogue(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r, a := inFrontOfConnectors(t, bed, drill.SceneOptions{})
		b := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.3", 4)
		b.monitor(t, "6000")
		r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551", To: "6000"})
		b.request(t, "RouteRequest")
		a.send("RouteEnd", "<crossRefIdentifier>"+a.request(t, "RouteRequest").at("crossRefIdentifier").text+"</crossRefIdentifier>")
		b.request(t, "RouteEnd")
	})
}
