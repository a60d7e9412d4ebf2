package group

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"golang.org/x/time/rate"
)

// Raft reports a commit to a follower only with the next entry, or after 50 to 100 ms. The follower's
// clients would wait that long, so the leader sends it a notice of each commit. Other near followers get
// none, which saves a message per entry.

// recountEvery is the least time between two passes over the sessions.
const recountEvery = 250 * time.Millisecond

// announceCommits sends the notices until ctx ends.
func (g *Group) announceCommits(ctx context.Context) {
	recount := rate.Sometimes{Interval: recountEvery}
	for {
		changed := g.replica.Changed()
		g.late.node.Load().Committed()
		recount.Do(func() { g.attached.Store(new(attachedNodes(g.replica.View()))) })
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func attachedNodes(v *fsm.State) map[string]bool {
	nodes := make(map[string]bool)
	for s := range v.Sessions() {
		if s.Attachment != 0 {
			nodes[s.Node] = true
		}
	}
	return nodes
}

// servesClients reports whether a member needs notices. Event streams are not replicated, so any node
// with an application listener counts.
func (g *Group) servesClients(member raft.ServerID) bool {
	id, v := string(member), g.replica.View()
	if v.IsEdge(id) || len(v.Subscriptions(id).GetItems()) > 0 {
		return true
	}
	attached := g.attached.Load()
	return attached != nil && (*attached)[id]
}
