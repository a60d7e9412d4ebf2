package links

import (
	"context"
	"time"
)

// appliedGap bounds the wait for a stream that hears of an entry after the state
// did.
const appliedGap = time.Millisecond

// waiters are who waits for facts to take effect, in the order of the facts.
type waiters struct {
	waiting []waiter
	running bool // a goroutine looks after them
	void    bool // a fact never takes effect: nothing that follows it may count
}

// waiter waits for the facts up to an ordinal; before the epoch began, for so many
// of those that are kept.
type waiter struct {
	ordinal uint64 // 0: it has none yet
	kept    int
	tell    func(applied bool)
}

// Settled implements driver.Sink.
func (s *factSink) Settled(tell func(applied bool)) {
	s.mu.Lock()
	w := waiter{kept: len(s.kept), tell: tell}
	select {
	case <-s.opened:
		w.ordinal = s.stream.Last()
		s.waiters.void = s.waiters.void || s.stream.Err() != nil // a dead stream counts nothing that it dropped
	default:
	}
	if s.waiters.void {
		s.mu.Unlock()
		tell(false)
		return
	}
	defer s.mu.Unlock()
	s.waiters.waiting = append(s.waiters.waiting, w)
	s.watchApplied()
}

// flush waits until what was sent took effect, and tells whether it did. It gives up
// when that is in vain, or the time is over.
func (s *factSink) flush(ctx context.Context, limit time.Duration) (complete bool) {
	told := make(chan bool, 1)
	s.Settled(func(applied bool) { told <- applied })
	select {
	case complete = <-told:
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return complete
}

// unsent notes that a fact could not be sent. The stream counts no such fact, so that
// those who wait from here on would take what was sent before for theirs.
func (s *factSink) unsent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiters.void = true
}

// place gives their ordinal to those who wait for the first n facts that were kept, and
// that are sent now.
func (s *factSink) place(n int) {
	last := s.stream.Last()
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.waiters.waiting {
		if w := &s.waiters.waiting[i]; w.ordinal == 0 && w.kept <= n {
			w.ordinal = last
		}
	}
	s.watchApplied()
}

// watchApplied has a goroutine look after those who wait as long as there are any. The
// caller holds mu.
func (s *factSink) watchApplied() {
	if !s.waiters.running && s.stream != nil && len(s.waiters.waiting) > 0 {
		s.waiters.running = true
		s.m.wg.Go(s.tellApplied)
	}
}

// tellApplied tells those who wait until nobody does.
func (s *factSink) tellApplied() {
	for {
		changed := s.m.o.Replica.Changed()
		applied := s.stream.Applied()
		s.mu.Lock()
		w := &s.waiters
		n := 0
		for n < len(w.waiting) && w.waiting[n].ordinal != 0 && w.waiting[n].ordinal <= applied {
			n++
		}
		done := w.waiting[:n:n]
		w.waiting = w.waiting[n:]
		w.running = len(w.waiting) > 0
		over := !w.running
		s.mu.Unlock()
		for _, w := range done {
			w.tell(true)
		}
		if over {
			return
		}
		select {
		case <-changed:
		case <-time.After(appliedGap):
		case <-s.stream.Dead():
			s.giveUp()
			return
		case <-s.ctx.Done():
			s.giveUp()
			return
		}
	}
}

// giveUp tells those who still wait that it is in vain.
func (s *factSink) giveUp() {
	s.mu.Lock()
	left := s.waiters.waiting
	s.waiters = waiters{void: true}
	s.mu.Unlock()
	for _, w := range left {
		w.tell(false)
	}
}
