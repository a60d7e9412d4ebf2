package links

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
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/xsi"
)

// step makes a move at the switch, and waits for its events.
func (r *rig) step(m switchsim.Move) (call string) {
	r.t.Helper()
	defer time.Sleep(300 * time.Millisecond)
	return r.do(m)
}

// connections lists the connections of all calls in the state.
func (r *rig) connections() (list []string) {
	for c := range r.state().Calls() {
		for _, x := range c.Connections {
			list = append(list, x.Device+":"+stateNames[x.State])
		}
	}
	return list
}

// leadWithOneMonitor has n1 lead, and a client monitor 1900.
func (r *rig) leadWithOneMonitor() {
	r.nodes["n1"].lead()
	r.await(5*time.Second, "the link", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.LinkUp })
	r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1900", Filter: ^uint64(0)}}})
	time.Sleep(time.Second)
}

// Only 1900 is monitored, so no other user's event reports what its far end does.
func TestBroadWorksEventsBeforeANewLeadersFirstSnapshot(t *testing.T) {
	type move = switchsim.Move
	consult := func(r *rig, from, to, by string) (first, second string) {
		first = r.step(move{Action: "dial", Device: from, To: to})
		r.step(move{Action: "answer", Device: to, Call: first})
		second = r.step(move{Action: "consult", Device: by, Call: first, To: "1902"})
		r.step(move{Action: "answer", Device: "1902", Call: second})
		return first, second
	}
	for name, c := range map[string]struct {
		prepare func(*rig) []move
		want    string
		parties string
	}{
		"transfer": {func(r *rig) []move {
			first, second := consult(r, "1900", "1901", "1901")
			return []move{{Action: "transfer", Device: "1901", Call: first, Other: second}}
		}, "TRANSFERRED", "1900:connected 1902:connected"},
		"deflection": {func(r *rig) []move {
			call := r.step(move{Action: "dial", Device: "1900", To: "1901"})
			return []move{{Action: "deflect", Device: "1901", Call: call, To: "1902"}, {Action: "answer", Device: "1902"}}
		}, "DIVERTED ESTABLISHED", "1900:connected 1902:connected"},
		"conference on hold": {func(r *rig) []move {
			first, second := consult(r, "1901", "1900", "1900")
			call := r.step(move{Action: "conference", Device: "1900", Call: first, Other: second})
			return []move{{Action: "hold", Device: "1900", Call: call}, {Action: "retrieve", Device: "1900", Call: call}}
		}, "HELD RETRIEVED", "1901:connected 1900:connected 1902:connected"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, failover := range []bool{false, true} {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, broadworks, "n1", "n2")
					defer r.close()
					r.leadWithOneMonitor()
					moves, at := c.prepare(r), r.end()
					if failover {
						r.fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5})
						r.nodes["n1"].kill()
						r.nodes["n2"].lead()
						time.Sleep(time.Second)
					}
					for _, m := range moves {
						r.step(m)
					}
					time.Sleep(time.Minute)
					if got := r.callsTold(at); got != c.want || len(r.reportedGaps(at)) > 0 {
						t.Errorf("failover %t: got %q and gaps at %v, want %q", failover, got, r.reportedGaps(at), c.want)
					}
					if got := strings.Join(r.connections(), " "); got != c.parties {
						t.Errorf("failover %t: the connections are %q, want %q", failover, got, c.parties)
					}
				})
			}
		})
	}
}

func TestBroadWorksBounceAfterAFailoverClearsAnUnmonitoredAgent(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		r.ringsOnly()
		r.unmonitor("1901")
		r.selects(r.arrives("+19005550001"), "1901")
		time.Sleep(time.Second)
		r.failover("n1", "n2")
		time.Sleep(3 * time.Second)
		if !slices.Contains(r.connections(), "1901:alerting") {
			t.Fatalf("the agent does not ring: %v", r.connections())
		}
		phone, err := xsi.NewClient(xsi.Options{
			URL: "http://switch:1", Credentials: xsi.Basic("ctiadmin@pbx.example", "secret"),
			Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
				return r.net.Dialer("phone")(ctx, address)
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
		if slices.Contains(r.connections(), "1901:alerting") {
			t.Error("the agent that declined still rings")
		}
	})
}

// The leader that subscribes again dies before it has committed the gap.
func TestBroadWorksAdoptedReplacementIsAGap(t *testing.T) {
	for _, lateList := range []bool{false, true} { // then an event overtakes the adoption
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, broadworks, "n1", "n2", "n3")
			defer r.close()
			r.begin("n1")
			time.Sleep(time.Second)
			at := r.end()
			r.nodes["n1"].kill()
			r.fault(switchsim.Fault{Kind: "forgetsubscription", Device: "1900"})
			r.oneCall()
			made := r.sim.Xsi().Counters.Subscribed
			r.nodes["n2"].Lag(20 * time.Millisecond)
			r.nodes["n2"].lead()
			for r.sim.Xsi().Counters.Subscribed == made {
				time.Sleep(time.Millisecond)
				synctest.Wait()
			}
			r.nodes["n2"].kill()
			if lateList {
				r.fault(switchsim.Fault{Kind: "answer", Services: []string{"subscriptions"}, HTTPStatus: 503, Seconds: 5})
			}
			r.nodes["n3"].lead()
			time.Sleep(2 * time.Second)
			r.step(switchsim.Move{Action: "dnd", Device: "1900", On: true})
			time.Sleep(time.Minute)
			if !r.reportedGaps(at)["1900"] {
				t.Errorf("late list %t: a whole call was lost without messagesLost", lateList)
			}
		})
	}
}

func TestBroadWorksReplacedPackageSubscriptionIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(o *switchsim.Options) { broadworks(o); o.Xsi.Release = 22 }, "n1")
		defer r.close()
		r.begin("n1")
		time.Sleep(2 * time.Second)
		at, device := r.end(), "1000"
		r.fault(switchsim.Fault{Kind: "forgetsubscription", Device: device, Services: []string{string(xsi.PackageCallCenterAgent)}})
		time.Sleep(3 * time.Minute)
		if gaps := r.reportedGaps(at); len(gaps) != 1 || !gaps[device] {
			t.Errorf("the gaps are at %v, want one at %s", gaps, device)
		}
	})
}

func TestBroadWorksGapRepairsDoNotDisturb(t *testing.T) {
	for _, f := range []switchsim.Fault{{Kind: "forgetsubscription", Device: "1900"}, {Kind: "losenumbers", Next: 1}} {
		t.Run(f.Kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, broadworks, "n1")
				defer r.close()
				r.begin("n1")
				time.Sleep(5 * time.Second)
				r.step(switchsim.Move{Action: "dnd", Device: "1900", On: true})
				r.nodes["n1"].resign() // so that the queries of an earlier gap are dropped
				time.Sleep(50 * time.Millisecond)
				r.fault(switchsim.Fault{Kind: "resync", Device: "1900"})
				time.Sleep(200 * time.Millisecond)
				r.nodes["n1"].lead()
				time.Sleep(time.Minute)
				at := r.end()
				r.fault(f)
				r.step(switchsim.Move{Action: "dnd", Device: "1900"})
				r.oneCall()
				time.Sleep(3 * time.Minute)
				if d, _ := r.state().Device("sw", "1900"); d.Dnd || !r.reportedGaps(at)["1900"] {
					t.Errorf("do not disturb is %t and the gaps are at %v, want false and one at 1900", d.Dnd, r.reportedGaps(at))
				}
			})
		})
	}
}

func TestBroadWorksResyncEventOfOneUserIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, broadworks, "n1")
		defer r.close()
		r.begin("n1")
		time.Sleep(time.Minute)
		at := r.end()
		r.fault(switchsim.Fault{Kind: "resync", Device: "1900"})
		time.Sleep(time.Minute)
		if gaps := r.reportedGaps(at); len(gaps) != 1 || !gaps["1900"] {
			t.Errorf("the gaps are at %v, want one at 1900", gaps)
		}
	})
}

// The server is busiest just then, so the repair must not need a refresh.
func TestBroadWorksResyncEventIsItsOwnRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, broadworks, "n1")
		defer r.close()
		r.begin("n1")
		time.Sleep(time.Minute)
		call := r.step(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		r.step(switchsim.Move{Action: "answer", Device: "1900", Call: call})
		r.fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 20})
		r.fault(switchsim.Fault{Kind: "failover", Server: 1})
		r.fault(switchsim.Fault{Kind: "failover", Server: 2})
		r.await(10*time.Second, "the end of the lost call", func(v *fsm.State) bool { return v.CallCount() == 0 })
	})
}

func TestBroadWorksDiversionAfterAGapLeavesAnotherCallAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type move = switchsim.Move
		r := newRig(t, broadworks, "n1")
		defer r.close()
		r.leadWithOneMonitor()
		held := r.step(move{Action: "inbound", Device: "+19005551900", To: "1900"})
		r.step(move{Action: "answer", Device: "1900", Call: held})
		r.step(move{Action: "hold", Device: "1900", Call: held})
		r.fault(switchsim.Fault{Kind: "losenumbers", Next: 1})
		second := r.step(move{Action: "dial", Device: "1900", To: "1901"})
		r.step(move{Action: "deflect", Device: "1901", Call: second, To: "1902"})
		time.Sleep(10 * time.Second)
		if got := r.connections(); !slices.Contains(got, "+19005551900:connected") {
			t.Errorf("the connections are %v, without the held caller", got)
		}
	})
}

func TestBroadWorksResyncEventRepairsTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(o *switchsim.Options) { broadworks(o); o.Xsi.Release = 22 }, "n1")
		defer r.close()
		r.begin("n1")
		time.Sleep(time.Minute)
		r.step(switchsim.Move{Action: "agent", Device: "1901", State: "loggedOn", Group: "7000"})
		before := r.loggedOn("1901")
		r.fault(switchsim.Fault{Kind: "losenumbers", Next: 2})
		r.step(switchsim.Move{Action: "agent", Device: "1901", State: "loggedOff"})
		r.fault(switchsim.Fault{Kind: "resync", Device: "1901"})
		time.Sleep(time.Minute)
		if after := r.loggedOn("1901"); !before || after {
			t.Errorf("logged on before the gap: %t, and after it: %t", before, after)
		}
	})
}
