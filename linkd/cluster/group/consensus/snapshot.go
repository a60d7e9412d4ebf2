package consensus

import (
	"errors"

	"github.com/hashicorp/raft"
)

// Raft writes its own snapshots concurrently with installing the leader's, and keeps the index of
// whichever completes last. If that is its own, its last index falls back, and it votes for a
// candidate that lacks entries which it has acknowledged (hashicorp/raft#248). So snapshots
// complete one at a time, and an own snapshot is discarded if an installation has ended since it
// was taken.

var errSuperseded = errors.New("superseded by the leader's Raft snapshot")

// orderSnapshots returns the state machine that the library sees.
func (n *Node) orderSnapshots(fsm raft.FSM) raft.FSM {
	if batching, ok := fsm.(raft.BatchingFSM); ok {
		return batchingFSM{orderedFSM{fsm, n}, batching}
	}
	return orderedFSM{fsm, n}
}

type orderedFSM struct {
	raft.FSM
	n *Node
}

func (f orderedFSM) Snapshot() (raft.FSMSnapshot, error) {
	s, err := f.FSM.Snapshot()
	if err != nil {
		return nil, err
	}
	return &ownSnapshot{FSMSnapshot: s, n: f.n, installed: f.n.installed.Load()}, nil
}

type batchingFSM struct {
	orderedFSM
	batching raft.BatchingFSM
}

// ApplyBatch sends the commit notices first, so that followers apply the entries while the leader does.
func (f batchingFSM) ApplyBatch(logs []*raft.Log) []any {
	f.n.Committed()
	return f.batching.ApplyBatch(logs)
}

// ownSnapshot holds Node.completing from the end of Persist until Release. In between, Raft
// closes the sink, records the index and compacts the log.
type ownSnapshot struct {
	raft.FSMSnapshot
	n          *Node
	installed  uint64 // Node.installed when it was taken
	completing bool
}

func (s *ownSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.FSMSnapshot.Persist(ownSink{s.n.paced(sink), s}); err != nil {
		return err
	}
	s.n.completing <- struct{}{}
	s.completing = true
	if s.isSuperseded() {
		return errSuperseded
	}
	return nil
}

func (s *ownSnapshot) isSuperseded() bool { return s.n.installed.Load() != s.installed }

func (s *ownSnapshot) Release() {
	if s.completing {
		<-s.n.completing
	}
	s.FSMSnapshot.Release()
}

// ownSink is the sink that the state machine sees.
type ownSink struct {
	raft.SnapshotSink
	snapshot *ownSnapshot
}

// Write ends a superseded snapshot at once, because that keeps a whole former state in memory.
func (s ownSink) Write(p []byte) (int, error) {
	if s.snapshot.isSuperseded() {
		return 0, errSuperseded
	}
	return s.SnapshotSink.Write(p)
}

// Close leaves it to Raft to close or cancel the sink.
func (ownSink) Close() error { return nil }
