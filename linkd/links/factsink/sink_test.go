package factsink

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// commitsAll is the proof and the examiner of a connection whose facts are all new.
type commitsAll struct{ standbyproof.Continuity }

func (commitsAll) Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) { return nil, f }
func (commitsAll) Keep(*fsmpb.Fact) (kept, full bool)             { return false, false }
func (commitsAll) Traits() standbyproof.Traits                    { return standbyproof.Traits{OwnMonitors: true} }
func (commitsAll) Observe(*fsmpb.Fact) (taken bool)               { return false }
func (commitsAll) Occupied(*fsmpb.UpstreamMonitor) bool           { return false }
func (commitsAll) BeginEpoch(func(*fsmpb.Fact))                   {}
func (commitsAll) Admit(*fsmpb.Fact) bool                         { return true }

func event() *fsmpb.Fact { return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}} }

// A stopping node can still read a backlog. Committing only some of it would leave holes that no standby can fill.
func TestNoFactIsProposedAfterTheContextHasEnded(t *testing.T) {
	member := grouptest.New(clock.Monotonic()).Join(func(err error) { t.Error(err) })
	ctx, cancel := context.WithCancel(t.Context())
	s := New(ctx, Options{
		Proof: commitsAll{}, Examiner: commitsAll{}, Replica: member, Proposed: func() {},
		LastSilence: func() (began, ended time.Time) { return },
	})
	s.stream = member.Stream("events", MaxUnapplied)
	defer s.Close()
	close(s.opened)

	s.Submit(event())
	cancel()
	for range 100 {
		s.Submit(event())
	}
	if last := s.LastOrdinal(); last != 1 {
		t.Errorf("%d facts were proposed, want only the first", last)
	}
}

// draining returns a sink whose epoch has room for some facts. Nothing is committed, as without a quorum.
func draining(t *testing.T, room int) *Sink {
	member := grouptest.New(clock.Monotonic()).Join(func(err error) { t.Error(err) })
	s := New(t.Context(), Options{
		Limit: 10, Proof: commitsAll{}, Examiner: commitsAll{}, Replica: member, Tasks: new(work.Tasks),
		Proposed: func() {}, LastSilence: func() (began, ended time.Time) { return },
	})
	s.stream = member.Stream("events", room)
	close(s.opened)
	return s
}

// continued returns a sink that has buffered some facts, and then continues an earlier one.
func continued(earlier *Sink, buffered ...*fsmpb.Fact) *Sink {
	s := New(context.Background(), earlier.o)
	for _, f := range buffered {
		s.Submit(f)
	}
	s.Continue(earlier)
	synctest.Wait()
	return s
}

func TestContinueDoesNotWaitForTheRaftLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := continued(draining(t, 2), event(), event(), event())
		defer s.Close()
		if last := s.LastOrdinal(); last != 2 || s.Err() != nil {
			t.Errorf("%d facts were proposed, with the error %v; want 2 in an open epoch", last, s.Err())
		}
	})
}

func TestContinueFollowsTheEarlierBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		earlier := draining(t, 2)
		earlier.opened = make(chan struct{})
		s := continued(earlier, event())
		defer s.Close()
		before := s.LastOrdinal()
		close(earlier.opened)
		synctest.Wait()
		if after := s.LastOrdinal(); before != 0 || after != 1 {
			t.Errorf("%d facts were proposed during the earlier buffer and %d after it, want 0 and 1", before, after)
		}
	})
}

func TestContinueEndsTheEpochOnlyIfTheSwitchHasEndedAMonitor(t *testing.T) {
	for _, ended := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			down := &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1000", Ended: ended}}}
			s := continued(draining(t, 2), event(), down)
			defer s.Close()
			if proposed, closed := down.Ordinal != 0, s.Err() != nil; proposed == ended || closed != ended {
				t.Errorf("ended %t: the monitor's fact is proposed: %t, and the epoch is closed: %t", ended, proposed, closed)
			}
		})
	}
}
