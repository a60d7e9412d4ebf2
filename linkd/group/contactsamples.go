package group

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/failover"
)

// sampleContact reports this node's contact with a leader to the failover's timeline. Raft keeps only the
// last contact, which does not show that a node or its leader has just returned from a freeze.
func (g *Group) sampleContact(ctx context.Context) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, failover.ContactInterval) {
		term := g.raft.CurrentTerm()
		_, leader := g.raft.LeaderWithID()
		switch {
		case g.role.Leading() && g.raft.State() == raft.Leader:
			g.o.Failover.Contact(term, time.Now())
		case leader != "" && string(leader) != g.o.ID:
			g.o.Failover.Contact(term, g.LastContact())
		}
	}
}
