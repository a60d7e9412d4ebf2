package daemon

import (
	"context"
	"math"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/links"
	"golang.org/x/sync/semaphore"
)

// allProposals is the capacity of serving.proposals.
const allProposals = math.MaxInt64

// serving is the state and Raft log of the group that the node currently serves from: the cluster,
// or its own island. The components that outlive a data plane read and propose through it.
type serving struct {
	// current is set before any part starts. From then on, only planeRunner replaces it.
	current atomic.Pointer[dataPlane]
	// proposals has one unit held for each call of Propose, or all units held by pauseProposals.
	proposals *semaphore.Weighted
}

func newServing() *serving { return &serving{proposals: semaphore.NewWeighted(allProposals)} }

// switchTo makes a data plane the current one, and wakes the readers of the previous one.
func (s *serving) switchTo(next *dataPlane) {
	previous := s.current.Swap(next)
	if previous != nil {
		previous.group.Replica().Wake()
	}
}

// pauseProposals waits for pending proposals, and blocks new ones until resumeProposals. An island
// that is being merged into the cluster would lose them.
func (s *serving) pauseProposals(ctx context.Context) error {
	return s.proposals.Acquire(ctx, allProposals)
}

func (s *serving) resumeProposals() { s.proposals.Release(allProposals) }

func (s *serving) plane() *dataPlane     { return s.current.Load() }
func (s *serving) group() *group.Group   { return s.plane().group }
func (s *serving) links() *links.Manager { return s.plane().links }
func (s *serving) role() servingRole     { return servingRole{s} }
func (s *serving) isIsland() bool        { return s.View().Island() != nil }

func (s *serving) View() *fsm.State         { return s.group().Replica().View() }
func (s *serving) NowMS() int64             { return s.group().Replica().NowMS() }
func (s *serving) Changed() <-chan struct{} { return s.group().Replica().Changed() }

// WaitFor returns the first view that satisfies ok, even if the group changes meanwhile.
func (s *serving) WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	return replica.WaitFor(ctx, s, ok)
}

// Propose implements proposer.Log.
func (s *serving) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	return s.ProposeWithSecret(ctx, c, nil)
}

// ProposeWithSecret implements appserver.Log.
func (s *serving) ProposeWithSecret(ctx context.Context, c *fsmpb.Command, secret []byte) (fsm.Result, error) {
	if err := s.proposals.Acquire(ctx, 1); err != nil {
		return fsm.Result{}, err
	}
	defer s.proposals.Release(1)
	return s.group().Log().ProposeWithSecret(ctx, c, secret)
}

// Stream implements proposer.Log.
func (s *serving) Stream(name string, limit int) proposer.Stream {
	return s.group().Log().Stream(name, limit)
}

// servingRole is the node's role in whichever group is current at each call.
type servingRole struct{ serving *serving }

func (r servingRole) current() group.Role      { return r.serving.group().Role() }
func (r servingRole) Leading() bool            { return r.current().Leading() }
func (r servingRole) Leader() string           { return r.current().Leader() }
func (r servingRole) LeaderKnown() bool        { return r.current().LeaderKnown() }
func (r servingRole) Live() bool               { return r.current().Live() }
func (r servingRole) Changed() <-chan struct{} { return r.current().Changed() }
