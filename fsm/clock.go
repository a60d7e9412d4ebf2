package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxTimeMS is the end of the year 9999. It keeps sums of times from overflowing.
const maxTimeMS = 253_402_300_800_000

// advanceClock moves log time forward, and everything that is due by the same amount: the
// time in which the cluster was down counts against no session, linger period or request.
// Tokens expire at a date, so they are not moved.
func (t *txn) advanceClock(c *fsmpb.AdvanceClock) Result {
	if t.level < LevelClock || c.ToMs > maxTimeMS {
		return refuse("operation", "invalidParameterValue", "advance log time: it needs feature level %d and a valid time", LevelClock)
	}
	if c.ToMs <= t.timeMS {
		return Result{} // proposed again
	}
	by := c.ToMs - t.timeMS
	t.timeMS = c.ToMs
	postpone(&t.State.deadlines, by, func(d *fsmpb.Deadline) *int64 { return &d.DueMs })
	postpone(&t.State.sessions, by, func(s *Session) *int64 { return &s.DueMs })
	postpone(&t.State.intents, by, func(i *Intent) *int64 { return &i.DueMs })
	postpone(&t.State.routes, by, func(r *Route) *int64 { return &r.DueMs })
	postpone(&t.State.routes, by, func(r *Route) *int64 { return &r.ReplyDueMs })
	postpone(&t.State.signOns, by, func(o *SignOn) *int64 { return &o.DueMs })
	postpone(&t.State.devices, by, func(d *Device) *int64 { return &d.ReleaseMs })
	// The times that decide whether an event is another monitor's copy, or shows a request's effect.
	for _, c := range slices.Collect(t.Calls()) {
		t.State.calls.edit(c, func(c *Call) {
			c.BeganMs, c.ChangedMs = c.BeganMs+by, c.ChangedMs+by
			for _, x := range slices.Concat(c.Connections, c.Gone) {
				x.SinceMs += by
			}
			for _, tr := range c.Recent {
				tr.TimeMs += by
			}
		})
	}
	for _, b := range slices.Collect(values(t.State.tombstones.all())) {
		t.State.tombstones.edit(b, func(b *Tombstone) {
			b.DueMs += by
			for _, x := range b.Gone {
				x.SinceMs += by
			}
		})
	}
	return Result{}
}

// postpone adds ms to one due time of every object in a table. Zero means none, and stays.
func postpone[K string | uint64, V message](objects *table[K, V], ms int64, due func(V) *int64) {
	for _, v := range slices.Collect(values(objects.all())) {
		if *due(v) != 0 {
			objects.edit(v, func(v V) { *due(v) += ms })
		}
	}
}
