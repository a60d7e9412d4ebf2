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
		b := &fsmpb.Bootstrap{ClusterId: rand.Text(), Settings: g.o.Settings, Seeding: true, Level: g.o.Level}
		if b.Level >= fsm.LevelCallIDRanges {
			b.WallMs = g.o.Clock.Now().UnixMilli()
		}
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

// Register tells the group about this node. It returns once this member has applied what
// was committed before it came.
func (g *Group) Register(ctx context.Context, self *fsmpb.Node) error {
	_, err := g.proposer.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: self}}})
	if err != nil {
		return fmt.Errorf("register node %s with the cluster: %w", g.o.ID, err)
	}
	_, err = g.replica.WaitFor(ctx, func(s *fsm.State) bool {
		known, ok := s.Node(g.o.ID)
		return ok && known.BootId == self.BootId
	})
	if err == nil {
		g.role.set(func(s *roleState) { s.current = true })
	}
	return err
}
