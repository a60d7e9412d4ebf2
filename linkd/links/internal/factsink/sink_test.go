package factsink

import (
	"context"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// commitsAll is the proof and the examiner of a connection whose facts are all new.
type commitsAll struct{ standbyproof.Continuity }

func (commitsAll) Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) { return nil, f }
func (commitsAll) Observe(*fsmpb.Fact) (taken bool)               { return false }
func (commitsAll) Occupied(*fsmpb.UpstreamMonitor) bool           { return false }
func (commitsAll) BeginEpoch(func(*fsmpb.Fact))                   {}
func (commitsAll) Admit(*fsmpb.Fact) bool                         { return true }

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
	event := func() *fsmpb.Fact { return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}} }

	s.Fact(event())
	cancel()
	for range 100 {
		s.Fact(event())
	}
	if last := s.Last(); last != 1 {
		t.Errorf("%d facts were proposed, want only the first", last)
	}
}
