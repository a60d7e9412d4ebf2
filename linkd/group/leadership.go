package group

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/failover"
	"golang.org/x/sync/errgroup"
)

// lead follows Raft's leadership: gained when it comes, lost when it goes.
// LeaderCh may merge lost-and-gained-again into one true after a true.
func (g *Group) lead(ctx context.Context) {
	var end func()
	lose := func() {
		if end != nil {
			end()
			end = nil
		}
	}
	defer lose()
	for {
		select {
		case leading := <-g.raft.LeaderCh():
			lose()
			if leading {
				end = g.start(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

// start runs gained in a goroutine and returns what ends it.
func (g *Group) start(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; clock.Sleep(ctx, time.Second) {
			err := g.gained(ctx)
			g.lost(err)
			if ctx.Err() == nil {
				// A leader that can't do its work is worse than none. If nobody takes
				// over, it tries again.
				g.log.Error("leader initialisation failed: transferring leadership", "error", err)
				if err := g.Transfer(ctx); err != nil {
					g.log.Warn("leadership transfer failed", "error", err)
				}
			}
		}
	}()
	return func() { cancel(); <-done }
}

// gained is everything that this node does because it leads. It returns when
// ctx ends or when the work can't be done.
func (g *Group) gained(ctx context.Context) error {
	g.proposer.LeaderChanged()
	term := g.raft.CurrentTerm()
	g.o.Failover.Elected(term)
	switch still, err := holds(g.raft, term); {
	case err != nil:
		return fmt.Errorf("apply the entries of earlier terms: %w", err)
	case !still:
		<-ctx.Done() // LeaderCh says so, too
		return ctx.Err()
	}
	g.o.Failover.Mark(failover.Applied, "")
	g.log.Info("leading", "term", term, "index", g.replica.View().Index())
	g.setLogTime(ctx, term)
	if err := g.found(ctx); err != nil {
		return err
	}
	g.role.set(func(s *roleState) { s.leading = true })
	work, ctx := errgroup.WithContext(ctx)
	for _, d := range g.duties {
		work.Go(func() error { return d(ctx, term) })
	}
	work.Go(func() error { return g.raiseLevel(ctx) })
	work.Go(func() error { return g.keepLogTime(ctx) })
	work.Go(func() error { g.announceCommits(ctx); return nil })
	return work.Wait()
}

// holds waits until all that earlier leaders committed is applied, and tells whether a
// term is still the present one: a duty must not run with a later one, which may be
// another node's.
func holds(r interface {
	Barrier(time.Duration) raft.Future
	CurrentTerm() uint64
}, term uint64) (bool, error) {
	if err := r.Barrier(settle).Error(); err != nil {
		return false, err
	}
	return r.CurrentTerm() == term, nil
}

// lost is everything that ends with leadership. Every step runs.
func (g *Group) lost(err error) {
	g.role.set(func(s *roleState) { s.leading = false })
	if err != nil && !errors.Is(err, context.Canceled) {
		g.log.Warn("no longer leading", "error", err)
		return
	}
	g.log.Info("no longer leading")
}

// raiseLevel commits a higher feature level once every node supports it.
func (g *Group) raiseLevel(ctx context.Context) error {
	for ctx.Err() == nil { // what it waits for may be true already: then waiting doesn't end it
		v, err := g.replica.WaitFor(ctx, func(s *fsm.State) bool { return common(s) > s.Level() })
		if err != nil {
			break
		}
		level := common(v)
		_, err = g.proposer.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}})
		if err != nil && ctx.Err() == nil {
			g.log.Warn("cannot raise the feature level", "level", level, "error", err)
			clock.Sleep(ctx, time.Second)
		}
	}
	return nil
}

// common is the highest feature level that every known node supports.
func common(s *fsm.State) uint32 {
	level := uint32(0)
	first := true
	for node := range s.Nodes() {
		if first || node.Level < level {
			level, first = node.Level, false
		}
	}
	return level
}
