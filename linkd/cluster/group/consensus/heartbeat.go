package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// heartbeat replaces Raft's heartbeat fast path, which runs on the connection's goroutine
// and may change the term there. A node that is paused between winning an election and
// taking office then wakes as a second leader in its successor's term, and committed logs
// diverge (hashicorp/raft#695).
//
// Sending every heartbeat through the main loop would be safe, but the response would wait
// for the follower's disk, and one slow write would cost the leader its lease. So a
// heartbeat that changes nothing, from the known leader in the current term, is answered
// here and shown to the main loop later. All others wait for the main loop.
func (n *Node) heartbeat(rpc raft.RPC) {
	if n.Divergence() != nil {
		rpc.Respond(&raft.AppendEntriesResponse{}, ErrDiverged)
		return
	}
	r := n.Raft()
	q, ok := rpc.Command.(*raft.AppendEntriesRequest)
	_, leader := r.LeaderWithID()
	if !ok || leader == "" || string(leader) != string(q.ID) || r.State() != raft.Follower || q.Term != r.CurrentTerm() {
		if !n.deliver(rpc) {
			rpc.Respond(nil, raft.ErrRaftShutdown)
		}
		return
	}
	now := time.Now()
	n.heard.Store(&now)
	select {
	case n.beats <- raft.RPC{Command: q, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // one is waiting already
	}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: n.header(), Term: q.Term, LastLog: r.LastIndex(), Success: true}, nil)
}

// LastContact is raft.Raft.LastContact, including heartbeats that arrived while the main
// loop was busy.
func (n *Node) LastContact() time.Time {
	last := n.Raft().LastContact()
	if heard := n.heard.Load(); heard != nil && heard.After(last) {
		return *heard
	}
	return last
}

func isHeartbeat(q *raft.AppendEntriesRequest) bool {
	return q.PrevLogEntry == 0 && len(q.Entries) == 0 && q.LeaderCommitIndex == 0
}
