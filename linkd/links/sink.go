package links

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
	"github.com/holdline/holdline/linkd/proposer"
)

// factSink takes what the switch says on a connection: before the claim it keeps the
// facts, after it each gets the next ordinal of the link's epoch and goes to the log.
type factSink struct {
	m      *Manager
	link   string
	limit  int
	proof  standbyproof.Continuity // of the connection, which can have several sinks in turn
	ctx    context.Context         // ends when the facts are of no use any more
	cancel context.CancelFunc
	// exam is the connection's examiner, and may be nil. withheld waits for its verdict.
	exam     *examiner
	withheld withheld

	// draining is true once the connection is read only until the next claim.
	draining atomic.Bool

	mu       sync.Mutex
	kept     []*fsmpb.Fact // before the claim, unless the proof keeps them
	resumed  *fsmpb.Fact   // the inheritance of a connection that was driven before; else nil
	opened   chan struct{} // closed when all that was kept is on its way
	overflow chan struct{} // closed when more than limit facts are kept
	epoch    uint64
	stream   proposer.Stream // nil before the claim
	waiters  waiters
	refusals map[string]limitRefusal // by device

	// These are read under the link's lock, which must not wait for mu.
	began     time.Time
	lastEvent atomic.Int64 // nanoseconds after began; 0: none
	sending   atomic.Int32 // calls of Fact that wait for the Raft log
}

func newFactSink(m *Manager, link string, proof standbyproof.Continuity, s Settings) *factSink {
	f := &factSink{m: m, link: link, limit: s.HandoverEvents, proof: proof, opened: make(chan struct{}), overflow: make(chan struct{}), began: time.Now()}
	f.withheld.sink = f
	f.refusals = make(map[string]limitRefusal)
	f.ctx, f.cancel = context.WithCancel(m.run)
	return f
}

// Fact implements driver.Sink.
func (s *factSink) Fact(f *fsmpb.Fact) {
	driver.Received(time.Now(), f)
	s.exam.observe(f)
	if s.keep(f) {
		return
	}
	s.sending.Add(1)
	defer s.sending.Add(-1)
	select {
	case <-s.opened:
	case <-s.ctx.Done():
		s.unsent()
		return
	}
	if s.endsDraining(f) {
		s.close()
		return
	}
	if !s.withheld.takes(s.exam, f) {
		s.sendUnlessCopy(f)
	}
}

// endsDraining reports whether a draining connection doubts that it has received all events. Its epoch then
// ends before that fact, which would remove the anchors of standbys that have missed nothing.
func (s *factSink) endsDraining(f *fsmpb.Fact) bool {
	ofWholeLink := f.GetLost() != nil && f.GetLost().Device == ""
	if !ofWholeLink || !s.draining.Load() {
		return false
	}
	return s.proof.Traits().OwnMonitors && s.m.o.Replica.View().Level() >= fsm.LevelContinuity
}

func (s *factSink) sendUnlessCopy(f *fsmpb.Fact) {
	if s.withholdsRefusal(f.GetMonitor()) {
		return
	}
	before, f := s.proof.Judge(f)
	if before != nil {
		s.send(before)
	}
	if f != nil {
		s.send(f)
	}
}

// afterClaim is Fact for a fact that is of no use before the claim.
func (s *factSink) afterClaim(f *fsmpb.Fact) {
	select {
	case <-s.opened:
		s.Fact(f)
	default:
	}
}

// keep keeps a fact if it is not yet time to send it and there is room. A full sink has the link
// claimed at once.
func (s *factSink) keep(f *fsmpb.Fact) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if anchor.Device(f) != "" {
		s.noteEvent(time.Now())
	}
	if s.stream != nil {
		return false
	}
	kept, full := s.proof.Keep(f)
	if !kept {
		if full = len(s.kept) >= s.limit; !full {
			s.kept, kept = append(s.kept, f), true
		}
	}
	if full {
		s.signalOverflow()
	}
	return kept
}

// signalOverflow closes overflow once. The caller holds mu.
func (s *factSink) signalOverflow() {
	select {
	case <-s.overflow:
	default:
		close(s.overflow)
	}
}

// FactUnread implements driver.UnreadSink.
func (s *factSink) FactUnread(u driver.Unread) bool {
	if !s.proof.KeepUnread(u) {
		return false
	}
	s.noteEvent(u.At)
	return true
}

// Last implements driver.Sink.
func (s *factSink) Last() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stream == nil {
		return 0
	}
	return s.stream.Last()
}

// quiet is for how long the connection has brought no event.
func (s *factSink) quiet() time.Duration {
	return time.Since(s.began) - time.Duration(s.lastEvent.Load())
}

func (s *factSink) noteEvent(at time.Time) { s.lastEvent.Store(max(int64(at.Sub(s.began)), 1)) }

// eventAt is when the last event arrived; zero: none has.
func (s *factSink) eventAt() time.Time {
	if after := s.lastEvent.Load(); after != 0 {
		return s.began.Add(time.Duration(after))
	}
	return time.Time{}
}

// backlog reports whether the connection is not being read because the sink is full.
func (s *factSink) backlog() bool { return s.sending.Load() > 0 }

// open starts the epoch: first says what stands before everything kept. before is the state before
// the claim. It returns how many monitored devices are left with a gap.
func (s *factSink) open(epoch uint64, before *fsm.State, c standbyproof.Claim, first *fsmpb.Fact, unapplied int) (gaps int) {
	s.mu.Lock()
	s.epoch = epoch
	s.stream = s.m.o.Log.Stream("events of link "+s.link, unapplied)
	if stream, ok := s.stream.(interface{ Reserve(int) }); ok {
		stream.Reserve(s.limit) // keep reading the link while a disk is stalled
	}
	o, kept := s.proof.Open(before, c), s.kept
	s.mu.Unlock()
	if o.Lost != "" {
		s.m.log.Warn("events may have been lost before the link became active: clients receive messagesLost", "link", s.link, "reason", o.Lost)
		s.send(driver.LostFact("", o.Lost))
	}
	if inherited := cmp.Or(o.Inheritance, s.resumed); inherited != nil {
		s.send(inherited)
	}
	s.send(first)
	for _, f := range o.Backlog {
		s.send(f)
	}
	for i, f := range kept {
		s.sendUnlessCopy(f)
		s.place(i + 1)
	}
	s.mu.Lock()
	s.kept = nil
	close(s.opened)
	s.mu.Unlock()
	s.place(len(kept))
	return o.Gaps
}

// send numbers a fact and puts it on its way.
func (s *factSink) send(f *fsmpb.Fact) {
	if driver.Date(f, s.m.o.SteadyMS); f.ReceivedMs == 0 {
		fsm.OmitUnsupported(f, s.m.o.Replica.View().Level())
	}
	err := s.stream.Send(s.ctx, func(ordinal uint64) *fsmpb.Command {
		f.Link, f.Epoch, f.Ordinal = s.link, s.epoch, ordinal
		return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
	}, nil)
	dead := s.stream.Err() != nil
	if dead || s.ctx.Err() != nil {
		s.unsent()
	}
	if dead {
		return
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		s.m.log.Error("cannot propose a switch event to the Raft log", "link", s.link, "error", err)
	}
	s.m.metrics.facts.WithLabelValues(s.link).Inc()
}

// close forgets what did not take effect.
func (s *factSink) close() {
	s.cancel()
	if s.stream != nil {
		s.stream.Close()
	}
	s.giveUp()
}
