package group

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// found gives an empty cluster its identity, its settings and its seed. A seed that a
// leader began and didn't end is gone on with by the next one: what is there stays.
func (g *Group) found(ctx context.Context) error {
	bootstrap := func(b *fsmpb.Bootstrap) error {
		if _, err := g.proposer.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: b}}); err != nil {
			return fmt.Errorf("initialise the cluster: %w", err)
		}
		return nil
	}
	if g.replica.View().ClusterID() == "" {
		b := &fsmpb.Bootstrap{ClusterId: rand.Text(), Settings: g.o.Settings, Seeding: true, Level: g.o.Level, WallMs: g.o.Clock.Now().UnixMilli()}
		if err := bootstrap(b); err != nil {
			return err
		}
	}
	if !g.replica.View().Seeding() {
		return nil
	}
	for _, c := range g.o.Seed {
		if fsm.Needs(c) > g.replica.View().Level() {
			g.log.Error("part of the initial configuration needs a higher feature level: finish the upgrade, then run linkctl apply", "level", fsm.Needs(c))
			continue
		}
		_, err := g.proposer.Propose(ctx, c)
		if ctx.Err() != nil {
			return fmt.Errorf("load the initial configuration into the cluster: %w", err)
		}
		if err != nil {
			g.log.Error("part of the initial configuration was rejected", "error", err)
		}
	}
	return bootstrap(&fsmpb.Bootstrap{})
}

// Register commits this node's record. It returns once the node has applied all earlier entries, and the
// cluster is at fsm.OldestLevel. The node may then serve.
func (g *Group) Register(ctx context.Context, self *fsmpb.Node) error {
	_, err := g.proposer.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: self}}})
	if err != nil {
		return fmt.Errorf("register node %s with the cluster: %w", g.o.ID, err)
	}
	v, err := g.replica.WaitFor(ctx, func(s *fsm.State) bool {
		known, ok := s.Node(g.o.ID)
		return ok && known.BootId == self.BootId
	})
	if err != nil {
		return err
	}
	if outdated := Outdated(v); len(outdated) > 0 {
		g.log.Warn("feature level too low: this node serves once the outdated members are upgraded or removed",
			"level", v.Level(), "needed", fsm.OldestLevel, "outdated", outdated)
	}
	if err := AwaitOldestLevel(ctx, g.replica); err != nil {
		return err
	}
	g.role.set(func(s *roleState) { s.current = true })
	return nil
}
