package links_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

func traffic(o *switchsim.Options) { o.Rate = 2 }

// Full monitors, a minute of traffic: the state is what the switch says.
func TestStateFollowsTheSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, traffic, "a")
		defer r.Close()
		r.Begin("a")
		start := r.Now()
		time.Sleep(time.Minute)
		r.Sim.SetRate(0)
		time.Sleep(time.Second)
		r.Await(5*time.Second, "verified", linktest.Ready)
		if n := r.SameEvents(start); n < 300 {
			t.Errorf("compared %d events", n)
		}
		calls, parties := r.Compare()
		c := r.State().Counters()
		t.Logf("compared %d calls, %d parties; %d facts, %d twins, %d illegal, %d late, %d lost reports", calls, parties, c.Facts, c.Twins, c.Illegal, c.LateFacts, c.LostReports)
		if calls == 0 || c.Facts < 500 {
			t.Error("nothing to compare")
		}
		if c.LostReports != 0 {
			t.Errorf("%d devices could not be compared", c.LostReports)
		}
		r.Violations()
	})
}

// When the active link fails the other one takes over at once, whatever it calls
// the calls.
func TestLinkDrop(t *testing.T) {
	for _, rename := range []host.Rename{host.RenameOff, host.RenameDistinct, host.RenameSwapped} {
		t.Run(string(rename), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Rate, o.CSTA.Rename = 2, rename }, "a")
				defer r.Close()
				r.Begin("a")
				r.Script()
				time.Sleep(30 * time.Second)
				ids := r.CallIDs()
				r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 5})
				r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
				r.Await(time.Second, "the other link", linktest.LinkUp("l2"))
				r.SameIDs(ids)
				time.Sleep(20 * time.Second)
				r.Sim.SetRate(0)
				time.Sleep(time.Second)
				r.Await(5*time.Second, "verified", linktest.Ready)
				if calls, _ := r.Compare(); calls == 0 {
					t.Error("nothing to compare")
				}
				r.Violations()
				for _, l := range r.Nodes["a"].Links.Status() {
					if l.Name == "l1" && l.State != links.Spare {
						t.Errorf("l1 is %s after it was reachable again: %s", l.State, l.LastError)
					}
				}
			})
		})
	}
}

// Calls that the switch forgets are cleared by a resync.
func TestForgottenCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, traffic, "a")
		defer r.Close()
		r.Begin("a")
		r.Script()
		time.Sleep(30 * time.Second)
		r.Sim.SetRate(0)
		r.Fault(switchsim.Fault{Kind: "forget", Count: 4})
		time.Sleep(time.Second)
		live := make(map[string]bool)
		for _, c := range r.Sim.Truth().Calls {
			live[c.Linkage] = true
		}
		stuck := 0
		for c := range r.State().Calls() {
			if !live[linktest.HexLinkage(c.Linkage)] {
				stuck++
			}
		}
		if stuck == 0 {
			t.Fatal("no call is stuck")
		}
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "test"}}})
		r.Await(5*time.Second, "verified", linktest.Ready)
		r.Compare()
	})
}

// A second node takes over after the first one's process died: calls keep their
// IDs, and the state is right.
func TestTakeoverAfterAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, traffic, "a", "b")
		defer r.Close()
		r.Begin("a")
		r.Script()
		time.Sleep(30 * time.Second)
		r.Nodes["a"].Kill()
		ids := r.CallIDs()
		time.Sleep(2 * time.Second) // events that nobody hears
		r.Nodes["b"].Lead()
		began := time.Now()
		r.Await(time.Second, "b drives", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" && linktest.Ready(v) })
		t.Logf("ready after %v", time.Since(began))
		r.SameIDs(ids)
		r.Compare()
		time.Sleep(20 * time.Second)
		r.Sim.SetRate(0)
		time.Sleep(time.Second)
		r.Await(5*time.Second, "verified", linktest.Ready)
		if calls, _ := r.Compare(); calls == 0 {
			t.Error("nothing to compare")
		}
		r.Violations()
	})
}

// The switch told an overload to nobody who is left: the new leader asks.
func TestTakeoverOfAnOverloadedSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		time.Sleep(time.Second) // the standby anchors
		r.Fault(switchsim.Fault{Kind: "hang", Seconds: 2})
		r.Fault(switchsim.Fault{Kind: "status", Status: "overloadReached"})
		time.Sleep(3 * time.Second)
		r.Nodes["a"].Kill()
		from := r.State().Feed().Last()
		r.Nodes["b"].Lead()
		r.Await(time.Minute, "b drives", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" && linktest.Ready(v) })
		var told []string
		if err := r.State().Feed().After(from, func(rec *fsm.Record) bool {
			if s := rec.GetStatus(); s != nil {
				told = append(told, s.Status)
			}
			return true
		}); err != nil {
			t.Fatal(err)
		}
		if want := []string{"initializing", "overloadReached"}; !slices.Equal(told, want) {
			t.Errorf("clients were told %v, want %v", told, want)
		}
	})
}

// Leadership is handed over under load: no event is lost, none is doubled.
func TestHandover(t *testing.T) {
	for name, lag := range short.FirstNamed(map[string]time.Duration{
		"prompt log": 0, "usual log": 5 * time.Millisecond, "slow log": 50 * time.Millisecond, "slow monitors": 6 * time.Millisecond,
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
				defer r.Close()
				r.Begin("a")
				r.Script()
				time.Sleep(10 * time.Second)
				ids := r.CallIDs()
				if name == "slow monitors" { // of standby connections from here on
					r.Configure("requests_per_second", "50")
				}
				start := r.Now()
				leader, other := r.Nodes["a"], r.Nodes["b"]
				for range 6 {
					epoch := r.Epoch()
					leader.Lag(lag)
					leader.Resign()
					time.Sleep(300 * time.Millisecond) // nobody leads
					other.Lead()
					r.Await(10*time.Second, "claimed", func(*fsm.State) bool { return r.Epoch() != epoch })
					r.Await(30*time.Second, "verified", linktest.Ready)
					time.Sleep(2 * time.Second)
					leader.Lag(0)
					r.SameIDs(ids)
					leader, other = other, leader
				}
				r.Sim.SetRate(0)
				time.Sleep(3 * time.Second)
				r.Await(5*time.Second, "verified", linktest.Ready)
				if n := r.SameEvents(start); n < 300 {
					t.Errorf("compared %d events", n)
				}
				r.Compare()
				r.Violations()
			})
		})
	}
}

// A leader that loses leadership and gains it again goes on with its connection.
func TestLeadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a")
		defer r.Close()
		r.Configure("spares", "0") // whose monitors come and go with leadership
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Script()
		time.Sleep(10 * time.Second)
		a, ids, start := r.Nodes["a"], r.CallIDs(), r.Now()
		a.Lag(20 * time.Millisecond)
		associations := len(r.Sim.CSTA.Associations())
		for range 5 {
			epoch := r.Epoch()
			a.Resign()
			time.Sleep(300 * time.Millisecond)
			a.Lead()
			r.Await(time.Second, "claimed", func(v *fsm.State) bool { return r.Epoch() != epoch && linktest.Ready(v) })
			time.Sleep(time.Second)
		}
		r.Sim.SetRate(0)
		a.Lag(0)
		time.Sleep(3 * time.Second)
		r.Await(5*time.Second, "verified", linktest.Ready)
		if n := r.SameEvents(start); n < 300 {
			t.Errorf("compared %d events", n)
		}
		r.SameIDs(ids)
		r.Compare()
		sw, _ := r.State().Switch("sw")
		if n := len(r.Sim.CSTA.Associations()); n != associations || sw.Link != "l1" {
			t.Errorf("%d associations, %d before; link %s", n, associations, sw.Link)
		}
		asked, _ := r.Asked("MonitorStart")
		if want := len(r.Sim.Truth().Devices); asked != want {
			t.Errorf("%d monitors were started for %d devices", asked, want)
		}
	})
}
