package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// Raft's own LeadershipTransfer is never called. It accepts an unreachable target and
// rejects all writes while it waits. A second attempt can then block for good, with a flag
// set that survives re-election, and the node never commits again (hashicorp/raft#696).
// Transfer follows the same protocol (Raft thesis, section 3.10) and keeps no such state.

// ErrNoSuccessor reports that no candidate is reachable and up to date.
var ErrNoSuccessor = errors.New("no other voter is reachable and up to date")

// poll is how often a transfer checks its progress.
const poll = 250 * time.Microsecond

// gate holds back new entries during the last step of a transfer.
type gate struct {
	turn     chan struct{} // one slot: the transfer in progress
	closed   atomic.Bool
	entering atomic.Int32 // calls of Apply that Raft may not have seen yet
}

// Apply is raft.Raft.Apply. It fails with raft.ErrLeadershipTransferInProgress while a
// successor is taking over.
func (n *Node) Apply(data []byte, timeout time.Duration) raft.ApplyFuture {
	n.gate.entering.Add(1)
	defer n.gate.entering.Add(-1)
	if n.gate.closed.Load() {
		return Done{raft.ErrLeadershipTransferInProgress}
	}
	return n.Raft().Apply(data, timeout)
}

// Done is a future that has completed with Err.
type Done struct{ Err error }

func (d Done) Error() error { return d.Err }
func (Done) Index() uint64  { return 0 }
func (Done) Response() any  { return nil }

// Transfer hands leadership to the first of the candidates that proves to be alive and up
// to date, by acknowledging a new entry. Writes continue until then. It returns nil once
// this node has stepped down.
func (n *Node) Transfer(ctx context.Context, candidates []raft.Server) error {
	select {
	case n.gate.turn <- struct{}{}:
		defer func() { <-n.gate.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	term := n.Raft().CurrentTerm()
	if !n.leads(term) {
		return raft.ErrNotLeader
	}
	var failures error
	for candidates = slices.Clone(candidates); ; {
		to, err := n.upToDate(ctx, term, candidates)
		if err != nil {
			return errors.Join(failures, err)
		}
		if err = n.yieldTo(ctx, term, to); err == nil {
			return nil
		}
		failures = errors.Join(failures, fmt.Errorf("node %s did not take over: %w", to.ID, err))
		candidates = slices.DeleteFunc(candidates, func(s raft.Server) bool { return s == to })
	}
}

// stepLimit is how long a step of a transfer waits for the given candidates. Its three syncs are the
// append in progress, the last entries and the vote.
func (n *Node) stepLimit(candidates ...raft.Server) time.Duration {
	var sync time.Duration
	for _, s := range candidates {
		sync = max(sync, n.paces.of(s.ID).slowestSync)
	}
	return n.config.ElectionTimeout + 3*sync
}

// upToDate commits a barrier, and returns the first candidate that acknowledges it within stepLimit.
func (n *Node) upToDate(ctx context.Context, term uint64, candidates []raft.Server) (raft.Server, error) {
	reachable := func(s raft.Server) bool { f, _ := n.followers.get(term, s.ID); return !f.unreachable }
	if !slices.ContainsFunc(candidates, reachable) {
		return raft.Server{}, ErrNoSuccessor
	}
	if err := n.Raft().Barrier(n.config.ElectionTimeout).Error(); err != nil {
		return raft.Server{}, err
	}
	last := n.Raft().LastIndex()
	for began := time.Now(); ; clock.Sleep(ctx, poll) {
		if !n.leads(term) {
			return raft.Server{}, raft.ErrLeadershipLost
		}
		timedOut := ctx.Err() != nil || time.Since(began) >= n.stepLimit(candidates...)
		if timedOut || !slices.ContainsFunc(candidates, reachable) {
			return raft.Server{}, ErrNoSuccessor
		}
		for _, s := range candidates {
			if f, _ := n.followers.get(term, s.ID); f.match >= last {
				return s, nil
			}
		}
	}
}

// yieldTo stops new entries, lets the successor receive the last ones, and has it start an
// election. Writes resume as soon as it fails, and after stepLimit at most.
func (n *Node) yieldTo(ctx context.Context, term uint64, to raft.Server) error {
	ctx, cancel := context.WithTimeout(ctx, n.stepLimit(to))
	n.gate.closed.Store(true)
	opened := make(chan struct{})
	context.AfterFunc(ctx, func() { n.gate.closed.Store(false); close(opened) })
	defer func() { cancel(); <-opened }()

	for n.gate.entering.Load() > 0 && ctx.Err() == nil {
		clock.Sleep(ctx, poll)
	}
	if _, err := n.upToDate(ctx, term, []raft.Server{to}); err != nil {
		return err
	}
	if err := n.wire.TimeoutNow(to.ID, to.Address, &raft.TimeoutNowRequest{RPCHeader: n.header()}, new(raft.TimeoutNowResponse)); err != nil && n.leads(term) {
		return err
	}
	for ; n.leads(term); clock.Sleep(ctx, poll) {
		if f, _ := n.followers.get(term, to.ID); f.unreachable || ctx.Err() != nil {
			return errors.New("it did not start an election")
		}
	}
	return nil
}
