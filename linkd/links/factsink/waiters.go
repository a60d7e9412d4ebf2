package factsink

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/internal/work"
)

const (
	// FlushLimit is the usual bound of the wait for a connection's last facts.
	FlushLimit = time.Second
	// appliedPoll bounds the wait for the stream, which can learn of an entry after the state has.
	appliedPoll = time.Millisecond
)

// waiters are the pending calls of AfterApplied, in the order of their facts.
type waiters struct {
	waiting []waiter
	// watched is true while notifyWaiters runs.
	watched bool
	// failed is true once a fact is known never to be applied. Every later waiter then fails.
	failed bool
}

// waiter waits for the facts up to an ordinal. Before Open, it has a number of buffered facts instead.
type waiter struct {
	ordinal  uint64
	buffered int
	notify   func(applied bool)
}

// AfterApplied implements driver.Sink.
func (s *Sink) AfterApplied(notify func(applied bool)) {
	if !s.addWaiter(notify) {
		notify(false)
	}
}

func (s *Sink) addWaiter(notify func(applied bool)) (added bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := waiter{buffered: len(s.buffered), notify: notify}
	if work.IsClosed(s.opened) {
		w.ordinal = s.stream.Last()
		if s.stream.Err() != nil { // a dead stream does not number the facts that it drops
			s.waiters.failed = true
		}
	}
	if s.waiters.failed {
		return false
	}
	s.waiters.waiting = append(s.waiters.waiting, w)
	s.watchWaiters()
	return true
}

// Flush reports whether all facts so far are applied within a time limit.
func (s *Sink) Flush(ctx context.Context, limit time.Duration) (complete bool) {
	result := make(chan bool, 1)
	s.AfterApplied(func(applied bool) { result <- applied })
	select {
	case complete = <-result:
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return complete
}

// noteUnsent fails all later waiters. A fact that was not proposed has no ordinal, so they would
// otherwise succeed with the facts before it.
func (s *Sink) noteUnsent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiters.failed = true
}

// numberWaiters gives an ordinal to the waiters for the first n buffered facts, which have been proposed.
func (s *Sink) numberWaiters(n int) {
	last := s.stream.Last()
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.waiters.waiting {
		if w := &s.waiters.waiting[i]; w.ordinal == 0 && w.buffered <= n {
			w.ordinal = last
		}
	}
	s.watchWaiters()
}

// watchWaiters starts notifyWaiters if it is needed. The caller holds the lock.
func (s *Sink) watchWaiters() {
	if !s.waiters.watched && s.stream != nil && len(s.waiters.waiting) > 0 {
		s.waiters.watched = true
		s.o.Tasks.Go(s.notifyWaiters)
	}
}

// notifyWaiters runs until no waiter is left.
func (s *Sink) notifyWaiters() {
	for {
		changed := s.o.Replica.Changed()
		done, more := s.takeWaiters(s.stream.Applied())
		for _, w := range done {
			w.notify(true)
		}
		if !more {
			return
		}
		select {
		case <-changed:
		case <-time.After(appliedPoll):
		case <-s.stream.Dead():
			s.failWaiters()
			return
		case <-s.ctx.Done():
			s.failWaiters()
			return
		}
	}
}

// takeWaiters removes the waiters up to an ordinal, and reports whether others remain.
func (s *Sink) takeWaiters(applied uint64) (done []waiter, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := &s.waiters
	n := 0
	for n < len(w.waiting) && w.waiting[n].ordinal != 0 && w.waiting[n].ordinal <= applied {
		n++
	}
	done, w.waiting = w.waiting[:n:n], w.waiting[n:]
	w.watched = len(w.waiting) > 0
	return done, w.watched
}

// failWaiters fails the present waiters, and all later ones.
func (s *Sink) failWaiters() {
	s.mu.Lock()
	left := s.waiters.waiting
	s.waiters = waiters{failed: true}
	s.mu.Unlock()
	for _, w := range left {
		w.notify(false)
	}
}
