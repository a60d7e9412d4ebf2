package broadworks_test

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/xsi"
)

// step makes a move at the switch, and waits for its events.
func step(r *linktest.Rig, m switchsim.Move) (call string) {
	r.T.Helper()
	defer time.Sleep(300 * time.Millisecond)
	return r.Do(m)
}

// connections lists the connections of all calls in the state.
func connections(r *linktest.Rig) (list []string) {
	for c := range r.State().Calls() {
		for _, x := range c.Connections {
			list = append(list, x.Device+":"+linktest.StateNames[x.State])
		}
	}
	return list
}

// leadWithOneMonitor has n1 lead, and a client monitor 1900.
func leadWithOneMonitor(r *linktest.Rig) {
	r.Nodes["n1"].Lead()
	r.Await(5*time.Second, "the link", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.LinkUp })
	r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1900", Filter: ^uint64(0)}}})
	time.Sleep(time.Second)
}

// Only 1900 is monitored, so no other user's event reports what its far end does.
func TestBroadWorksEventsBeforeANewLeadersFirstSnapshot(t *testing.T) {
	type move = switchsim.Move
	consult := func(r *linktest.Rig, from, to, by string) (first, second string) {
		first = step(r, move{Action: "dial", Device: from, To: to})
		step(r, move{Action: "answer", Device: to, Call: first})
		second = step(r, move{Action: "consult", Device: by, Call: first, To: "1902"})
		step(r, move{Action: "answer", Device: "1902", Call: second})
		return first, second
	}
	for name, c := range map[string]struct {
		prepare func(*linktest.Rig) []move
		want    string
		parties string
	}{
		"transfer": {func(r *linktest.Rig) []move {
			first, second := consult(r, "1900", "1901", "1901")
			return []move{{Action: "transfer", Device: "1901", Call: first, Other: second}}
		}, "TRANSFERRED", "1900:connected 1902:connected"},
		"deflection": {func(r *linktest.Rig) []move {
			call := step(r, move{Action: "dial", Device: "1900", To: "1901"})
			return []move{{Action: "deflect", Device: "1901", Call: call, To: "1902"}, {Action: "answer", Device: "1902"}}
		}, "DIVERTED ESTABLISHED", "1900:connected 1902:connected"},
		"conference on hold": {func(r *linktest.Rig) []move {
			first, second := consult(r, "1901", "1900", "1900")
			call := step(r, move{Action: "conference", Device: "1900", Call: first, Other: second})
			return []move{{Action: "hold", Device: "1900", Call: call}, {Action: "retrieve", Device: "1900", Call: call}}
		}, "HELD RETRIEVED", "1901:connected 1900:connected 1902:connected"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, failover := range []bool{false, true} {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
					defer r.Close()
					leadWithOneMonitor(r)
					moves, at := c.prepare(r), r.End()
					if failover {
						r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5})
						r.Nodes["n1"].Kill()
						r.Nodes["n2"].Lead()
						time.Sleep(time.Second)
					}
					for _, m := range moves {
						step(r, m)
					}
					time.Sleep(time.Minute)
					if got := r.CallsTold(at); got != c.want || len(r.ReportedGaps(at)) > 0 {
						t.Errorf("failover %t: got %q and gaps at %v, want %q", failover, got, r.ReportedGaps(at), c.want)
					}
					if got := strings.Join(connections(r), " "); got != c.parties {
						t.Errorf("failover %t: the connections are %q, want %q", failover, got, c.parties)
					}
				})
			}
		})
	}
}

func TestBroadWorksBounceAfterAFailoverClearsAnUnmonitoredAgent(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		r.RingsOnly()
		r.Unmonitor("1901")
		r.Selects(r.Arrives("+19005550001"), "1901")
		time.Sleep(time.Second)
		r.Failover("n1", "n2")
		time.Sleep(3 * time.Second)
		if !slices.Contains(connections(r.Rig), "1901:alerting") {
			t.Fatalf("the agent does not ring: %v", connections(r.Rig))
		}
		phone, err := xsi.NewClient(xsi.Options{
			URL: "http://switch:1", Credentials: xsi.Basic("ctiadmin@pbx.example", "secret"),
			Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
				return r.Net.Dialer("phone")(ctx, address)
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer phone.Close()
		agent := phone.User("1901@pbx.example")
		calls, err := agent.Calls(t.Context())
		if err == nil {
			err = agent.Decline(t.Context(), calls[0].CallID, xsi.DeclineBusy)
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if slices.Contains(connections(r.Rig), "1901:alerting") {
			t.Error("the agent that declined still rings")
		}
	})
}

// The leader that subscribes again dies before it has committed the gap.
func TestBroadWorksAdoptedReplacementIsAGap(t *testing.T) {
	for _, lateList := range []bool{false, true} { // then an event overtakes the adoption
		synctest.Test(t, func(t *testing.T) {
			r := linktest.New(t, linktest.BroadWorks, "n1", "n2", "n3")
			defer r.Close()
			r.Begin("n1")
			time.Sleep(time.Second)
			at := r.End()
			r.Nodes["n1"].Kill()
			r.Fault(switchsim.Fault{Kind: "forgetsubscription", Device: "1900"})
			r.OneCall()
			made := r.Sim.Xsi().Counters.Subscribed
			r.Nodes["n2"].Lag(20 * time.Millisecond)
			r.Nodes["n2"].Lead()
			for r.Sim.Xsi().Counters.Subscribed == made {
				synctest.Sleep(time.Millisecond)
			}
			r.Nodes["n2"].Kill()
			if lateList {
				r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"subscriptions"}, HTTPStatus: 503, Seconds: 5})
			}
			r.Nodes["n3"].Lead()
			time.Sleep(2 * time.Second)
			step(r, switchsim.Move{Action: "dnd", Device: "1900", On: true})
			time.Sleep(time.Minute)
			if !r.ReportedGaps(at)["1900"] {
				t.Errorf("late list %t: a whole call was lost without messagesLost", lateList)
			}
		})
	}
}

func TestBroadWorksReplacedPackageSubscriptionIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { linktest.BroadWorks(o); o.Xsi.Release = 22 }, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(2 * time.Second)
		at, device := r.End(), "1000"
		r.Fault(switchsim.Fault{Kind: "forgetsubscription", Device: device, Services: []string{string(xsi.PackageCallCenterAgent)}})
		time.Sleep(3 * time.Minute)
		if gaps := r.ReportedGaps(at); len(gaps) != 1 || !gaps[device] {
			t.Errorf("the gaps are at %v, want one at %s", gaps, device)
		}
	})
}

func TestBroadWorksGapRepairsDoNotDisturb(t *testing.T) {
	for _, f := range []switchsim.Fault{{Kind: "forgetsubscription", Device: "1900"}, {Kind: "losenumbers", Next: 1}} {
		t.Run(f.Kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, linktest.BroadWorks, "n1")
				defer r.Close()
				r.Begin("n1")
				time.Sleep(5 * time.Second)
				step(r, switchsim.Move{Action: "dnd", Device: "1900", On: true})
				r.Nodes["n1"].Resign() // so that the queries of an earlier gap are dropped
				time.Sleep(50 * time.Millisecond)
				r.Fault(switchsim.Fault{Kind: "resync", Device: "1900"})
				time.Sleep(200 * time.Millisecond)
				r.Nodes["n1"].Lead()
				time.Sleep(time.Minute)
				at := r.End()
				r.Fault(f)
				step(r, switchsim.Move{Action: "dnd", Device: "1900"})
				r.OneCall()
				time.Sleep(3 * time.Minute)
				if d, _ := r.State().Device("sw", "1900"); d.Dnd || !r.ReportedGaps(at)["1900"] {
					t.Errorf("do not disturb is %t and the gaps are at %v, want false and one at 1900", d.Dnd, r.ReportedGaps(at))
				}
			})
		})
	}
}

func TestBroadWorksResyncEventOfOneUserIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(time.Minute)
		at := r.End()
		r.Fault(switchsim.Fault{Kind: "resync", Device: "1900"})
		time.Sleep(time.Minute)
		if gaps := r.ReportedGaps(at); len(gaps) != 1 || !gaps["1900"] {
			t.Errorf("the gaps are at %v, want one at 1900", gaps)
		}
	})
}

// The server is busiest just then, so the repair must not need a refresh.
func TestBroadWorksResyncEventIsItsOwnRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(time.Minute)
		call := step(r, switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		step(r, switchsim.Move{Action: "answer", Device: "1900", Call: call})
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 20})
		r.Fault(switchsim.Fault{Kind: "failover", Server: 1})
		r.Fault(switchsim.Fault{Kind: "failover", Server: 2})
		r.Await(10*time.Second, "the end of the lost call", func(v *fsm.State) bool { return v.CallCount() == 0 })
	})
}

func TestBroadWorksDiversionAfterAGapLeavesAnotherCallAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type move = switchsim.Move
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		leadWithOneMonitor(r)
		held := step(r, move{Action: "inbound", Device: "+19005551900", To: "1900"})
		step(r, move{Action: "answer", Device: "1900", Call: held})
		step(r, move{Action: "hold", Device: "1900", Call: held})
		r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 1})
		second := step(r, move{Action: "dial", Device: "1900", To: "1901"})
		step(r, move{Action: "deflect", Device: "1901", Call: second, To: "1902"})
		time.Sleep(10 * time.Second)
		if got := connections(r); !slices.Contains(got, "+19005551900:connected") {
			t.Errorf("the connections are %v, without the held caller", got)
		}
	})
}

func TestBroadWorksResyncEventRepairsTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { linktest.BroadWorks(o); o.Xsi.Release = 22 }, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(time.Minute)
		step(r, switchsim.Move{Action: "agent", Device: "1901", State: "loggedOn", Group: "7000"})
		before := r.LoggedOn("1901")
		r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 2})
		step(r, switchsim.Move{Action: "agent", Device: "1901", State: "loggedOff"})
		r.Fault(switchsim.Fault{Kind: "resync", Device: "1901"})
		time.Sleep(time.Minute)
		if after := r.LoggedOn("1901"); !before || after {
			t.Errorf("logged on before the gap: %t, and after it: %t", before, after)
		}
	})
}

// 1900 was called, and has been transferred to a phone that rings. Its snapshot is the first sign of that call.
func TestBroadWorksSnapshotDoesNotConnectARingingPhone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		first := step(r, switchsim.Move{Action: "dial", Device: "1901", To: "1900"})
		step(r, switchsim.Move{Action: "answer", Device: "1900", Call: first})
		second := step(r, switchsim.Move{Action: "consult", Device: "1901", Call: first, To: "1902"})
		step(r, switchsim.Move{Action: "transfer", Device: "1901", Call: first, Other: second})
		leadWithOneMonitor(r)
		if got := connections(r); !slices.Equal(got, []string{"1900:connected"}) {
			t.Errorf("while 1902 rings, the connections are %v", got)
		}
		step(r, switchsim.Move{Action: "answer", Device: "1902"})
		if got := connections(r); !slices.Equal(got, []string{"1900:connected", "1902:connected"}) {
			t.Errorf("after the answer, the connections are %v", got)
		}
	})
}
