package sharedset

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// numbered is an event of 1000's with a number.
func (r *rig) numbered(n int, id string) *xsi.SubscriptionEvent {
	a := r.event("1000", &xsi.AgentStateEvent{Info: xsi.AgentStateInfo{State: map[bool]xsi.AgentState{true: xsi.AgentAvailable, false: xsi.AgentUnavailable}[n%2 == 0]}})
	a.SequenceNumber, a.EventID = n, id
	return a
}

// numbers are those of the facts that came.
func (r *rig) numbers() (list []uint32) {
	r.conn.WithEventLock(func() {
		for _, f := range r.Facts {
			if f.Part == 1 && f.Sequence != 0 { // a dropped event leaves only its ID
				list = append(list, f.Sequence)
			}
		}
		r.Facts = nil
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
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 1<<31 - 2}
		r.take(r.numbered(2, "e2"))
		r.take(r.numbered(1, "e1"))
		r.wantNumbers()
		r.take(r.numbered(1<<31-1, "e0"))
		r.wantNumbers(1<<31-1, 1, 2)
		r.take(r.numbered(1, "e1")) // again
		r.wantNumbers()
	})
}

// What doesn't come in time is given up, and does nothing if it comes after all.
func TestGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.take(r.numbered(1, "e1"))
		r.take(r.numbered(4, "e4"))
		time.Sleep(gapWait / 2)
		r.take(r.numbered(6, "e6"))
		r.wantNumbers(1)
		synctest.Sleep(2 * gapWait) // no snapshot follows the probe
		doubted := 0
		r.conn.WithEventLock(func() {
			for _, f := range r.Facts {
				if f.GetLost().GetDevice() == "1000" {
					doubted++
				}
			}
		})
		r.wantNumbers(4)
		r.take(r.numbered(5, "e5"))
		r.wantNumbers(5, 6)
		r.take(r.numbered(3, "e3"))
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
		r.take(r.numbered(n+1, string(rune('a'+n))))
	}
	r.wantNumbers(1, 2, 3, 4, 5)
	r.take(r.numbered(1, "f"))
	if len(r.Facts) == 0 || !r.Facts[0].Restarted {
		t.Fatal("it doesn't say that BroadWorks counts anew")
	}
	r.wantNumbers(1)
	r.take(r.numbered(2, "g"))
	r.wantNumbers(2)
}

// The first events of a new count may come in any order. Events of the old one that a
// leader before gave up begin none.
func TestRestartOutOfOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 40}
		r.take(r.numbered(3, "c"))
		r.take(r.numbered(2, "b"))
		r.wantNumbers()
		r.take(r.numbered(1, "a"))
		r.wantNumbers(1, 2, 3)
		r.take(r.numbered(2, "of long ago"))
		synctest.Sleep(2 * gapWait)
		r.wantNumbers()
		r.take(r.numbered(4, "d"))
		r.wantNumbers(4)
	})
}

// numberedSnapshot is a snapshot of 1000's with a number.
func (r *rig) numberedSnapshot(n int, id string) *xsi.SubscriptionEvent {
	a := r.numbered(n, id)
	a.Data = &xsi.CallSnapshot{Type: xsi.CallSubscription}
	return a
}

// outwaitGap lets the waiting events time out, and reports whether a loss was reported.
func (r *rig) outwaitGap() (missed bool) {
	synctest.Sleep(2 * gapWait)
	r.conn.WithEventLock(func() {
		missed = slices.ContainsFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() })
	})
	return missed
}

// restartedRig has seen the count restart after number 60.
func restartedRig(t *testing.T) *rig {
	r := newRig(t)
	r.take(r.numbered(60, "old60"))
	r.take(r.numbered(1, "new1"))
	r.wantNumbers(60, 1)
	return r
}

func TestEventOfTheFormerCountIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := restartedRig(t)
		r.take(r.numbered(58, "old58"))
		r.take(r.numberedSnapshot(62, "old62"))
		if !r.outwaitGap() {
			t.Error("no loss was reported")
		}
		r.wantNumbers()
		r.wantResponse("old58", xsi.StatusDelivered)
		r.take(r.numbered(3, "new3")) // a gap in the new count
		r.take(r.numbered(61, "old61"))
		r.outwaitGap()
		r.wantNumbers(3)
	})
}

// A new leader does not know the former count, but the state knows the events that it has applied.
func TestAppliedEventDoesNotAdvanceTheCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 2}
		r.state.Begun["old60"], r.state.Whole["old60"] = true, true
		r.take(r.numbered(60, "old60"))
		r.outwaitGap()
		r.take(r.numbered(3, "new3"))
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
			r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 60}
			return r
		}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := c.start(t)
				r.take(r.numberedSnapshot(c.n, "first"))
				r.outwaitGap()
				r.wantNumbers()
				r.take(r.numberedSnapshot(c.n+1, "second"))
				r.take(r.numbered(c.n+2, "next"))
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
	r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 5}
	r.state.Begun["old"] = true
	a := r.event("1000", xsitest.CallEvent(xsi.CallReceived, xsitest.Call("a", "ta", xsi.Terminator, xsi.CallAlerting, "1001")))
	a.SequenceNumber, a.EventID = 4, "old"
	r.take(a)
	r.wantNumbers(4)
	if devices := r.views.Devices(); len(devices) > 0 {
		t.Errorf("the devices %v have views", devices)
	}
}

// Nothing of an event that the state has whole goes there again.
func TestHeardWhole(t *testing.T) {
	r := newRig(t)
	r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 5}
	r.state.Begun["old"], r.state.Whole["old"] = true, true
	r.take(r.numbered(4, "old"))
	r.wantNumbers()
	r.wantResponse("old", xsi.StatusDelivered)
}

func TestResponseFollowsTheCommit(t *testing.T) {
	r := newRig(t)
	r.take(r.numbered(1, "e1"))
	r.wantResponse("e1", 0)
	r.Settle(false)
	r.wantResponse("e1", xsi.StatusTryNext)
	r.take(r.numbered(2, "e2"))
	r.Settle(true)
	r.wantResponse("e2", xsi.StatusDelivered)
	r.wantNumbers(1, 2)
	r.take(r.numbered(2, "e2"))
	r.wantNumbers()
	r.take(r.numbered(1, "e1")) // it was not applied, so it is no duplicate
	r.wantNumbers(1)
}

func TestCopyOfAPendingEventMovesItsResponseToTheNewChannel(t *testing.T) {
	r := newRig(t)
	var second xsitest.Responses
	r.take(r.numbered(1, "e1"))
	r.set.Receive(&second, r.numbered(1, "e1"))
	r.Settle(true)
	r.wantNumbers(1)
	r.wantResponse("e1", 0)
	if got := second.Last("e1"); got != xsi.StatusDelivered {
		t.Errorf("the second channel has the response %d", got)
	}
}

func TestFailoverIsTold(t *testing.T) {
	r := newRig(t)
	for i, d := range []string{"1000", "1001", "1002"} {
		r.take(r.event(d, &xsi.CallSnapshot{Type: xsi.CallSubscriptionResync}))
		want := "snapshot " + d + "; lost " + d
		if i == 2 {
			want = "snapshot " + d + "; lost"
		}
		r.want(r.Take(), want)
	}
}

// Once the events of a device's new subscription come, those of the one before are over,
// also such as waited for others.
func TestReplacedSubscription(t *testing.T) {
	r := newRig(t)
	r.subscribe("1000", "s1000")
	r.take(r.numbered(7, "e7"))
	r.take(r.numbered(9, "e9")) // waits for 8
	r.wantNumbers(7)
	of := func(subscription string, n int, id string) *xsi.SubscriptionEvent {
		a := r.numbered(n, id)
		a.SubscriptionID = subscription
		return a
	}
	r.subscribe("1000", "new")
	r.take(of("new", 1, "n1"))
	r.wantNumbers(1)
	r.take(r.numbered(8, "e8"))
	r.wantNumbers()
	for _, id := range []string{"e8", "e9"} {
		r.wantResponse(id, xsi.StatusDelivered)
	}
	r.take(of("new", 2, "n2"))
	r.wantNumbers(2)
	// The next leader knows from the state which one is the device's own.
	r.state.Places["1000"] = driver.EventPosition{Subscription: "new", Sequence: 2}
	clear(r.set.sequencer.counts)
	r.take(r.numbered(10, "e10"))
	r.wantNumbers()
}

func TestOneStaleSnapshotDoesNotResetTheCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 60}
		r.take(r.numbered(54, "e54"))
		r.outwaitGap()
		r.take(r.numberedSnapshot(55, "e55"))
		r.outwaitGap()
		r.take(r.numberedSnapshot(61, "e61"))
		r.take(r.numbered(62, "e62"))
		r.wantNumbers(61, 62)
	})
}

func TestExtraSubscriptionGoesOnAfterARestartAndALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, xsi.PackageDoNotDisturb)
		r.take(r.numberedSnapshot(1, "main"))
		for i, n := range []int{1, 2, 1, 3} {
			a := r.event("1000", &xsi.ServiceEvent{Type: "DoNotDisturbEvent"})
			a.SubscriptionID, a.SequenceNumber, a.EventID = "dnd1000", n, string(rune('a'+i))
			r.take(a)
			r.outwaitGap()
			if !slices.ContainsFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.Event == a.EventID }) {
				t.Errorf("event %d, numbered %d, was dropped", i+1, n)
			}
		}
	})
}

func TestReplacedSubscriptionWaitsForItsFirstSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "earlier", Sequence: 60}
		r.take(r.numbered(2, "held"))
		r.take(r.numberedSnapshot(1, "first"))
		r.wantNumbers(1, 2)
	})
}

// refreshes is the number of requests so far. The rig sends none of them.
func (r *rig) refreshes() int { return r.conn.Info().Waiting }

// outwaitOnce lets the events time out that have just arrived.
func outwaitOnce() {
	synctest.Sleep(gapWait)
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
				r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 6}
				for _, n := range c.waiting {
					r.take(r.numbered(n, fmt.Sprint("e", n)))
				}
				outwaitOnce()
				if r.wantNumbers(); r.refreshes() != 1 {
					t.Errorf("%d refreshes, want 1", r.refreshes())
				}
				r.take(r.numberedSnapshot(c.snapshot, "snapshot"))
				loss := slices.IndexFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() || f.Restarted })
				if loss < 0 || slices.ContainsFunc(r.Facts[:loss], func(f *fsmpb.Fact) bool { return f.Sequence > 7 }) {
					t.Errorf("the facts are %v, want a reported loss before any skipped number", r.Facts)
				}
				r.wantNumbers(c.want...)
				r.take(r.numbered(c.snapshot+1, "next"))
				r.outwaitGap()
				r.wantNumbers(uint32(c.snapshot + 1))
			})
		})
	}
}

func TestRedeliveredSnapshotDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 6}
		r.take(r.numberedSnapshot(8, "e8"))
		r.take(r.numbered(9, "e9"))
		outwaitOnce()
		r.take(r.numberedSnapshot(8, "e8"))
		r.take(r.numberedSnapshot(10, "e10"))
		r.wantNumbers(8, 9, 10)
	})
}

// Number 9 of a former count has taken effect, because no snapshot came in time. The awaited one then
// has a number that was given up.
func TestDroppedSnapshotIsRequestedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 2}
		r.take(r.numbered(9, "former"))
		r.outwaitGap()
		r.wantNumbers(9)
		r.awaitSnapshot()
		before := r.refreshes()
		r.take(r.numberedSnapshot(3, "first"))
		if r.outwaitGap(); r.refreshes() != before+1 {
			t.Errorf("%d refreshes, want 1", r.refreshes()-before)
		}
		r.take(r.numberedSnapshot(4, "second"))
		r.outwaitGap()
		r.take(r.numbered(5, "next"))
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
				r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 6}
				r.take(r.numberedSnapshot(9, "repair"))
				r.outwaitGap()
				r.wantNumbers(9)
				for _, n := range c.late {
					r.take(r.numberedSnapshot(n, fmt.Sprint("late", n)))
				}
				if got := r.outwaitGap(); got != c.isNewLoss {
					t.Errorf("a loss was reported: %t, want %t", got, c.isNewLoss)
				}
				if !slices.ContainsFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetDevice() == "1000" }) {
					t.Error("no snapshot was requested to check the count")
				}
				r.take(r.numberedSnapshot(10, "check"))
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
		r.state.Places["1000"] = driver.EventPosition{Subscription: "s1000", Sequence: 6}
		r.awaitSnapshot()
		r.take(r.numbered(8, "e8"))
		outwaitOnce()
		if r.wantNumbers(8); r.refreshes() != 0 {
			t.Errorf("%d refreshes, want none", r.refreshes())
		}
	})
}
