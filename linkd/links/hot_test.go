package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// kills is how often a leader is killed: in a soak, or in seconds.
func kills() int { return linktest.InSoak(50, short.Or(1, 3)) }

// passGap has a whole call and at least 20 events pass since a moment.
func passGap(r *linktest.Rig, since uint64) {
	r.T.Helper()
	call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
	r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
	r.Do(switchsim.Move{Action: "clearcall", Call: call})
	for r.Sim.Truth().Seq-since < 20 {
		time.Sleep(50 * time.Millisecond)
	}
}

// nothingLost checks, once the traffic is over, that no snapshot had to bring anybody into
// line. total is how many events were compared; plain: the switch gives no linkage IDs, by
// which calls are compared.
func nothingLost(r *linktest.Rig, total int, plain bool) {
	r.T.Helper()
	r.Sim.SetRate(0)
	time.Sleep(time.Second)
	r.Await(5*time.Second, "verified", linktest.Ready)
	calls, parties := 0, 0
	if !plain {
		calls, parties = r.Compare()
	}
	n := r.State().Counters()
	r.T.Logf("compared %d events, %d calls, %d parties; %d facts, %d illegal, %d unsynced", total, calls, parties, n.Facts, n.Illegal, n.Unsynced)
	if total < 20*kills() {
		r.T.Errorf("compared %d events only", total)
	}
	if n.Unsynced != 0 {
		r.T.Errorf("%d parties had to be brought into line", n.Unsynced)
	}
	r.Violations()
}

// Leaders are killed one after the other, with at least 20 events and a whole call
// in each gap: no event is lost, none is doubled, and the order is kept.
func TestHotStandby_LosesNothing(t *testing.T) {
	t.Parallel() // it takes a core for long
	for name, c := range short.FirstNamed(map[string]struct {
		rename host.Rename
		lag    time.Duration // of the log
		habits model.Habits
		plain  bool // the switch gives no linkage IDs
	}{
		"prompt log": {rename: host.RenameOff}, "other names": {rename: host.RenameDistinct},
		"usual log": {rename: host.RenameDistinct, lag: 5 * time.Millisecond}, "slow log": {rename: host.RenameOff, lag: 80 * time.Millisecond},
		"other habits":   {rename: host.RenameDistinct, habits: model.Habits{KeepCaller: true, CalleeFirst: true, CallersConnection: true}},
		"trunks":         {rename: host.RenameOff, habits: model.Habits{TrunkConnections: true}},
		"hidden trunks":  {rename: host.RenameOff, habits: model.Habits{TrunkConnections: true, HideCallers: true}},
		"hidden callers": {rename: host.RenameOff, habits: model.Habits{HideCallers: true}},
		"no linkage":     {rename: host.RenameOff, plain: true},
		"IDs used again": {rename: host.RenameOff, habits: model.Habits{ReuseIDs: true}},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) {
					o.Agents, o.Rate, o.Speed, o.CSTA.Rename, o.Habits = 40, 10, 4, c.rename, c.habits
					o.CSTA.NoLinkage = c.plain
				}, "a", "b", "c")
				defer r.Close()
				lag := func(d time.Duration) {
					for _, n := range r.Nodes {
						n.Lag(d)
					}
					time.Sleep(time.Second)
				}
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				start := r.Now()
				leads, total := "a", 0
				for i := range kills() {
					lag(c.lag)
					r.Nodes[leads].Kill()
					gap := r.Sim.Truth().Seq
					passGap(r, gap)
					next := map[string]string{"a": "b", "b": "c", "c": "a"}[leads]
					r.Nodes[next].Lead()
					r.Await(5*time.Second, "the next leader", linktest.ServedBy(next))
					r.Revive(leads)
					leads = next
					time.Sleep(2*anchor.MaxLag + time.Duration(i)*137*time.Millisecond)
					r.Sim.SetRate(0) // the switch remembers a part of its history only
					lag(0)
					total += r.SameEvents(start)
					start = r.Now()
					r.Sim.SetRate(10)
				}
				nothingLost(r, total, c.plain)
			})
		})
	}
}

// A restarted node opens no link until it has applied its own registration. The earlier state may have
// other links, or lack a trial.
func TestHotStandby_WaitsForTheState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		b := r.Nodes["b"]
		b.Kill()
		time.Sleep(time.Second)
		b.Boot = "2"
		r.Revive("b")
		time.Sleep(anchor.MaxLag)
		for _, a := range r.Sim.CSTA.Associations() { // the leader may open a spare meanwhile
			if a.Peer == "node:b" {
				t.Errorf("before it knows itself, it has opened an association on link %d", a.Link)
			}
		}
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", BootId: "2"}}}})
		time.Sleep(anchor.MaxLag)
		if l, want := b.Link("l1"), len(r.Sim.Truth().Devices); l.Monitors != want {
			t.Errorf("then: %s with %d monitors, want %d", l.State, l.Monitors, want)
		}
	})
}

// Where the two connections don't bring the same, that is counted, and after the
// leader's death the state is right all the same.
func TestHotStandby_Divergence(t *testing.T) {
	for name, c := range short.FirstNamed(map[string]struct {
		adjust  func(o *linktest.Setup)             // of the standby's node
		plant   func(t *testing.T, r *linktest.Rig) // under traffic
		counted bool
	}{
		// What took effect is seen in another order than the standby heard it.
		"reordered": {adjust: func(o *linktest.Setup) {
			applied := o.WatchFacts
			o.WatchFacts = func(fn func(*fsmpb.Fact)) func() {
				var held *fsmpb.Fact
				n := 0
				return applied(func(f *fsmpb.Fact) {
					n++
					switch {
					case held != nil:
						fn(f)
						fn(held)
						held = nil
					case n%20 == 0:
						held = f
					default:
						fn(f)
					}
				})
			}
		}, counted: true},
		// The standby heard what never took effect.
		"lost": {adjust: func(o *linktest.Setup) {
			applied := o.WatchFacts
			o.WatchFacts = func(fn func(*fsmpb.Fact)) func() {
				n := 0
				return applied(func(f *fsmpb.Fact) {
					if n++; n%25 != 0 {
						fn(f)
					}
				})
			}
		}, counted: true},
		"renamed": {plant: func(_ *testing.T, r *linktest.Rig) {
			r.Fault(switchsim.Fault{Kind: "rename", Rename: host.RenameDistinct})
			time.Sleep(5 * time.Second)
			r.Fault(switchsim.Fault{Kind: "rename", Rename: host.RenameSwapped})
		}},
		// The standby comes in the middle of cycles that look alike.
		"joined midway": {plant: func(t *testing.T, r *linktest.Rig) {
			call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
			r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
			b := r.Nodes["b"]
			b.Kill()
			for i := range 9 {
				if i == 4 {
					r.Revive("b")
				}
				r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
				r.Do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
			}
			r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		}},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 10, 4 }, "a", "b")
				defer r.Close()
				r.Nodes["b"].Adjust = c.adjust
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(2 * anchor.MaxLag)
				if c.plant != nil {
					c.plant(t, r)
				}
				time.Sleep(2 * anchor.MaxLag)
				mismatches := r.Nodes["b"].Link("l1").Mismatches
				r.Nodes["a"].Kill()
				time.Sleep(time.Second)
				r.Nodes["b"].Lead()
				r.Await(20*time.Second, "all is compared", linktest.Ready)
				// A guessed backlog can put a device without a gap into an ended call. Its snapshot is
				// believed only when the difference has outlasted any lag.
				time.Sleep(anchor.MaxLag)
				r.Sim.SetRate(0)
				time.Sleep(2 * time.Second)
				r.Await(5*time.Second, "all is compared", linktest.Ready)
				if calls, parties := r.Compare(); calls < 5 || parties < 10 {
					t.Errorf("compared %d calls, %d parties", calls, parties)
				}
				if c.counted && mismatches == 0 {
					t.Errorf("%d mismatches counted", mismatches)
				}
				r.Violations()
			})
		})
	}
}

// An idle switch: a call begins while no link is driven, and is found by a snapshot. Nothing else
// happens on the switch. A minute later the leader dies, and the standby that heard the call's
// beginning takes over.
func TestTakeoverOfAnIdleSwitch(t *testing.T) {
	for name, plain := range map[string]bool{"linkage": false, "no linkage": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) {
					o.Agents, o.Rate, o.Speed, o.CSTA.Rename = 10, 0, 4, host.RenameOff
					o.CSTA.NoLinkage = plain
				}, "a", "b")
				defer r.Close()
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				r.Nodes["a"].Kill()
				call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
				r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
				time.Sleep(time.Second)
				r.Revive("a")
				time.Sleep(time.Second)
				r.Nodes["a"].Lead()
				r.Await(20*time.Second, "all is compared", linktest.Ready)
				time.Sleep(time.Minute)
				at := r.State().Feed().Last()
				r.Nodes["a"].Kill()
				time.Sleep(time.Second)
				r.Nodes["b"].Lead()
				r.Await(20*time.Second, "all is compared", linktest.Ready)
				time.Sleep(10 * time.Second)
				_ = r.State().Feed().After(at, func(k *fsm.Record) bool {
					if e := k.GetCall(); e != nil {
						t.Errorf("a client of the quiet call hears: call %d %s %s reconstructed=%v", e.Call, e.Type, e.Device, e.Reconstructed)
					}
					return true
				})
			})
		})
	}
}
