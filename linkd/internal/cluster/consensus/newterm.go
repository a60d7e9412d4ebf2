package consensus

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/clock"
)

// A failover takes several commits in a row, before heartbeats have shown which followers are distant.
// Without a pipeline, each of them would take two round trips.

// EstimateRoundTrips sets the source of a member's round trip until heartbeats have measured it. The
// function returns 0 if it has no estimate.
func (n *Node) EstimateRoundTrips(estimate func(address string) time.Duration) {
	n.estimate.Store(&estimate)
}

// opensTerm reports whether an append has the entry with which Raft begins the leader's term.
func opensTerm(q *raft.AppendEntriesRequest) bool {
	return slices.ContainsFunc(q.Entries, func(l *raft.Log) bool { return l.Type == raft.LogNoop && l.Term == q.Term })
}

// prepareOpening precedes such an append. Raft starts a pipeline only after the response, so the append
// to a distant follower waits briefly for the barrier that a new leader adds at once.
func (n *Node) prepareOpening(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest) {
	if estimate := n.estimate.Load(); estimate != nil {
		n.paces.presume(id, (*estimate)(string(to)))
	}
	pace := n.paces.of(id)
	if !pace.distant || q.Entries[len(q.Entries)-1].Type != raft.LogNoop {
		return
	}
	end := time.Now().Add(pace.roundTrip / 4)
	for n.leads(q.Term) && n.Raft().LastIndex() == lastOf(q) && time.Now().Before(end) {
		clock.Sleep(n.ctx, poll)
	}
	n.refill(q)
}
