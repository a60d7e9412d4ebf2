package group

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// offerInterval is how long a leader waits for the level to rise before it offers leadership to an older
// voter. Upgraded voters register well within it.
const offerInterval = 3 * time.Second

// AwaitOldestLevel returns nil once a state has reached fsm.OldestLevel. A restarted node is below that level
// until it has replayed its Raft log, so a lower level is never a reason to exit.
func AwaitOldestLevel(ctx context.Context, state replica.Changing) error {
	_, err := replica.WaitFor(ctx, state, func(v *fsm.State) bool { return v.Level() >= fsm.OldestLevel })
	return err
}

// Outdated returns the members that keep a cluster below fsm.OldestLevel, whether or not they are running.
func Outdated(v *fsm.State) (ids []string) {
	for node := range v.Nodes() {
		if node.Level < fsm.OldestLevel && v.Level() < fsm.OldestLevel {
			ids = append(ids, node.Id)
		}
	}
	return ids
}

// awaitLevelOrYield is AwaitOldestLevel for the leader. An outdated voter can serve at the present level, so
// the leader keeps offering it leadership meanwhile. A drained voter gets no offer, because it would transfer
// leadership back.
func (g *Group) awaitLevelOrYield(ctx context.Context) error {
	for ctx.Err() == nil {
		interval, cancel := context.WithTimeout(ctx, offerInterval)
		err := AwaitOldestLevel(interval, g.replica)
		cancel()
		if err == nil {
			return nil
		}
		v := g.replica.View()
		others := slices.DeleteFunc(Outdated(v), func(id string) bool {
			node, _ := v.Node(id)
			return id == g.o.ID || node.GetDrained()
		})
		if len(others) > 0 && ctx.Err() == nil && g.Transfer(ctx, others...) == nil {
			g.log.Info("leadership transferred to a voter that can serve at the present feature level")
		}
	}
	return ctx.Err()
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
