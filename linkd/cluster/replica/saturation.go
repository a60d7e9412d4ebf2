package replica

import (
	"sync"
	"time"
)

// maxIdle is the longest pause that a saturated Apply survives, as when the process is descheduled.
const maxIdle = 250 * time.Millisecond

// The mean cost of a command covers about this many of the latest commands, or this time if that is less.
const costCommands, costTime = 512, 500 * time.Millisecond

// saturation measures Apply: what a command costs, and periods in which it runs for more than half of the time.
type saturation struct {
	mu       sync.Mutex
	applying bool
	changed  time.Time     // when applying last did
	since    time.Time     // the start of the present period
	surplus  time.Duration // of applying over idle time in it

	commands int           // the latest ones
	took     time.Duration // to apply them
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

func (s *saturation) end(commands int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.surplus = min(s.surplus+now.Sub(s.changed), maxIdle)
	s.commands, s.took = s.commands+commands, s.took+now.Sub(s.changed)
	for s.commands > costCommands || s.took > costTime && s.commands > 1 {
		s.commands, s.took = (s.commands+1)/2, s.took/2
	}
	s.applying, s.changed = false, now
}

func (s *saturation) cost() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.took / time.Duration(max(s.commands, 1))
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

// ApplyLoad returns the part of Late that this node's own Apply has caused, and the mean time in which it
// applies a command. Entries that arrive late, as after a partition, count only for as long as it takes to
// apply them.
func (r *Replica) ApplyLoad() (lag, cost time.Duration) {
	return min(r.Late(), r.saturation.lasted()), r.saturation.cost()
}
