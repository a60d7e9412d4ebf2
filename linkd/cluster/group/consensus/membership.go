package consensus

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Membership is a Raft configuration and the index of its log entry.
type Membership struct {
	raft.Configuration
	Index uint64
}

// Membership returns the latest configuration, committed or not. A change that names its index
// fails if another one came in between. Raft's GetConfiguration always reports index 0, which
// turns that check off.
func (n *Node) Membership() Membership {
	n.members.mu.Lock()
	defer n.members.mu.Unlock()
	return n.members.latest
}

// StoredMembers returns the latest configuration in a store on which no Raft runs.
func StoredMembers(logs raft.LogStore, snaps raft.SnapshotStore) ([]raft.Server, error) {
	var m memberships
	err := m.load(logs, snaps)
	return m.latest.Servers, err
}

// memberships follows the configurations in the log as Raft does. Only the latest can be
// uncommitted, so a truncation goes back by one at most.
type memberships struct {
	mu               sync.Mutex
	previous, latest Membership
}

// load reads the configurations of the newest snapshot and of the entries after it.
func (m *memberships) load(logs raft.LogStore, snaps raft.SnapshotStore) error {
	saved, err := snaps.List()
	if err != nil {
		return fmt.Errorf("list the Raft snapshots: %w", err)
	}
	next := uint64(1)
	if len(saved) > 0 {
		m.reset(Membership{saved[0].Configuration, saved[0].ConfigurationIndex})
		next = saved[0].Index + 1
	}
	last, err := logs.LastIndex()
	for ; err == nil && next <= last; next++ {
		var l raft.Log
		if err = logs.GetLog(next, &l); err == nil {
			m.appended(&l)
		}
	}
	if err != nil {
		return fmt.Errorf("read the membership from the log: %w", err)
	}
	return nil
}

func (m *memberships) reset(to Membership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.previous, m.latest = to, to
}

func (m *memberships) appended(l *raft.Log) {
	if l.Type != raft.LogConfiguration {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.previous, m.latest = m.latest, Membership{raft.DecodeConfiguration(l.Data), l.Index}
}

func (m *memberships) truncated(from uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.latest.Index >= from {
		m.latest = m.previous
	}
}

// membershipLog is a raft.LogStore that keeps Node.members up to date, and times the syncs.
type membershipLog struct {
	compaction
}

func (m membershipLog) StoreLog(l *raft.Log) error { return m.StoreLogs([]*raft.Log{l}) }

func (m membershipLog) StoreLogs(logs []*raft.Log) error {
	began := time.Now()
	if err := m.compaction.StoreLogs(logs); err != nil {
		return err
	}
	m.n.noteSync(time.Since(began))
	for _, l := range logs {
		m.n.members.appended(l)
	}
	return nil
}

func (m membershipLog) DeleteRange(from, to uint64) error {
	if err := m.compaction.DeleteRange(from, to); err != nil {
		return err
	}
	if r := m.n.Raft(); r != nil && from > r.AppliedIndex() { // a compaction deletes applied entries only
		m.n.members.truncated(from)
	}
	return nil
}
