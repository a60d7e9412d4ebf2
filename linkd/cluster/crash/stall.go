package crash

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	pulse = 50 * time.Millisecond // between two signs that this process runs
	spell = 10 * time.Minute      // that a warning looks back on
)

// stalls remembers how this process stood still, and how often the cluster did without
// it, though it lived.
type stalls struct {
	mu      sync.Mutex
	leader  string    // the last one known
	beat    time.Time // when the process last ran for certain
	longest time.Duration
	at      time.Time   // of the longest
	deposed []time.Time // within the spell
}

// takePulse measures this process's delays until ctx ends.
func (w *Watch) takePulse(ctx context.Context) {
	for s := &w.stalls; ctx.Err() == nil; {
		// A timer's goroutine may skip the run queue. One that yields waits there as a network read does.
		runtime.Gosched()
		w.health.ran(time.Now(), time.Now().Add(-delayMemory*w.o.Patience))
		w.health.forgetSuspensions(delayMemory*w.o.Patience, w.o.Raft.LastContact())
		s.mu.Lock()
		s.measure(time.Now())
		s.mu.Unlock()
		clock.Sleep(ctx, pulse)
	}
}

func (s *stalls) measure(now time.Time) {
	if gap := now.Sub(s.beat) - pulse; !s.beat.IsZero() && (gap > s.longest || now.Sub(s.at) > spell) {
		s.longest, s.at = max(gap, 0), now
	}
	s.beat = now
}

// Follows is told of each leader that this node hears of, itself included. One that
// comes after this node, which lives and didn't hand over, was elected because this
// node, or its network, stood still: that is said, and what helps.
func (w *Watch) Follows(leader string) {
	s, now := &w.stalls, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.leader
	s.leader = leader
	if self := w.o.Port.NodeID(); before != self || leader == self || w.o.HandedOver() {
		return
	}
	w.count(func(s *Stats) { s.Deposed++ })
	for s.deposed = append(s.deposed, now); now.Sub(s.deposed[0]) > spell; {
		s.deposed = s.deposed[1:]
	}
	s.measure(now)
	w.log.Warn("another node was elected while this leader was still running", "leader", leader,
		"times", len(s.deposed), "within", spell, "stalled_for", s.longest.Round(time.Millisecond), "advice", w.o.Advice(s.longest))
}
