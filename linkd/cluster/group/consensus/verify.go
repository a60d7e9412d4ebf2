package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's VerifyLeader counts the heartbeat responses of non-voters against the voters' quorum, and
// those to heartbeats that were sent before it was called. Verify uses it only to trigger heartbeats,
// and counts the responses itself.

// confirmations tracks which members have accepted this node as their leader, and since when.
type confirmations struct {
	mu      sync.Mutex
	round   uint64                   // rises with each Verify
	rounds  map[raft.ServerID]uint64 // in which each member's last accepted heartbeat or append was sent
	changed chan struct{}            // nil: no Verify is waiting
}

// advance adds to the round, and returns it.
func (c *confirmations) advance(by uint64) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.round += by
	return c.round
}

func (c *confirmations) accepted(id raft.ServerID, round uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rounds == nil {
		c.rounds = make(map[raft.ServerID]uint64)
	}
	c.rounds[id] = max(c.rounds[id], round)
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// await returns nil if a majority of the voters has confirmed a round, or else a channel that is
// closed at the next confirmation.
func (c *confirmations) await(round uint64, self raft.ServerID, members []raft.Server) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	voters, confirmed := 0, 0
	for _, m := range members {
		if m.Suffrage != raft.Voter {
			continue
		}
		if voters++; m.ID == self || c.rounds[m.ID] >= round {
			confirmed++
		}
	}
	if 2*confirmed > voters {
		return nil
	}
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed
}

// Verify returns nil once a majority of the voters has accepted a heartbeat or an append that this
// leader sent after the call. It waits for one lease at most.
func (n *Node) Verify() error {
	term, round := n.Raft().CurrentTerm(), n.confirmed.advance(1)
	if err := n.Raft().VerifyLeader().Error(); err != nil {
		return err
	}
	lease := time.NewTimer(n.config.LeaderLeaseTimeout)
	defer lease.Stop()
	for {
		changed := n.confirmed.await(round, n.config.LocalID, n.Membership().Servers)
		switch {
		case !n.leads(term):
			return raft.ErrLeadershipLost
		case changed == nil:
			return nil
		}
		select {
		case <-changed:
		case <-lease.C:
			return raft.ErrLeadershipLost
		case <-n.ctx.Done():
		}
	}
}

// BeginRound starts a round of confirmations by the regular heartbeats and appends. Unlike Verify, it does not need
// Raft's main goroutine, which waits while the disk is stalled.
func (n *Node) BeginRound() uint64 { return n.confirmed.advance(1) }

// IsConfirmed reports whether a majority of the voters has accepted a heartbeat or an append that was sent after
// BeginRound. The two use different connections, either of which can block alone.
func (n *Node) IsConfirmed(round uint64) bool {
	return n.confirmed.await(round, n.config.LocalID, n.Membership().Servers) == nil
}
