package consensus

import (
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A failover takes several commits in a row, before heartbeats have shown which followers are distant.
// Without a pipeline, each of them would take two round trips.

// EstimateRoundTrips sets the source of a member's round trip until heartbeats have measured it. The
// function returns 0 if it has no estimate.
func (n *Node) EstimateRoundTrips(estimate func(address string) time.Duration) {
	n.estimate.Store(&estimate)
}

// openingOf returns the index of the entry with which Raft begins the leader's term, if an append has that
// entry or was built just before it. Otherwise it returns 0.
func openingOf(q *raft.AppendEntriesRequest) uint64 {
	if len(q.Entries) == 0 && q.PrevLogTerm < q.Term {
		return q.PrevLogEntry + 1
	}
	for _, l := range q.Entries {
		if l.Type == raft.LogNoop && l.Term == q.Term {
			return l.Index
		}
	}
	return 0
}

// prepareOpening completes the first append of a term. Raft starts a pipeline only after the response, so
// the append to a distant follower waits briefly for the barrier that a new leader adds at once.
func (n *Node) prepareOpening(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest) {
	opening := openingOf(q)
	if opening == 0 {
		return
	}
	if estimate := n.estimate.Load(); estimate != nil {
		n.paces.presume(id, (*estimate)(string(to)))
	}
	pace := n.paces.of(id)
	if !pace.distant || lastOf(q) > opening {
		return
	}
	end := time.Now().Add(pace.roundTrip / 4)
	for n.leads(q.Term) && n.Raft().LastIndex() <= opening && time.Now().Before(end) {
		clock.Sleep(n.ctx, poll)
	}
	n.refill(q)
}
