package group

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/group/consensus"
)

// Transfer hands leadership to one of the named voters that is reachable and up to date.
// Without names it considers all voters, and drained ones last. Every planned change of
// leader goes through here. Events keep flowing if there is no successor.
func (g *Group) Transfer(ctx context.Context, ids ...string) error {
	node := g.late.node.Load()
	if node == nil {
		return raft.ErrNotLeader
	}
	var preferred, drained []raft.Server
	for _, s := range g.Configuration().Servers {
		id := string(s.ID)
		known, _ := g.replica.View().Node(id)
		switch {
		case s.Suffrage != raft.Voter || id == g.o.ID || len(ids) > 0 && !slices.Contains(ids, id):
		case known.GetDrained():
			drained = append(drained, s)
		default:
			preferred = append(preferred, s)
		}
	}
	err := node.Transfer(ctx, preferred)
	if errors.Is(err, consensus.ErrNoSuccessor) && len(drained) > 0 {
		err = node.Transfer(ctx, drained)
	}
	if errors.Is(err, consensus.ErrNoSuccessor) && len(ids) == 1 {
		return fmt.Errorf("node %s is not a reachable, up-to-date voter", ids[0])
	}
	return err
}

// Leave hands leadership over, if this member has it, so that nothing is lost
// when it stops. It tries three times.
func (g *Group) Leave(ctx context.Context) error { return g.LeaveTo(ctx, nil) }

// LeaveTo is Leave, but first tries each of the named voters.
func (g *Group) LeaveTo(ctx context.Context, preferred []string) error {
	var err error
	otherVoter := func(s raft.Server) bool { return s.Suffrage == raft.Voter && string(s.ID) != g.o.ID }
	for i := range len(preferred) + 3 {
		if g.raft.State() != raft.Leader || !slices.ContainsFunc(g.Configuration().Servers, otherVoter) {
			return nil
		}
		if i < len(preferred) {
			err = g.Transfer(ctx, preferred[i])
		} else {
			err = g.Transfer(ctx)
		}
		if err == nil {
			return g.role.wait(ctx, func(s roleState) bool { return !s.leading && s.leader != "" && s.leader != g.o.ID })
		}
		g.log.Warn("leadership transfer failed: retrying", "error", err)
	}
	return fmt.Errorf("transfer leadership: %w", err)
}
