package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Voters that all return to disk images forget committed entries, and commit others at the same
// indexes. A node that kept its disk then has another history than its leader. Two of Raft's
// invariants show that, and neither can fail in an ordinary cluster:
//
//   - A leader of this node's term, or of a later one, has every entry that this node has applied.
//   - Two entries with the same index and term are equal.
//
// The length of the leader's log shows nothing, because a request can be old.

// ErrDiverged is the response of a node with another history to every request.
var ErrDiverged = errors.New("the node's Raft log has another history than the leader's")

// entryID identifies an entry within one history.
type entryID struct{ index, term uint64 }

// history is the state of the comparison. Only Node.receive uses base and matched.
type history struct {
	// base is the last entry of the Raft snapshot that Raft has restored or installed. The log may lack it.
	base entryID
	// matched is the applied entry that was last found in the log. An idle leader names it in each append.
	matched entryID
	// unverified is set when a leader names an applied entry that compaction has deleted.
	unverified atomic.Bool
	// divergence is nil until another history is found, and then never changes.
	divergence atomic.Pointer[error]
}

func (h *history) load(snaps raft.SnapshotStore) error {
	saved, err := snaps.List()
	if err != nil {
		return fmt.Errorf("list the Raft snapshots: %w", err)
	}
	if len(saved) > 0 {
		h.base = entryID{saved[0].Index, saved[0].Term}
	}
	return nil
}

// Divergence returns the evidence that this node has another history than its leader, or nil.
func (n *Node) Divergence() error {
	if err := n.history.divergence.Load(); err != nil {
		return *err
	}
	return nil
}

// Diverge records such evidence. The node then rejects all requests, and so loses its leader.
func (n *Node) Diverge(evidence error) { n.history.divergence.CompareAndSwap(nil, &evidence) }

// TakeUnverified reports whether, since the last call, a leader has named an applied entry that this
// node could not compare. That is usual just after a Raft snapshot, and is no evidence.
func (n *Node) TakeUnverified() bool { return n.history.unverified.Swap(false) }

// checkHistory compares a leader's request with this node's log. It returns ErrDiverged if this
// request or an earlier one has contradicted the log.
func (n *Node) checkHistory(request any) error {
	if n.Divergence() != nil {
		return ErrDiverged
	}
	evidence := n.contradiction(request)
	if evidence == nil {
		return nil
	}
	n.Diverge(evidence)
	return ErrDiverged
}

func (n *Node) contradiction(request any) error {
	// The term is read last, so that no applied entry was committed in a later one.
	applied := n.Raft().AppliedIndex()
	term := n.Raft().CurrentTerm()
	switch q := request.(type) {
	case *raft.InstallSnapshotRequest:
		if q.Term >= term {
			return n.compareTerm(entryID{q.LastLogIndex, q.LastLogTerm}, applied)
		}
	case *raft.AppendEntriesRequest:
		if q.Term >= term {
			return n.compareAppend(q, applied)
		}
	}
	return nil
}

func (n *Node) compareAppend(q *raft.AppendEntriesRequest, applied uint64) error {
	if err := n.compareTerm(entryID{q.PrevLogEntry, q.PrevLogTerm}, applied); err != nil {
		return err
	}
	for _, theirs := range q.Entries {
		if err := n.compareTerm(entryID{theirs.Index, theirs.Term}, applied); err != nil {
			return err
		}
		if err := n.compareCommand(theirs); err != nil {
			return err
		}
	}
	return nil
}

// compareTerm fails if this node has applied an entry of another term at the index of the leader's.
func (n *Node) compareTerm(theirs entryID, applied uint64) error {
	if theirs.index == 0 || theirs.index > applied || theirs == n.history.matched {
		return nil
	}
	ours, known := n.appliedFrom(theirs.index, applied)
	switch {
	case ours == theirs:
		n.history.matched = theirs
	case known && (ours.index == theirs.index || ours.term < theirs.term): // terms never fall along a log
		return fmt.Errorf("the leader's entry %d has term %d, and this node has applied entry %d of term %d", theirs.index, theirs.term, ours.index, ours.term)
	default:
		n.history.unverified.Store(true)
	}
	return nil
}

// appliedFrom returns the first applied entry, at or after an index, whose term is still known.
func (n *Node) appliedFrom(index, applied uint64) (entryID, bool) {
	if base := n.history.base; base.index == index {
		return base, true
	}
	if l := n.stored(index); l != nil {
		return entryID{l.Index, l.Term}, true
	}
	first, err := n.logs.FirstIndex()
	if err == nil && index < first && first <= applied {
		if l := n.stored(first); l != nil {
			return entryID{l.Index, l.Term}, true
		}
	}
	if base := n.history.base; index < base.index && base.index <= applied {
		return base, true
	}
	return entryID{}, false
}

// compareCommand fails if this node has another command with the index and term of the leader's. Restored
// voters can repeat a term. Other types are skipped, because forgetTail stores a no-op in place of an entry.
func (n *Node) compareCommand(theirs *raft.Log) error {
	if theirs.Type != raft.LogCommand || theirs.Index > n.Raft().LastIndex() {
		return nil
	}
	ours := n.stored(theirs.Index)
	if ours == nil || ours.Type != raft.LogCommand || ours.Term != theirs.Term || bytes.Equal(ours.Data, theirs.Data) {
		return nil
	}
	return fmt.Errorf("the leader and this node have different entries with index %d and term %d", theirs.Index, theirs.Term)
}

// stored returns an entry of the log, or nil. The placeholder of forgetTail, which has no term, is none.
func (n *Node) stored(index uint64) *raft.Log {
	l := new(raft.Log)
	if err := n.logs.GetLog(index, l); err != nil || l.Term == 0 {
		return nil
	}
	return l
}
