package consensus

import "github.com/hashicorp/raft"

// refill extends an append to the end of the leader's log, within maxAppendBytes, and gives it the
// present commit index. Raft puts at most MaxAppendEntries into one, so a follower that syncs once a
// second would fall behind for good. Raft reads a request's entries only after the transport has
// returned, so it continues after the added ones.
func (n *Node) refill(q *raft.AppendEntriesRequest) {
	if !n.leads(q.Term) {
		return
	}
	commit := n.Raft().CommitIndex()
	last := n.Raft().LastIndex()
	entries := q.Entries
	size := 0
	for _, l := range entries {
		size += len(l.Data)
	}
	for index := lastOf(q) + 1; index <= last && size < maxAppendBytes; index++ {
		l := new(raft.Log)
		if n.logs.GetLog(index, l) != nil { // Raft finds out why
			break
		}
		size += len(l.Data)
		if size > maxAppendBytes && len(entries) > 0 {
			break
		}
		entries = append(entries, l)
	}
	// The term is checked again, because a later leader may have replaced the entries meanwhile.
	if n.leads(q.Term) {
		q.Entries = entries
		q.LeaderCommitIndex = commit
	}
}

// isFull reports whether Raft may have left entries out of an append.
func (n *Node) isFull(q *raft.AppendEntriesRequest) bool {
	return len(q.Entries) >= n.config.MaxAppendEntries
}

// lastOf returns the index up to which a follower's log matches the leader's once it accepts an append.
func lastOf(q *raft.AppendEntriesRequest) uint64 { return q.PrevLogEntry + uint64(len(q.Entries)) }
