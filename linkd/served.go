package linkd

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/group"
	"github.com/holdline/holdline/linkd/proposer"
	"github.com/holdline/holdline/linkd/replica"
)

// served is the state and the log of the group that this node serves from now, for operators, and for who signs on:
// they outlast each data plane.
type served struct{ d *Daemon }

func (s served) View() *fsm.State         { return s.d.plane.Load().group.Replica().View() }
func (s served) NowMS() int64             { return s.d.plane.Load().group.Replica().NowMS() }
func (s served) Changed() <-chan struct{} { return s.d.plane.Load().group.Replica().Changed() }

// WaitFor waits until ok says yes to a view.
func (s served) WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	return replica.WaitFor(ctx, s, ok)
}

// Propose implements proposer.Log. It waits while an island hands its calls over: what it took then would go with it.
func (s served) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	if err := s.d.writing.Acquire(ctx, 1); err != nil {
		return fsm.Result{}, err
	}
	defer s.d.writing.Release(1)
	return s.d.plane.Load().group.Log().Propose(ctx, c)
}

// Stream implements proposer.Log.
func (s served) Stream(name string, limit int) proposer.Stream {
	return s.d.plane.Load().group.Log().Stream(name, limit)
}

// roleServed tells who leads that group.
type roleServed struct{ d *Daemon }

func (r roleServed) role() group.Role         { return r.d.plane.Load().group.Role() }
func (r roleServed) Leading() bool            { return r.role().Leading() }
func (r roleServed) Leader() string           { return r.role().Leader() }
func (r roleServed) LeaderKnown() bool        { return r.role().LeaderKnown() }
func (r roleServed) Live() bool               { return r.role().Live() }
func (r roleServed) Changed() <-chan struct{} { return r.role().Changed() }
