package replica

import (
	"sync"
	"time"
)

// maxIdle is the longest pause that a saturated Apply survives, as when the process is descheduled.
const maxIdle = 250 * time.Millisecond

// saturation finds periods in which entries are being applied for more than half of the time.
type saturation struct {
	mu       sync.Mutex
	applying bool
	changed  time.Time     // when applying last did
	since    time.Time     // the start of the present period
	surplus  time.Duration // of applying over idle time in it
}

func (s *saturation) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.surplus -= min(now.Sub(s.changed), 2*maxIdle); s.surplus < 0 {
		s.since, s.surplus = now, 0
	}
	s.applying, s.changed = true, now
}

func (s *saturation) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.surplus = min(s.surplus+now.Sub(s.changed), maxIdle)
	s.applying, s.changed = false, now
}

// lasted returns the length of the present period, or 0.
func (s *saturation) lasted() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.applying:
		return time.Since(s.since)
	case time.Since(s.changed) < s.surplus:
		return s.changed.Sub(s.since)
	}
	return 0
}

// ApplyLag is the part of Late that this node's own Apply has caused. Entries that arrive late, as after
// a partition, count only for as long as it takes to apply them.
func (r *Replica) ApplyLag() time.Duration { return min(r.Late(), r.saturation.lasted()) }
