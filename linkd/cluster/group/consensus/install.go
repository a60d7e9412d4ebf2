package consensus

import (
	"bytes"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// download reads a snapshot into memory before Raft sees it. Raft would read it in its main
// loop and without a deadline, so a leader that vanished during the transfer would leave
// this node unable to vote for the next one.
func (n *Node) download(rpc raft.RPC) {
	data, err := io.ReadAll(rpc.Reader)
	if err != nil {
		rpc.Respond(&raft.InstallSnapshotResponse{}, fmt.Errorf("receive a Raft snapshot: %w", err))
		return
	}
	rpc.Reader = bytes.NewReader(data)
	select {
	case n.installs <- rpc:
	case <-n.ctx.Done():
	}
}

// install has Raft install a snapshot. No other request reaches Raft meanwhile, except
// heartbeats.
func (n *Node) install(rpc raft.RPC) (any, error) {
	q, r := rpc.Command.(*raft.InstallSnapshotRequest), n.Raft()
	// The heartbeat settles the term, and waits for appends in progress.
	current, err := n.appendAs(q)
	if err != nil || !current {
		return &raft.InstallSnapshotResponse{Term: r.CurrentTerm()}, err
	}
	// Raft would discard the whole log for a delayed or repeated snapshot, including later
	// entries that this node has acknowledged (Raft paper, figure 13, rule 6).
	var at raft.Log
	if r.AppliedIndex() >= q.LastLogIndex || n.logs.GetLog(q.LastLogIndex, &at) == nil && at.Term == q.LastLogTerm {
		return &raft.InstallSnapshotResponse{Term: q.Term, Success: true}, nil
	}
	staleTail := r.LastIndex() >= q.LastLogIndex
	n.completing <- struct{}{}
	defer func() { n.installed.Add(1); <-n.completing }()
	response, err := n.call(rpc)
	if a, ok := response.(*raft.InstallSnapshotResponse); !ok || !a.Success {
		return response, err
	}
	n.history.base = entryID{q.LastLogIndex, q.LastLogTerm}
	n.members.reset(Membership{raft.DecodeConfiguration(q.Configuration), q.ConfigurationIndex})
	if staleTail {
		err = n.forgetTail(q)
	}
	return response, err
}

// forgetTail corrects Raft's cached last log entry after it installed a snapshot over a
// longer, conflicting log. Raft keeps the stale index and term, rejects every later append,
// and is sent the snapshot again for ever (hashicorp/raft#697).
//
// Only an append updates the cache. So a placeholder goes into the empty log at the
// snapshot's index, and Raft is made to replace it with a no-op of the snapshot's term.
// That entry is never applied or replicated, because the snapshot covers it. After a crash
// in between, the store discards the placeholder as it does any log that conflicts with
// the snapshot.
func (n *Node) forgetTail(q *raft.InstallSnapshotRequest) error {
	if err := n.logs.StoreLog(&raft.Log{Index: q.LastLogIndex, Type: raft.LogNoop}); err != nil {
		return fmt.Errorf("reset the log after a Raft snapshot: %w", err)
	}
	// A heartbeat of a later term may have passed in between.
	for as := *q; ; {
		done, err := n.appendAs(&as, &raft.Log{Index: q.LastLogIndex, Term: q.LastLogTerm, Type: raft.LogNoop})
		if done || err != nil {
			return err
		}
		if as.Term == n.Raft().CurrentTerm() {
			return fmt.Errorf("reset the log after a Raft snapshot: entry %d was rejected", q.LastLogIndex)
		}
		as.Term = n.Raft().CurrentTerm()
	}
}

// appendAs sends Raft an AppendEntries request in the name of a snapshot's sender.
func (n *Node) appendAs(q *raft.InstallSnapshotRequest, entries ...*raft.Log) (accepted bool, err error) {
	response, err := n.call(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: q.RPCHeader, Term: q.Term, Entries: entries}})
	a, ok := response.(*raft.AppendEntriesResponse)
	return ok && a.Success, err
}
