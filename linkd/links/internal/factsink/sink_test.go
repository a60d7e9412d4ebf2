package factsink

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
	"github.com/holdline/holdline/linkd/links/internal/work"
)

// commitsAll is the proof and the examiner of a connection whose facts are all new.
type commitsAll struct{ standbyproof.Continuity }

func (commitsAll) Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) { return nil, f }
func (commitsAll) Keep(*fsmpb.Fact) (kept, full bool)             { return false, false }
func (commitsAll) Observe(*fsmpb.Fact) (taken bool)               { return false }
func (commitsAll) Occupied(*fsmpb.UpstreamMonitor) bool           { return false }
func (commitsAll) BeginEpoch(func(*fsmpb.Fact))                   {}
func (commitsAll) Admit(*fsmpb.Fact) bool                         { return true }

func event() *fsmpb.Fact { return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}} }

// A stopping node can still read a backlog. Committing only some of it would leave holes that no standby can fill.
func TestNoFactIsProposedAfterTheContextHasEnded(t *testing.T) {
	member := instant.New(clock.Monotonic()).Join(func(err error) { t.Error(err) })
	ctx, cancel := context.WithCancel(t.Context())
	s := New(ctx, Options{
		Proof: commitsAll{}, Examiner: commitsAll{}, Replica: member, Proposed: func() {},
		LastSilence: func() (began, ended time.Time) { return },
	})
	s.stream = member.Stream("events", MaxUnapplied)
	defer s.Close()
	close(s.opened)

	s.Fact(event())
	cancel()
	for range 100 {
		s.Fact(event())
	}
	if last := s.Last(); last != 1 {
		t.Errorf("%d facts were proposed, want only the first", last)
	}
}

// continued returns a sink that has buffered some facts, and then continues an epoch that has room for two. Nothing
// is committed, as without a quorum.
func continued(t *testing.T, buffered ...*fsmpb.Fact) *Sink {
	member := instant.New(clock.Monotonic()).Join(func(err error) { t.Error(err) })
	o := Options{
		Limit: len(buffered), Proof: commitsAll{}, Examiner: commitsAll{}, Replica: member, Tasks: new(work.Tasks),
		Proposed: func() {}, LastSilence: func() (began, ended time.Time) { return },
	}
	earlier, s := New(t.Context(), o), New(t.Context(), o)
	earlier.stream = member.Stream("events", 2)
	for _, f := range buffered {
		s.Fact(f)
	}
	s.Continue(earlier)
	synctest.Wait()
	return s
}

func TestContinueDoesNotWaitForTheRaftLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := continued(t, event(), event(), event())
		defer s.Close()
		if last := s.Last(); last != 2 || s.Err() != nil {
			t.Errorf("%d facts were proposed, with the error %v; want 2 in an open epoch", last, s.Err())
		}
	})
}

func TestContinueEndsTheEpochBeforeTheEndOfAMonitor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1000"}}}
		s := continued(t, event(), ended)
		defer s.Close()
		if ended.Ordinal != 0 || s.Err() == nil {
			t.Errorf("the monitor's end has the ordinal %d, and the error is %v; want none, in a closed epoch", ended.Ordinal, s.Err())
		}
	})
}
