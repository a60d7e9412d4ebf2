package group

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/internal/clock"
	"golang.org/x/sync/errgroup"
)

// lead runs the leader's duties while Raft has this node lead, unless it is isolated.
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
	for elected := false; ; {
		changed := g.role.Changed()
		if g.role.get().unconfirmed {
			lose()
		} else if elected && end == nil && g.raft.State() == raft.Leader {
			end = g.start(ctx)
		}
		select {
		case elected = <-g.raft.LeaderCh():
			lose()
		case <-changed:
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
	g.role.set(func(s *roleState) { s.elected = true })
	work, ctx := errgroup.WithContext(ctx)
	begin := func(duties []Duty) {
		for _, d := range duties {
			work.Go(func() error { return d(ctx, term) })
		}
	}
	begin(g.upkeep)
	work.Go(func() error { return g.raiseLevel(ctx) })
	work.Go(func() error { return g.keepLogTime(ctx) })
	work.Go(func() error { g.announceCommits(ctx); return nil })
	if g.awaitLevelOrYield(ctx) == nil {
		g.role.set(func(s *roleState) { s.leading = true })
		begin(g.duties)
	}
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
	g.role.set(func(s *roleState) { s.elected, s.leading = false, false })
	if err != nil && !errors.Is(err, context.Canceled) {
		g.log.Warn("no longer leading", "error", err)
		return
	}
	g.log.Info("no longer leading")
}
