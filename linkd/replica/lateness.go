package replica

import (
	"sync/atomic"
	"time"
)

// latenessPeriod is how long an entry serves as the reference, at least. Log time can fall behind
// for good after an outage, so references must expire.
const latenessPeriod = 5 * time.Second

// lateness estimates how long after their proposal entries are applied. The reference is the most
// punctual entry of the present period and the one before; periods without entries do not count.
type lateness struct {
	began           time.Time // of the present period
	present, before time.Time // the local time of log time 0, by each period's reference
	last            atomic.Int64
}

func (l *lateness) observe(entryMS int64) {
	now := time.Now()
	origin := now.Add(-time.Duration(entryMS) * time.Millisecond)
	switch {
	case l.began.IsZero():
		l.began, l.present, l.before = now, origin, origin
	case now.Sub(l.began) > latenessPeriod:
		l.began, l.present, l.before = now, origin, l.present
	case origin.Before(l.present):
		l.present = origin
	}
	l.last.Store(int64(max(origin.Sub(l.present), origin.Sub(l.before))))
}

// Late estimates how much later than usual the last entry was applied, as after a partition or
// on a slow disk. A watcher of facts may call it.
func (r *Replica) Late() time.Duration { return time.Duration(r.late.last.Load()) }
