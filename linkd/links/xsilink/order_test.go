package xsilink

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// numbered is an event of 1000's with a number.
func (r *rig) numbered(n int, id string) arrival {
	a := r.event("1000", &xsi.AgentStateEvent{Info: xsi.AgentStateInfo{State: map[bool]xsi.AgentState{true: xsi.AgentAvailable, false: xsi.AgentUnavailable}[n%2 == 0]}})
	a.event.SequenceNumber, a.event.EventID = n, id
	return a
}

// numbers are those of the facts that came.
func (r *rig) numbers() (list []uint32) {
	r.c.InTurn(func() {
		for _, f := range r.facts {
			if f.Part == 1 && f.Sequence != 0 { // a dropped event leaves only its ID
				list = append(list, f.Sequence)
			}
		}
		r.facts = nil
	})
	return list
}

func (r *rig) wantNumbers(want ...uint32) {
	r.Helper()
	got := r.numbers()
	if len(got) != len(want) {
		r.Fatalf("numbers %v, want %v", got, want)
	}
	for i := range got {
		if got[i] != want[i] {
			r.Fatalf("numbers %v, want %v", got, want)
		}
	}
}

// A new leader begins where the last one left off, and waits for what is missing.
func TestOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 1<<31 - 2}
		r.c.inbox.take(r.numbered(2, "e2"))
		r.c.inbox.take(r.numbered(1, "e1"))
		r.wantNumbers()
		r.c.inbox.take(r.numbered(1<<31-1, "e0"))
		r.wantNumbers(1<<31-1, 1, 2)
		r.c.inbox.take(r.numbered(1, "e1")) // again
		r.wantNumbers()
	})
}

// What doesn't come in time is given up, and does nothing if it comes after all.
func TestGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.c.inbox.take(r.numbered(1, "e1"))
		r.c.inbox.take(r.numbered(4, "e4"))
		time.Sleep(gapWait / 2)
		r.c.inbox.take(r.numbered(6, "e6"))
		r.wantNumbers(1)
		time.Sleep(2 * gapWait) // no snapshot follows the probe
		synctest.Wait()
		doubted := 0
		r.c.InTurn(func() {
			for _, f := range r.facts {
				if f.GetLost().GetDevice() == "1000" {
					doubted++
				}
			}
		})
		r.wantNumbers(4)
		r.c.inbox.take(r.numbered(5, "e5"))
		r.wantNumbers(5, 6)
		r.c.inbox.take(r.numbered(3, "e3"))
		r.wantNumbers()
		if doubted != 1 {
			t.Errorf("a snapshot was asked for %d times, want once", doubted)
		}
	})
}

// BroadWorks counts anew after a failover.
func TestRestart(t *testing.T) {
	r := newRig(t)
	for n := range 5 {
		r.c.inbox.take(r.numbered(n+1, string(rune('a'+n))))
	}
	r.wantNumbers(1, 2, 3, 4, 5)
	r.c.inbox.take(r.numbered(1, "f"))
	if len(r.facts) == 0 || !r.facts[0].Restarted {
		t.Fatal("it doesn't say that BroadWorks counts anew")
	}
	r.wantNumbers(1)
	r.c.inbox.take(r.numbered(2, "g"))
	r.wantNumbers(2)
}

// The first events of a new count may come in any order. Events of the old one that a
// leader before gave up begin none.
func TestRestartOutOfOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 40}
		r.c.inbox.take(r.numbered(3, "c"))
		r.c.inbox.take(r.numbered(2, "b"))
		r.wantNumbers()
		r.c.inbox.take(r.numbered(1, "a"))
		r.wantNumbers(1, 2, 3)
		r.c.inbox.take(r.numbered(2, "of long ago"))
		time.Sleep(2 * gapWait)
		synctest.Wait()
		r.wantNumbers()
		r.c.inbox.take(r.numbered(4, "d"))
		r.wantNumbers(4)
	})
}

// numberedSnapshot is a snapshot of 1000's with a number.
func (r *rig) numberedSnapshot(n int, id string) arrival {
	a := r.numbered(n, id)
	a.event.Data = &xsi.CallSnapshot{Type: xsi.CallSubscription}
	return a
}

// outwaitGap lets the waiting events time out, and reports whether a loss was reported.
func (r *rig) outwaitGap() (missed bool) {
	time.Sleep(2 * gapWait)
	synctest.Wait()
	r.c.InTurn(func() {
		missed = slices.ContainsFunc(r.facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() })
	})
	return missed
}

// restartedRig has seen the count restart after number 60.
func restartedRig(t *testing.T) *rig {
	r := newRig(t)
	r.c.inbox.take(r.numbered(60, "old60"))
	r.c.inbox.take(r.numbered(1, "new1"))
	r.wantNumbers(60, 1)
	return r
}

func TestEventOfTheFormerCountIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := restartedRig(t)
		r.c.inbox.take(r.numbered(58, "old58"))
		r.c.inbox.take(r.numberedSnapshot(62, "old62"))
		if !r.outwaitGap() {
			t.Error("no loss was reported")
		}
		r.wantNumbers()
		if s := r.c.inbox.known.state("old58"); s != eventDone {
			t.Errorf("state %d: it was not acknowledged", s)
		}
		r.c.inbox.take(r.numbered(3, "new3")) // a gap in the new count
		r.c.inbox.take(r.numbered(61, "old61"))
		r.outwaitGap()
		r.wantNumbers(3)
	})
}

// A new leader does not know the former count, but the state knows the events that it has applied.
func TestAppliedEventDoesNotAdvanceTheCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 2}
		r.heard["old60"], r.whole["old60"] = true, true
		r.c.inbox.take(r.numbered(60, "old60"))
		r.outwaitGap()
		r.c.inbox.take(r.numbered(3, "new3"))
		r.wantNumbers(3)
	})
}

// The expected count can be the wrong one, in either direction.
func TestSecondSnapshotOutsideTheCountResetsIt(t *testing.T) {
	for name, c := range map[string]struct {
		start func(*testing.T) *rig
		n     int
	}{
		"the restart was a stale event": {restartedRig, 61},
		"the restart was missed": {func(t *testing.T) *rig {
			r := newRig(t)
			r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 60}
			return r
		}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := c.start(t)
				r.c.inbox.take(r.numberedSnapshot(c.n, "first"))
				r.outwaitGap()
				r.wantNumbers()
				r.c.inbox.take(r.numberedSnapshot(c.n+1, "second"))
				r.c.inbox.take(r.numbered(c.n+2, "next"))
				r.outwaitGap()
				r.wantNumbers(uint32(c.n+1), uint32(c.n+2))
			})
		})
	}
}

// An event that an earlier leader may have got into the state only in part goes there
// again, and changes nothing of what is known here.
func TestHeardBefore(t *testing.T) {
	r := newRig(t)
	r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 5}
	r.heard["old"] = true
	a := r.event("1000", told(xsi.CallReceived, call("a", "ta", xsi.Terminator, xsi.CallAlerting, "1001")))
	a.event.SequenceNumber, a.event.EventID = 4, "old"
	r.c.inbox.take(a)
	r.wantNumbers(4)
	if v := r.c.views.byDevice["1000"]; v != nil {
		t.Errorf("view %v", v)
	}
}

// Nothing of an event that the state has whole goes there again.
func TestHeardWhole(t *testing.T) {
	r := newRig(t)
	r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 5}
	r.heard["old"], r.whole["old"] = true, true
	r.c.inbox.take(r.numbered(4, "old"))
	r.wantNumbers()
	if s := r.c.inbox.known.state("old"); s != eventDone {
		t.Errorf("state %d: it was not acknowledged", s)
	}
}

// What doesn't take effect here is new again, should it come again.
func TestNotApplied(t *testing.T) {
	r := newRig(t)
	r.c.inbox.take(r.numbered(1, "e1"))
	if s := r.c.inbox.known.state("e1"); s != eventPending {
		t.Errorf("state %d", s)
	}
	r.settled[0](false)
	if s := r.c.inbox.known.state("e1"); s != eventNew {
		t.Errorf("state %d", s)
	}
	r.c.inbox.take(r.numbered(2, "e2"))
	r.settled[1](true)
	if s := r.c.inbox.known.state("e2"); s != eventDone {
		t.Errorf("state %d", s)
	}
}

// An Application Server's failover shows at several users within a short time.
func TestSigns(t *testing.T) {
	now := time.Now()
	var s signs
	for _, d := range []string{"1000", "1000", "1001"} {
		if s.note(d, signResync, now) {
			t.Error("two users are enough")
		}
	}
	if s.note("1002", signResync, now.Add(signWithin+time.Second)) {
		t.Error("signs of long ago count")
	}
	s.note("1001", signResync, now.Add(signWithin+2*time.Second))
	if !s.note("1000", signResync, now.Add(signWithin+2*time.Second)) || s.note("1003", signResync, now.Add(signWithin+3*time.Second)) {
		t.Error("three users are not enough, or it is found out twice")
	}
}

// Soon after a failover its other signs come, which say nothing new; one that a user
// shows a second time is of the other server's failover.
func TestSignsOfAnotherFailover(t *testing.T) {
	now := time.Now()
	var s signs
	users := []string{"1000", "1001", "1002", "1003", "1004", "1005"}
	found := func(is sign, after time.Duration) (n int) {
		for _, d := range users {
			if s.note(d, is, now.Add(after)) {
				n++
			}
		}
		return n
	}
	for _, c := range []struct {
		is    sign
		after time.Duration
		want  int
	}{{signAnew, 0, 1}, {signResync, time.Second, 0}, {signAnew | signResync, 6 * time.Second, 1}, {signAnew, signRest + 7*time.Second, 1}} {
		if n := found(c.is, c.after); n != c.want {
			t.Errorf("after %v: %d failovers, want %d", c.after, n, c.want)
		}
	}
}

func TestFailoverIsTold(t *testing.T) {
	r := newRig(t)
	for i, d := range []string{"1000", "1001", "1002"} {
		got := r.say(d, &xsi.CallSnapshot{Type: xsi.CallSubscriptionResync})
		want := "snapshot " + d + "; lost " + d
		if i == 2 {
			want = "snapshot " + d + "; lost"
		}
		r.want(got, want)
	}
}

// Once the events of a device's new subscription come, those of the one before are over,
// also such as waited for others.
func TestReplacedSubscription(t *testing.T) {
	r := newRig(t)
	r.watch("1000")
	r.c.inbox.take(r.numbered(7, "e7"))
	r.c.inbox.take(r.numbered(9, "e9")) // waits for 8
	r.wantNumbers(7)
	of := func(subscription string, n int, id string) arrival {
		a := r.numbered(n, id)
		a.event.SubscriptionID = subscription
		return a
	}
	r.c.subs.put("1000", &xsi.Subscription{SubscriptionID: "new"})
	r.c.inbox.take(of("new", 1, "n1"))
	r.wantNumbers(1)
	r.c.inbox.take(r.numbered(8, "e8"))
	r.wantNumbers()
	for _, id := range []string{"e8", "e9"} {
		if s := r.c.inbox.known.state(id); s != eventDone {
			t.Errorf("event %s of the old subscription: state %d, it was not acknowledged", id, s)
		}
	}
	r.c.inbox.take(of("new", 2, "n2"))
	r.wantNumbers(2)
	// The next leader knows from the state which one is the device's own.
	r.places["1000"] = driver.Place{Subscription: "new", Sequence: 2}
	delete(r.c.inbox.orders, "1000")
	r.c.inbox.take(r.numbered(10, "e10"))
	r.wantNumbers()
}

func TestOneStaleSnapshotDoesNotResetTheCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 60}
		r.c.inbox.take(r.numbered(54, "e54"))
		r.outwaitGap()
		r.c.inbox.take(r.numberedSnapshot(55, "e55"))
		r.outwaitGap()
		r.c.inbox.take(r.numberedSnapshot(61, "e61"))
		r.c.inbox.take(r.numbered(62, "e62"))
		r.wantNumbers(61, 62)
	})
}

func TestExtraSubscriptionGoesOnAfterARestartAndALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.c.subs.o.Packages = []xsi.Package{xsi.PackageAdvancedCall, xsi.PackageDoNotDisturb}
		r.c.inbox.take(r.numberedSnapshot(1, "main"))
		for i, n := range []int{1, 2, 1, 3} {
			a := r.event("1000", &xsi.ServiceEvent{Type: "DoNotDisturbEvent"})
			a.event.SubscriptionID, a.event.SequenceNumber, a.event.EventID = "dnd1000", n, string(rune('a'+i))
			r.c.inbox.take(a)
			r.outwaitGap()
			if !slices.ContainsFunc(r.facts, func(f *fsmpb.Fact) bool { return f.Event == a.event.EventID }) {
				t.Errorf("event %d, numbered %d, was dropped", i+1, n)
			}
		}
	})
}

func TestReplacedSubscriptionWaitsForItsFirstSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "earlier", Sequence: 60}
		r.c.inbox.take(r.numbered(2, "held"))
		r.c.inbox.take(r.numberedSnapshot(1, "first"))
		r.wantNumbers(1, 2)
	})
}

// refreshes is the number of requests so far. The rig sends none of them.
func (r *rig) refreshes() int { return r.c.Line.Info().Waiting }

// outwaitOnce lets the events time out that have just arrived.
func outwaitOnce() {
	time.Sleep(gapWait)
	synctest.Wait()
}

// A new leader does not know that the count restarted, and number 9 is from before.
func TestSnapshotDecidesWhichWaitingEventsCount(t *testing.T) {
	for name, c := range map[string]struct {
		waiting  []int
		snapshot int
		want     []uint32
	}{
		"a former count":                 {[]int{9}, 7, []uint32{7}},
		"next to the snapshot":           {[]int{8}, 7, []uint32{7}},
		"with the snapshot's own number": {[]int{8}, 8, []uint32{8}},
		"lost events":                    {[]int{8, 10}, 12, []uint32{8, 10, 12}},
		"both":                           {[]int{8, 20}, 9, []uint32{8, 9}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 6}
				for _, n := range c.waiting {
					r.c.inbox.take(r.numbered(n, fmt.Sprint("e", n)))
				}
				outwaitOnce()
				if r.wantNumbers(); r.refreshes() != 1 {
					t.Errorf("%d refreshes, want 1", r.refreshes())
				}
				r.c.inbox.take(r.numberedSnapshot(c.snapshot, "snapshot"))
				loss := slices.IndexFunc(r.facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() || f.Restarted })
				if loss < 0 || slices.ContainsFunc(r.facts[:loss], func(f *fsmpb.Fact) bool { return f.Sequence > 7 }) {
					t.Errorf("the facts are %v, want a reported loss before any skipped number", r.facts)
				}
				r.wantNumbers(c.want...)
				r.c.inbox.take(r.numbered(c.snapshot+1, "next"))
				r.outwaitGap()
				r.wantNumbers(uint32(c.snapshot + 1))
			})
		})
	}
}

func TestRedeliveredSnapshotDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 6}
		r.c.inbox.take(r.numberedSnapshot(8, "e8"))
		r.c.inbox.take(r.numbered(9, "e9"))
		outwaitOnce()
		r.c.inbox.take(r.numberedSnapshot(8, "e8"))
		r.c.inbox.take(r.numberedSnapshot(10, "e10"))
		r.wantNumbers(8, 9, 10)
	})
}

// Number 9 of a former count has taken effect, because no snapshot came in time. The awaited one then
// has a number that was given up.
func TestDroppedSnapshotIsRequestedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 2}
		r.c.inbox.take(r.numbered(9, "former"))
		r.outwaitGap()
		r.wantNumbers(9)
		r.c.subs.asked["1000"] = []*ask{{done: func(bool) {}}}
		before := r.refreshes()
		r.c.inbox.take(r.numberedSnapshot(3, "first"))
		if r.outwaitGap(); r.refreshes() != before+1 {
			t.Errorf("%d refreshes, want 1", r.refreshes()-before)
		}
		r.c.inbox.take(r.numberedSnapshot(4, "second"))
		r.outwaitGap()
		r.c.inbox.take(r.numbered(5, "next"))
		r.wantNumbers(4, 5)
	})
}

// BroadWorks redelivers the snapshots that it sent to a dead channel, long after their gap was repaired.
func TestLateSnapshotOfAReportedGapIsNoNewLoss(t *testing.T) {
	for name, c := range map[string]struct {
		late      []int
		isNewLoss bool
	}{
		"a number that was given up": {[]int{8}, false},
		"also an earlier number":     {[]int{5, 8}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 6}
				r.c.inbox.take(r.numberedSnapshot(9, "repair"))
				r.outwaitGap()
				r.wantNumbers(9)
				for _, n := range c.late {
					r.c.inbox.take(r.numberedSnapshot(n, fmt.Sprint("late", n)))
				}
				if got := r.outwaitGap(); got != c.isNewLoss {
					t.Errorf("a loss was reported: %t, want %t", got, c.isNewLoss)
				}
				if !slices.ContainsFunc(r.facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetDevice() == "1000" }) {
					t.Error("no snapshot was requested to check the count")
				}
				r.c.inbox.take(r.numberedSnapshot(10, "check"))
				r.wantNumbers(10)
			})
		})
	}
}

// A server may send a user's next event only after the last is acknowledged. Further refreshes would
// only lengthen its backlog.
func TestGapIsNotProbedWhileASnapshotIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.places["1000"] = driver.Place{Subscription: "s1000", Sequence: 6}
		r.c.subs.asked["1000"] = []*ask{{done: func(bool) {}}}
		r.c.inbox.take(r.numbered(8, "e8"))
		outwaitOnce()
		if r.wantNumbers(8); r.refreshes() != 0 {
			t.Errorf("%d refreshes, want none", r.refreshes())
		}
	})
}
