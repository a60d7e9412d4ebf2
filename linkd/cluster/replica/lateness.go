package replica

import (
	"sync"
	"sync/atomic"
	"time"
)

// latenessPeriod is how long an entry serves as the reference, at least. Log time can fall behind
// for good after an outage, so references must expire.
const latenessPeriod = 5 * time.Second

// lateness estimates how long after their proposal entries are applied. The reference is the most
// punctual entry, or report of the leader's time, of the present period and the one before; periods
// without either do not count.
type lateness struct {
	mu              sync.Mutex
	began           time.Time // of the present period
	present, before time.Time // the local time of log time 0, by each period's reference
	last            atomic.Int64
}

func (l *lateness) observe(entryMS int64) { l.last.Store(int64(l.compare(entryMS))) }

// compare returns how far a log time is behind the reference, which it may become.
func (l *lateness) compare(logMS int64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	origin := now.Add(-time.Duration(logMS) * time.Millisecond)
	switch {
	case l.began.IsZero():
		l.began, l.present, l.before = now, origin, origin
	case now.Sub(l.began) > latenessPeriod:
		l.began, l.present, l.before = now, origin, l.present
	case origin.Before(l.present):
		l.present = origin
	}
	return max(origin.Sub(l.present), origin.Sub(l.before))
}

// LeaderTime takes the leader's present log time. Entries alone do not show that a node has been
// behind since its start, or for longer than two periods.
func (r *Replica) LeaderTime(logMS int64) { r.late.compare(logMS) }

// Late estimates how long after its proposal the last entry was applied, which is long after a
// partition or a restart, or on a slow disk. A watcher of facts may call it.
func (r *Replica) Late() time.Duration { return time.Duration(r.late.last.Load()) }
