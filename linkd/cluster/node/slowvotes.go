package node

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"
)

// methodSlowVote announces that the caller is still writing a vote.
const methodSlowVote = "slow-vote"

// exchangeSlowVotes carries the announcements of package consensus between the voters. Raft must be running.
func (n *Node) exchangeSlowVotes() {
	n.Consensus().AnnounceSlowVotes(n.announceSlowVote)
	n.port.Handle(methodSlowVote, func(context.Context, string, []byte) ([]byte, error) {
		n.Consensus().PostponeElection()
		return nil, nil
	})
}

// announceSlowVote ignores failures: a voter that misses the announcement keeps its usual timeouts.
func (n *Node) announceSlowVote(ctx context.Context) {
	var calls sync.WaitGroup
	for _, m := range n.Configuration().Servers {
		if m.Suffrage == raft.Voter && string(m.ID) != n.o.ID {
			calls.Go(func() { _, _ = n.port.Call(ctx, string(m.Address), methodSlowVote, nil) })
		}
	}
	calls.Wait()
}
