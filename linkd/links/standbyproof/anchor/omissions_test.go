package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// witness is a standby with final anchors, and its omissions.
type witness struct {
	*standby
	omissions anchor.Omissions
}

func newWitness(t *testing.T) *witness {
	w := &witness{standby: newStandby(t, "b")}
	w.omissions = anchor.NewOmissions(w.sw)
	w.Omissions = &w.omissions
	w.rounds(2 * anchor.MaxLag)
	return w
}

func (w *witness) commit(f *fsmpb.Fact) {
	w.omissions.Commit(committed(f))
	w.Commit(f)
}

// both gives events to the standby and then to the Raft log, and lets a second pass.
func (w *witness) both(events ...string) {
	w.own(events...)
	for _, e := range events {
		w.commit(event(e))
	}
	time.Sleep(time.Second)
}

// alone gives events only to the standby, and lets a second pass.
func (w *witness) alone(events ...string) {
	w.own(events...)
	time.Sleep(time.Second)
}

// review lets the Raft log go on until all copies are overdue.
func (w *witness) review() bool {
	w.both("1000 AGENT_READY_EVENT")
	time.Sleep(anchor.MaxLag)
	_, lost := w.omissions.Review(time.Now().Add(-anchor.MaxLag))
	return lost
}

func TestOnlyIsolatedEventsOfTwoDevicesProveALoss(t *testing.T) {
	action := []string{"1000 HELD 1", "1001 HELD 1"}
	for name, c := range map[string]struct {
		history func(*witness)
		lost    bool
	}{
		"a hole":                        {func(w *witness) { w.alone(action...) }, true},
		"a repetition":                  {func(w *witness) { w.both(action...); w.alone(action...) }, false},
		"the same step of another call": {func(w *witness) { w.both(action...); w.alone("1000 HELD 2", "1001 HELD 2") }, true},
		"one device":                    {func(w *witness) { w.alone("1000 HELD 1", "1000 RETRIEVED 1") }, false},
		"no change of a call":           {func(w *witness) { w.alone("1000 CALL_INFORMATION 1", "1001 CALL_INFORMATION 1") }, false},
		"further events":                {func(w *witness) { w.own(action...); w.both("1000 AGENT_BUSY_EVENT") }, false},
		"a late active link":            {func(w *witness) { w.alone(action...); w.commit(event(action[0])); w.commit(event(action[1])) }, false},
		"a late link with a part":       {func(w *witness) { w.alone(append(action, "1000 RETRIEVED 1")...); w.commit(event(action[0])) }, false},
		"a gap of all devices":          {func(w *witness) { w.alone(action...); w.commit(driver.ResyncFact("", "")) }, false},
		"a hole before the close":       {func(w *witness) { w.alone(action...); w.omissions.Detach() }, true},
		"a hole and a new anchor":       {func(w *witness) { w.alone(action...); w.Forget() }, true},
		"links that differ anyway":      {func(w *witness) { w.own("1000 QUEUED 2"); w.review(); w.alone(action...) }, false},
		"own copies that trail a new anchor": {func(w *witness) {
			w.commit(event(action[0]))
			w.commit(event(action[1]))
			w.Forget()
			w.rounds(time.Second)
			w.alone(action...)
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWitness(t)
			c.history(w)
			if lost := w.review(); lost != c.lost {
				t.Errorf("%s: lost is %t, want %t", name, lost, c.lost)
			}
		})
	}
}

func TestStandbyCoversNothingAfterALastResortWithoutEvents(t *testing.T) {
	// The mark of link a is from before its claim in epoch 1, or from the end of that epoch.
	for markedIn, wantGaps := range map[uint64][]string{0: {"1000", "1001"}, 1: nil} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			mark := &fsmpb.LinkReport{Link: "a", Eventless: &fsmpb.FactPosition{Epoch: markedIn, Ordinal: 7}}
			s.v, s.sw = stateAfter(t, []string{"1000", "1001"}, []*fsmpb.Command{{Kind: &fsmpb.Command_LinkReport{LinkReport: mark}}})
			s.rounds(time.Second)
			if _, gaps := s.claim(); !slices.Equal(gaps, wantGaps) {
				t.Errorf("a mark of epoch %d: the devices %v have a gap, want %v", markedIn, gaps, wantGaps)
			}
		})
	}
}

func TestOnlyAnEventThatArrivesProvesADelay(t *testing.T) {
	for _, arrives := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.rounds(0)
			s.log("1000 HELD 1")
			s.rounds(2 * time.Second)
			if arrives {
				s.own("1000 HELD 1")
			}
			s.own("1000 DELIVERED 2 55")
			s.log("1000 DELIVERED 2 55")
			if lag := s.Delayed().Lag; (lag >= time.Second) != arrives {
				t.Errorf("the copy arrives: %t; the delay is %v", arrives, lag)
			}
		})
	}
}

func TestCopiesThatDifferAreNoLossEvenIfTheirCommitIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWitness(t)
		events := []string{"1000 CONNECTION_CLEARED 1", "1001 CONNECTION_CLEARED 1"}
		w.own(events...)
		time.Sleep(150 * time.Millisecond)
		for _, e := range events {
			f := event(e)
			f.GetCall().Cause = "normalClearing"
			w.commit(f)
		}
		if lost := w.review(); lost || !w.omissions.LinksDiffer() {
			t.Errorf("lost: %v; the links differ: %v; want only a difference", lost, w.omissions.LinksDiffer())
		}
	})
}
