package clock

import (
	"sync"
	"time"
)

// maxAhead is how far log time may run ahead of the entry that is applied. What
// lies within it is the way through the log: a leader that set its clock back to
// each entry when it is applied would lose every commit's latency. What lies
// beyond it is a wrong start or a clock that drifted, and is taken back.
const maxAhead = 500 * time.Millisecond

// LogClock is log time: the time that goes into log entries. It continues from
// the last entry's time by the boottime that has elapsed since that entry was
// received, so a new leader goes on where the old one stopped, whatever its own
// wall clock says. On an empty log it starts from wall time.
type LogClock struct {
	clock Clock

	mu      sync.Mutex
	base    int64         // ms since the Unix epoch
	at      time.Duration // boottime at which it was base
	entries bool          // an entry has been observed
	latest  int64         // entry's time
	told    int64         // the latest since the first entry
	stamped int64         // the latest of an entry of our own
}

// NewLogClock returns log time for an empty log.
func NewLogClock(c Clock) *LogClock {
	return &LogClock{clock: c, base: c.Now().UnixMilli(), at: c.Boottime()}
}

// Observe takes the time of an entry (or of a restored snapshot) when it is
// applied, in milliseconds since the Unix epoch.
func (l *LogClock) Observe(entryMS int64) {
	boot := l.clock.Boottime()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.entries {
		l.entries, l.told, l.stamped = true, 0, 0 // what was told before no entry depends on
	}
	l.latest = max(l.latest, entryMS)
	here := l.estimate(boot)
	// An entry that got its time here says nothing new: however long a leader's own
	// commits take, log time goes on by its boottime.
	if l.latest > here || l.latest > l.stamped && here-l.latest > maxAhead.Milliseconds() {
		l.base, l.at = l.latest, boot
	}
}

// Anchored reports whether Observe has been called. Until then, log time is only this
// node's wall clock.
func (l *LogClock) Anchored() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.entries
}

// StampMS is NowMS for an entry that this node puts into the log.
func (l *LogClock) StampMS() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stamped = l.now()
	if boot := l.clock.Boottime(); l.stamped > l.estimate(boot) { // it was taken back, and would stand still
		l.base, l.at = l.stamped, boot
	}
	return l.stamped
}

// NowMS is log time, in milliseconds since the Unix epoch. It is never below the time of
// an entry observed or a time told before.
func (l *LogClock) NowMS() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.now()
}

func (l *LogClock) now() int64 {
	boot := l.clock.Boottime()
	l.told = max(l.told, l.latest, l.estimate(boot))
	return l.told
}

func (l *LogClock) estimate(boot time.Duration) int64 {
	return l.base + (boot - l.at).Milliseconds()
}
