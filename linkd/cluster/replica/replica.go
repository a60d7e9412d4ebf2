package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Clock is log time: it is told the time of each entry when it arrives.
type Clock interface {
	Observe(timeMS int64)
	NowMS() int64
	StampMS() int64
}

// Replica is this node's state machine. Readers take views and wait for changes;
// they never hold up the log.
type Replica struct {
	machine *fsm.Machine
	clock   Clock
	fatal   func(error) // this node can't go on
	spoil   bool
	delay   atomic.Pointer[func(*fsmpb.Entry)]
	late    lateness
	wall    wallClock

	// view is published after each entry. Readers that took it from the machine would wait for Apply, and
	// Apply for them.
	view       atomic.Pointer[fsm.State]
	saturation saturation
	growth     growth

	mu            sync.Mutex
	failed        error // why nothing more is applied
	watchers      map[*func(*fsmpb.Fact)]bool
	changed       chan struct{} // closed at the next change
	configuration raft.Configuration
	hashes        []Hash // the last ones, the newest at the end
	doubt         error  // why this state must not be written down
}

// New makes an empty replica. fatal is called, once, when an entry shows that
// this node can't follow: it needs a newer build.
func New(clock Clock, fatal func(error)) *Replica {
	r := &Replica{machine: fsm.New(), clock: clock, fatal: fatal, changed: make(chan struct{}), watchers: make(map[*func(*fsmpb.Fact)]bool)}
	r.view.Store(r.machine.View())
	return r
}

var (
	_ raft.BatchingFSM        = (*Replica)(nil)
	_ raft.ConfigurationStore = (*Replica)(nil)
)

// View is an immutable picture of the state.
func (r *Replica) View() *fsm.State { return r.view.Load() }

// NowMS is the log time of this moment.
func (r *Replica) NowMS() int64 { return r.clock.NowMS() }

// StampMS is that for the next entry of this node.
func (r *Replica) StampMS() int64 { return r.clock.StampMS() }

// Changed is closed when the state next changes. Take it before the view that
// it is to outlive.
func (r *Replica) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// WaitFor waits until ok says yes to a view, and returns that view.
func (r *Replica) WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	return WaitFor(ctx, r, ok)
}

// Changing is a copy of the state that goes on.
type Changing interface {
	View() *fsm.State
	Changed() <-chan struct{}
}

// WaitFor waits until ok says yes to a view of r, and returns that view.
func WaitFor(ctx context.Context, r Changing, ok func(*fsm.State) bool) (*fsm.State, error) {
	for {
		changed := r.Changed()
		if v := r.View(); ok(v) {
			return v, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// Wake has all look again who wait for a change.
func (r *Replica) Wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.changed = make(chan struct{})
}

// Apply implements raft.FSM.
func (r *Replica) Apply(l *raft.Log) any { return r.ApplyBatch([]*raft.Log{l})[0] }

// wakeEvery is the number of commands after which readers do not wait for the rest of a batch. The
// backlog of a failover arrives as one.
const wakeEvery = 64

// ApplyBatch implements raft.BatchingFSM. It wakes readers at the end, and between the entries of a long
// batch. The result of each entry is []fsm.Result or an error. After an error nothing more is applied.
func (r *Replica) ApplyBatch(logs []*raft.Log) []any {
	var batch Volume
	r.saturation.begin()
	defer func() {
		r.saturation.end(int(batch.Commands))
		r.growth.add(batch)
	}()
	answers := make([]any, len(logs))
	applied := false
	var wokenAt uint64
	for i, l := range logs {
		batch.addLog(l)
		if batch.Commands-wokenAt >= wakeEvery {
			wokenAt = batch.Commands
			r.Wake()
		}
		if l.Type == raft.LogConfiguration {
			// Raft hands memberships to a BatchingFSM here, not to StoreConfiguration.
			r.StoreConfiguration(l.Index, raft.DecodeConfiguration(l.Data))
		}
		if l.Type != raft.LogCommand {
			continue
		}
		if err := r.failure(); err != nil {
			answers[i] = err
			continue
		}
		e, err := fsm.ReadEntry(l.Index, l.Data)
		if errors.Is(err, fsm.ErrUnreadable) {
			// All nodes have it, and it changes nothing on any. Where only this one's log is
			// damaged its state differs from here on: the entry counts, so that hashes are
			// taken where the others take theirs.
			answers[i] = err
			e, err = new(fsmpb.Entry), nil
		}
		var results []fsm.Result
		if err == nil {
			if r.spoil {
				e.TimeMs++
			}
			if delay := r.delay.Load(); delay != nil {
				(*delay)(e)
			}
			results, err = r.machine.ApplyEntry(l.Index, l.Term, e)
		}
		if err != nil {
			r.fail(err)
			answers[i] = err
			continue
		}
		if applied = true; answers[i] == nil {
			answers[i] = results
		}
		batch.addCommands(e.Commands)
		r.view.Store(r.machine.View())
		r.tellWatchers(e, results)
		r.keepHash(l.Index)
	}
	if applied { // a membership has no time
		r.observeTime()
	}
	r.Wake()
	return answers
}

// DelayApply injects a fault: wait is called before each entry is applied.
func (r *Replica) DelayApply(wait func(*fsmpb.Entry)) { r.delay.Store(&wait) }

// fail stops this copy where the log stopped to make sense: what follows would
// be applied to another state than the other nodes'.
func (r *Replica) fail(err error) {
	r.mu.Lock()
	r.failed = err
	r.mu.Unlock()
	r.fatal(err)
}

func (r *Replica) failure() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failed
}

// WatchFacts calls fn with each fact that takes effect from now on, in the order
// of the log, until stop is called; with nil after a snapshot, for then nobody knows which
// ones did. fn must neither wait nor change the fact.
func (r *Replica) WatchFacts(fn func(*fsmpb.Fact)) (stop func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watchers[&fn] = true
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.watchers, &fn)
	}
}

// tellWatchers hands on the facts that took effect.
func (r *Replica) tellWatchers(e *fsmpb.Entry, results []fsm.Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.late.observe(e.TimeMs)
	for i, c := range e.Commands {
		f := c.GetFact()
		if f == nil || results[i].Err != nil || results[i].Again {
			continue
		}
		for fn := range r.watchers {
			(*fn)(f)
		}
	}
}

// StoreConfiguration implements raft.ConfigurationStore. Without it a cluster
// that is quiet after a membership change can't take a snapshot.
func (r *Replica) StoreConfiguration(_ uint64, c raft.Configuration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.configuration = c
}

// Configuration is the newest committed membership.
func (r *Replica) Configuration() raft.Configuration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.configuration
}

// Snapshot implements raft.FSM: it takes a view, so that the log goes on. A state
// that stopped or is in doubt must not replace what it can be read anew from.
func (r *Replica) Snapshot() (raft.FSMSnapshot, error) {
	if err := cmp.Or(r.failure(), r.Doubt()); err != nil {
		return nil, fmt.Errorf("skipped the Raft snapshot, because the state is suspect: %w", err)
	}
	return snapshot{r.machine.Snapshot(), r, r.growth.total()}, nil
}

// Restore implements raft.FSM.
func (r *Replica) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	var size byteCount
	if err := r.machine.Restore(io.TeeReader(rc, &size)); err != nil {
		return fmt.Errorf("restore the state from a Raft snapshot: %w", err)
	}
	r.view.Store(r.machine.View())
	r.growth.save(r.growth.total(), size)
	r.observeTime()
	r.mu.Lock()
	for fn := range r.watchers {
		(*fn)(nil)
	}
	r.mu.Unlock()
	r.Wake()
	return nil
}

type snapshot struct {
	state   fsm.Snapshot
	replica *Replica
	covers  Volume
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	var size byteCount
	if err := s.state.WriteSnapshot(io.MultiWriter(sink, &size)); err != nil {
		if errors.Is(err, fsm.ErrSpoilt) {
			s.replica.SetDoubt(err)
		}
		_ = sink.Cancel()
		return fmt.Errorf("write Raft snapshot %s: %w", sink.ID(), err)
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.replica.growth.save(s.covers, size)
	return nil
}

func (s snapshot) Release() {}
