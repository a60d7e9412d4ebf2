package fsm

import (
	"errors"
	"fmt"
	"io"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// HashEvery is the number of applied entries between two state hashes.
const HashEvery = state.HashEvery

// Machine is the state machine. One goroutine at a time may call Apply and Restore; any may call
// the other methods.
type Machine machine.Handle

//go:noinline
func machineOf(m *Machine) *machine.Machine { return machine.Of((*machine.Handle)(m)) }

// New returns the machine of a new cluster.
//
//go:noinline
func New() *Machine { return (*Machine)(machine.NewHandle()) }

// Result is the outcome of one command.
type Result struct {
	ID    uint64   // what the command created or found: an epoch, session, attachment, monitor or intent
	Err   *Refusal // nil if the command took effect, now or when it was first proposed
	Again bool     // the fact had already been applied
	// Replaced is the epoch that a claim has ended; 0 if another node has applied the command.
	Replaced uint64
}

// Refusal explains why a command changed nothing. Category and Value are those of a CSTAErrorCode
// (ECMA-323); Text is for operators.
type Refusal struct{ Category, Value, Text string }

func (r *Refusal) Error() string { return (*state.Refusal)(r).Error() }

// Gap reports that the command skipped an ordinal. Result.ID is the last one accepted.
func (r *Refusal) Gap() bool { return r.Category == FactGap || r.Value == "invalidMsgID" }

// Held reports that other connections hold the sessions of a client's identity and are being probed.
// Result.ID is the log index of the probe.
func (r *Refusal) Held() bool { return r.Value == state.SessionHeld }

// FactGap is the category of a fact that has skipped an ordinal. Result.ID is the last one applied: propose
// again from the next.
const FactGap = state.OrdinalSkipped

// Apply applies the data of the log entry at index and returns one Result per command. After an
// error the node must exit: the entry is unreadable or needs a newer release.
func (m *Machine) Apply(index, term uint64, data []byte) ([]Result, error) {
	e, err := ReadEntry(index, data)
	if err != nil {
		return nil, err
	}
	return m.ApplyEntry(index, term, e)
}

// ApplyEntry is Apply for a decoded entry. The machine takes it over: it keeps some parts and changes
// a Restore, so the caller must not change the entry or apply it again.
func (m *Machine) ApplyEntry(index, term uint64, e *fsmpb.Entry) ([]Result, error) {
	results := make([]Result, 0, len(e.Commands))
	err := machineOf(m).Apply(index, term, e, func(r state.Result) {
		results = append(results, Result{ID: r.ID, Err: (*Refusal)(r.Err), Again: r.Again, Replaced: r.Replaced})
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}

// View returns the state after the last applied entry, in constant time.
func (m *Machine) View() *State { return (*State)(machineOf(m).View()) }

// Hash returns the newest state hash and the index of the entry after which it was taken.
func (m *Machine) Hash() (hash, index uint64) { return machineOf(m).Hash() }

// TimeMS is the log time of the last applied entry, in ms since the Unix epoch.
func (m *Machine) TimeMS() int64 { return machineOf(m).TimeMS() }

// ErrSpoilt means that an object differs from what its last entry wrote: memory is faulty, or a
// reader has changed a shared object.
var ErrSpoilt = errors.New("this node's state changed without a Raft log entry")

// Snapshot is a State with a checksum of its objects as entries wrote them.
type Snapshot struct {
	*State
	sum uint64
}

// Snapshot returns the state for a Raft snapshot.
func (m *Machine) Snapshot() Snapshot {
	view, sum := machineOf(m).Snapshot()
	return Snapshot{(*State)(view), sum}
}

// WriteSnapshot is State.WriteSnapshot, but finally fails with ErrSpoilt if the checksum differs.
func (s Snapshot) WriteSnapshot(w io.Writer) error {
	sum, err := dataOf(s.State).WriteSnapshot(w)
	if err == nil && sum != s.sum {
		err = fmt.Errorf("write snapshot of entry %d: %w", s.Index(), ErrSpoilt)
	}
	return err
}

// Restore replaces the state by that of a Raft snapshot. After an error the state is unchanged.
func (m *Machine) Restore(r io.Reader) error { return machineOf(m).Restore(r) }
