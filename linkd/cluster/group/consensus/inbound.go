package consensus

import (
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
)

// receive passes requests from the transport to Raft's main loop until Shutdown.
func (n *Node) receive() {
	wire := n.wire.Consumer()
	for {
		select {
		case rpc := <-wire:
			n.admit(rpc)
		case rpc := <-n.beats:
			n.deliver(rpc)
		case rpc := <-n.installs:
			rpc.Respond(n.install(rpc))
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) admit(rpc raft.RPC) {
	if err := n.verify(rpc.Command); err != nil {
		rpc.Respond(&raft.AppendEntriesResponse{}, err)
		return
	}
	switch q := rpc.Command.(type) {
	case *raft.InstallSnapshotRequest:
		n.running.Go(func() { n.download(rpc) })
		return
	case *raft.RequestPreVoteRequest:
		rpc.Respond(n.preVote(rpc, q.Term))
		return
	case *raft.AppendEntriesRequest:
		rpc.Command = narrow(*q, n.Raft().AppliedIndex())
	}
	n.deliver(rpc)
}

// verify fails for a request that Raft must not see. The checksums come first, so that a corrupt entry
// is not taken for another history.
func (n *Node) verify(request any) error {
	if q, ok := request.(*raft.AppendEntriesRequest); ok {
		for _, l := range q.Entries {
			if err := checksum.Verify(l); err != nil {
				n.config.Logger.Error("rejecting a corrupt entry from the leader", "leader", string(q.ID), "error", err)
				return err
			}
		}
	}
	return n.checkHistory(request)
}

// preVote refuses a pre-vote for a term in which this node has just voted. Raft would grant it, and the
// requester would split that term's vote. The refusal expires, because it does not show the requester
// the new term.
func (n *Node) preVote(rpc raft.RPC, term uint64) (any, error) {
	response, err := n.call(rpc)
	voted := n.elections.votedAt.Load()
	justVoted := voted != nil && time.Since(*voted) < n.config.ElectionTimeout
	if a, ok := response.(*raft.RequestPreVoteResponse); ok && justVoted && term == n.Raft().CurrentTerm() {
		a.Granted = false
	}
	return response, err
}

// narrow rewrites an append so that Raft handles it as figure 2 of the Raft paper requires.
func narrow(q raft.AppendEntriesRequest, applied uint64) *raft.AppendEntriesRequest {
	// Raft commits up to the follower's last entry, which may be a deposed leader's. Only
	// the entries that this request matches are known to be right.
	q.LeaderCommitIndex = min(q.LeaderCommitIndex, q.PrevLogEntry+uint64(len(q.Entries)))
	// checkHistory has compared the applied entries. Raft would look for them in the log,
	// and reject the request for ever if a snapshot has replaced them.
	if q.PrevLogEntry <= applied {
		q.Entries = q.Entries[min(applied-q.PrevLogEntry, uint64(len(q.Entries))):]
		q.PrevLogEntry, q.PrevLogTerm = 0, 0
	}
	return &q
}

// deliver hands a request to Raft's main loop. It returns false after Shutdown.
func (n *Node) deliver(rpc raft.RPC) bool {
	select {
	case n.rpcs <- rpc:
		return true
	case <-n.ctx.Done():
		return false
	}
}

// call is deliver for a request whose response is needed here.
func (n *Node) call(rpc raft.RPC) (any, error) {
	response := make(chan raft.RPCResponse, 1)
	rpc.RespChan = response
	n.deliver(rpc)
	select {
	case r := <-response:
		return r.Response, r.Error
	case <-n.ctx.Done():
		return nil, raft.ErrRaftShutdown
	}
}
