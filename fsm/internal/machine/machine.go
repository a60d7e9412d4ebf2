package machine

import (
	"fmt"
	"io"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Handle hides a Machine's type, as state.View hides the tables. fsm.Machine is defined as a Handle.
type Handle struct{ machine any }

// NewHandle returns the handle of a new cluster's machine.
func NewHandle() *Handle { return &Handle{New()} }

// Of returns the machine behind a handle.
func Of(h *Handle) *Machine { return h.machine.(*Machine) }

// Machine serialises access to a store.
type Machine struct {
	mu     sync.Mutex
	layers *Layers
	view   *state.View // of the present state; nil after a change
}

// New returns the machine of a new cluster.
func New() *Machine { return &Machine{layers: NewLayers(state.NewStore())} }

// Apply applies a log entry and reports each command's result.
func (m *Machine) Apply(index, term uint64, e *fsmpb.Entry, report func(state.Result)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.Layers()
	t.Begin(index, term, e.TimeMs)
	t.Txn.FollowWallClock(e.WallMs)
	for i, c := range e.Commands {
		r, err := t.Apply(c)
		if err != nil {
			return fmt.Errorf("apply command %d of log entry %d: %w", i, index, err)
		}
		report(r)
	}
	t.Store.End()
	return nil
}

// Layers returns the layers for a change, which outdates the cached view. It does not lock.
func (m *Machine) Layers() *Layers {
	m.view = nil
	return m.layers
}

// View returns an immutable view of the state.
func (m *Machine) View() *state.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cachedView()
}

func (m *Machine) cachedView() *state.View {
	if m.view == nil {
		m.view = m.layers.Store.View()
	}
	return m.view
}

// Snapshot returns a view and its state.Store.ObjectSum.
func (m *Machine) Snapshot() (*state.View, uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cachedView(), m.layers.Store.ObjectSum()
}

// Restore replaces the state by that of a Raft snapshot. After an error the state is unchanged.
func (m *Machine) Restore(r io.Reader) error {
	store, err := state.ReadSnapshot(r)
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.layers, m.view = NewLayers(store), nil
	return nil
}

// Hash returns the newest state hash and the index of the entry after which it was taken.
func (m *Machine) Hash() (hash, index uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.layers.Txn.Hash, m.layers.Txn.HashIndex
}

// TimeMS returns the log time of the last applied entry.
func (m *Machine) TimeMS() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.layers.Txn.TimeMS
}

// ClockOffset returns the present offset of log time, and whether the feature level has any.
func (m *Machine) ClockOffset() (*fsmpb.ClockOffset, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.layers.Txn.ClockOffset(), m.layers.Txn.Level >= state.LevelWallTime
}
