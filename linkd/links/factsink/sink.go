package factsink

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// Options describe a sink's connection and node. All must be set, unless they say otherwise.
type Options struct {
	Link string
	// Limit is how many facts may wait for the claim, or for a stalled Raft log.
	Limit    int
	Proof    standbyproof.Continuity
	Examiner Examiner
	// LastSilence is that of the connection's silence.Watch.
	LastSilence func() (began, ended time.Time)

	Log     proposer.Log
	Replica Replica
	// SteadyMS is the argument of driver.Date.
	SteadyMS func() (ms int64, ok bool)
	Tasks    *work.Tasks
	Logger   hclog.Logger
	// Proposed counts a fact that has been proposed.
	Proposed func()
}

// Replica is this node's copy of the state.
type Replica interface {
	View() *fsm.State
	Changed() <-chan struct{}
}

// Examiner is the part of a health.Examiner through which facts pass.
type Examiner interface {
	Observe(*fsmpb.Fact) (taken bool)
	Occupied(*fsmpb.UpstreamMonitor) bool
	BeginEpoch(commit func(*fsmpb.Fact))
	Admit(*fsmpb.Fact) bool
}

// MaxUnapplied is how many facts may be on their way through the Raft log at once.
const MaxUnapplied = 4096

var _ driver.Sink = (*Sink)(nil)

// Sink receives a connection's facts for one epoch. It is safe for concurrent use.
type Sink struct {
	o      Options
	ctx    context.Context
	cancel context.CancelFunc
	began  time.Time
	// opened is closed once the buffered facts have been proposed, and full once no more can be buffered.
	opened, full chan struct{}
	limits       limitRefusals

	lastEvent atomic.Int64 // nanoseconds after began; 0: none
	sending   atomic.Int32 // calls of Fact that may be waiting for the Raft log
	draining  atomic.Bool

	mu sync.Mutex
	// buffered has the facts from before the claim, unless the proof keeps them.
	buffered []*fsmpb.Fact
	// Open or Continue sets epoch and stream, which then never change.
	epoch   uint64
	stream  proposer.Stream
	waiters waiters
}

// New returns a sink that buffers facts until Open. It discards them once ctx ends.
func New(ctx context.Context, o Options) *Sink {
	s := &Sink{o: o, opened: make(chan struct{}), full: make(chan struct{}), began: time.Now()}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// Context ends when the sink is closed.
func (s *Sink) Context() context.Context { return s.ctx }

// Submit implements driver.Sink.
func (s *Sink) Submit(f *fsmpb.Fact) {
	driver.MarkReceived(time.Now(), f)
	if taken := s.o.Examiner.Observe(f); taken {
		return
	}
	if s.buffer(f) {
		return
	}
	s.sending.Add(1)
	defer s.sending.Add(-1)
	select {
	case <-s.opened:
	case <-s.ctx.Done():
		s.noteUnsent()
		return
	}
	if s.passes(f) && s.o.Examiner.Admit(f) {
		s.commit(f)
	}
}

// passes is false for a fact that a draining connection must not commit. It closes the sink if that fact ends
// the epoch.
func (s *Sink) passes(f *fsmpb.Fact) bool {
	if s.endsDraining(f) {
		s.Close()
		return false
	}
	return !s.draining.Load() || !isRouterEnd(f) // the clients keep their registrations for the next link
}

// FactIfOpen is Fact for a fact that is of no use before the claim.
func (s *Sink) FactIfOpen(f *fsmpb.Fact) {
	if work.IsClosed(s.opened) {
		s.Submit(f)
	}
}

// SubmitRaw implements driver.Sink.
func (s *Sink) SubmitRaw(u driver.RawEvent) bool {
	if !s.o.Proof.KeepUnread(u) {
		return false
	}
	s.noteEvent(u.At)
	return true
}

// buffer keeps a fact for the claim, and reports whether it did.
func (s *Sink) buffer(f *fsmpb.Fact) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if evidence.Device(f) != "" {
		s.noteEvent(time.Now())
	}
	if s.stream != nil {
		return false
	}
	kept, full := s.o.Proof.Keep(f)
	if !kept && len(s.buffered) < s.o.Limit {
		s.buffered = append(s.buffered, f)
		return true
	}
	if (full || !kept) && !work.IsClosed(s.full) {
		close(s.full)
	}
	return kept
}

// Full is closed when the claim must not wait any longer, because the buffer is full.
func (s *Sink) Full() <-chan struct{} { return s.full }

// Epoch describes a claim that has just been committed.
type Epoch struct {
	Number uint64
	// Before is the state before the claim.
	Before *fsm.State
	Claim  standbyproof.Claim
	// Inheritance keeps the monitors and call IDs of the connection's own last epoch. It may be nil.
	Inheritance *fsmpb.Fact
	// Status is the switch's status on the connection.
	Status string
}

// Open proposes the start of an epoch and the buffered facts. It returns how many monitored devices are
// left with a gap.
func (s *Sink) Open(e Epoch) (gaps int) {
	s.mu.Lock()
	s.epoch = e.Number
	s.stream = s.o.Log.Stream("events of link "+s.o.Link, MaxUnapplied)
	if stream, ok := s.stream.(interface{ Reserve(int) }); ok {
		stream.Reserve(s.o.Limit) // keep reading the link while a disk is stalled
	}
	opening := s.o.Proof.Open(e.Before, e.Claim)
	buffered := s.buffered
	s.mu.Unlock()

	s.proposeOpening(e, opening)
	s.commitBuffer(buffered, s.commit)
	return opening.Gaps
}

// Continue replaces Open if the claim has failed. The sink goes on with the epoch of a draining one, which
// must receive no more facts, and closes that at its own end. It does not wait, because there may be no quorum.
func (s *Sink) Continue(earlier *Sink) {
	context.AfterFunc(s.ctx, earlier.Close)
	s.Drain()
	s.mu.Lock()
	s.epoch, s.stream = earlier.epoch, earlier.stream
	buffered := s.buffered
	s.mu.Unlock()
	s.o.Tasks.Go(func() {
		select {
		case <-earlier.opened: // it may still be committing its own buffer
		case <-s.ctx.Done():
		}
		s.commitBuffer(buffered, s.commitLate)
	})
}

// commitLate commits a buffered fact in the earlier epoch. It ends that epoch before the end of a monitor, which
// the Examiner has had no chance to delay, and which would remove the anchors of standbys.
func (s *Sink) commitLate(f *fsmpb.Fact) {
	switch {
	case f.GetMonitor().GetEnded() && s.o.Proof.Traits().OwnMonitors:
		s.Close()
	case s.passes(f):
		s.commit(f)
	}
}

// commitBuffer proposes the facts from before the stream was set, and then lets the later ones through.
func (s *Sink) commitBuffer(buffered []*fsmpb.Fact, commit func(*fsmpb.Fact)) {
	for i, f := range buffered {
		commit(f)
		s.numberWaiters(i + 1)
	}
	s.o.Examiner.BeginEpoch(s.commit)

	s.mu.Lock()
	s.buffered = nil
	close(s.opened)
	s.mu.Unlock()
	s.numberWaiters(len(buffered))
}

func (s *Sink) proposeOpening(e Epoch, o standbyproof.Opening) {
	if inheritance := cmp.Or(o.Inheritance, e.Inheritance); inheritance != nil {
		s.propose(inheritance)
	}
	s.propose(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: e.Status}}})
	for _, f := range o.Backlog {
		s.propose(f)
	}
}

// commit proposes a fact, unless it is a copy or a refusal that will be retried.
func (s *Sink) commit(f *fsmpb.Fact) {
	m := f.GetMonitor()
	if retried := s.limits.note(m, s.o.Examiner.Occupied(m)); retried {
		return
	}
	before, f := s.o.Proof.Judge(f)
	if before != nil {
		s.propose(before)
	}
	if f != nil {
		s.propose(f)
	}
}

// propose dates and numbers a fact, and hands it to the stream. Once the context has ended, facts may have been
// dropped, and no later one may follow such a hole.
func (s *Sink) propose(f *fsmpb.Fact) {
	if s.ctx.Err() != nil {
		s.noteUnsent()
		return
	}
	driver.SetReceivedMs(f, s.o.SteadyMS)
	s.noteSilence(f)
	if f.GetOutcome().GetReason() != "" {
		fsm.OmitUnsupported(f, s.o.Replica.View().Level())
	}
	err := s.stream.Send(s.ctx, func(ordinal uint64) *fsmpb.Command {
		f.Link, f.Epoch, f.Ordinal = s.o.Link, s.epoch, ordinal
		return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
	}, nil)
	dead := s.stream.Err() != nil
	if dead || s.ctx.Err() != nil {
		s.noteUnsent()
	}
	if dead {
		return
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		s.o.Logger.Error("cannot propose a switch event to the Raft log", "link", s.o.Link, "error", err)
	}
	s.o.Proposed()
}

// Drain notes that the connection is read only until the next claim.
func (s *Sink) Drain() { s.draining.Store(true) }

// endsDraining reports whether a draining connection doubts that it has received all events. Its epoch then
// ends before that fact, which would remove the anchors of standbys that have missed nothing.
func (s *Sink) endsDraining(f *fsmpb.Fact) bool {
	ofWholeLink := f.GetLost() != nil && f.GetLost().Device == ""
	if !ofWholeLink || !s.draining.Load() {
		return false
	}
	return s.o.Proof.Traits().OwnMonitors
}

func isRouterEnd(f *fsmpb.Fact) bool {
	r := f.GetRouterUp()
	return r != nil && !r.Up && r.Category == ""
}

// LastOrdinal implements driver.Sink.
func (s *Sink) LastOrdinal() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stream == nil {
		return 0
	}
	return s.stream.Last()
}

func (s *Sink) noteEvent(at time.Time) { s.lastEvent.Store(max(int64(at.Sub(s.began)), 1)) }

// LastEvent implements health.Events.
func (s *Sink) LastEvent() time.Time {
	if after := s.lastEvent.Load(); after != 0 {
		return s.began.Add(time.Duration(after))
	}
	return time.Time{}
}

// Quiet returns for how long the sink has received no event.
func (s *Sink) Quiet() time.Duration { return time.Since(s.began) - time.Duration(s.lastEvent.Load()) }

// Backlogged implements health.Events.
func (s *Sink) Backlogged() bool { return s.sending.Load() > 0 }

// Epoch returns the number that Open was given. Like Dead and Err, it must not be called before Open.
func (s *Sink) Epoch() uint64 { return s.epoch }

// Dead is closed when the Raft log takes no more of the epoch's facts.
func (s *Sink) Dead() <-chan struct{} { return s.stream.Dead() }

// Err returns why Dead is closed, or nil.
func (s *Sink) Err() error { return s.stream.Err() }

// Close discards the facts that have not been applied.
func (s *Sink) Close() {
	s.cancel()
	if s.stream != nil {
		s.stream.Close()
	}
	s.failWaiters()
}
