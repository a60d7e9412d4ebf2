package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxTimeMS is the end of the year 9999. It keeps sums of times from overflowing.
const maxTimeMS = 253_402_300_800_000

// AdvanceClock moves log time forward, and everything that is due by the same amount: the
// time in which the cluster was down counts against no session, linger period or request.
// Tokens expire at a date, so they are not moved. Nor is wall time.
func (t *Txn) AdvanceClock(c *fsmpb.AdvanceClock) Result {
	if t.Level < LevelClock || c.ToMs > maxTimeMS {
		return Refuse("operation", "invalidParameterValue", "advance log time: it needs feature level %d and a valid time", LevelClock)
	}
	if c.ToMs <= t.TimeMS {
		return Result{} // proposed again
	}
	by := c.ToMs - t.TimeMS
	var offsetBy int64
	if t.Level >= LevelWallTime {
		offsetBy = -by
		t.shiftOffset(t.TimeMS+1, offsetBy, 0)
	}
	t.TimeMS = c.ToMs
	postpone(&t.Deadlines, by, func(d *fsmpb.Deadline) *int64 { return &d.DueMs })
	postpone(&t.Sessions, by, func(s *fsmpb.Session) *int64 { return &s.DueMs })
	postpone(&t.Intents, by, func(i *fsmpb.Intent) *int64 { return &i.DueMs })
	postpone(&t.Routes, by, func(r *fsmpb.Route) *int64 { return &r.DueMs })
	postpone(&t.Routes, by, func(r *fsmpb.Route) *int64 { return &r.ReplyDueMs })
	postpone(&t.SignOns, by, func(o *fsmpb.SignOn) *int64 { return &o.DueMs })
	postpone(&t.SignOns, by, func(o *fsmpb.SignOn) *int64 { return &o.FormerDueMs })
	postpone(&t.Devices, by, func(d *fsmpb.Device) *int64 { return &d.ReleaseMs })
	// The times that decide whether an event is another monitor's copy, or shows a request's effect.
	for _, c := range slices.Collect(t.Calls.Values()) {
		writerOf(&t.Calls).Edit(c, func(c *fsmpb.Call) {
			c.BeganMs, c.BeganOffsetMs, c.ChangedMs = c.BeganMs+by, c.BeganOffsetMs+offsetBy, c.ChangedMs+by
			for _, x := range slices.Concat(c.Connections, c.Gone) {
				x.SinceMs += by
			}
			for _, tr := range c.Recent {
				tr.TimeMs += by
			}
		})
	}
	for _, b := range slices.Collect(Values(t.Tombstones.All())) {
		writerOf(&t.Tombstones).Edit(b, func(b *fsmpb.Tombstone) {
			b.DueMs += by
			for _, x := range b.Gone {
				x.SinceMs += by
			}
		})
	}
	return Result{}
}

// postpone adds ms to one due time of every object in a table. Zero means none, and stays.
func postpone[K string | uint64, V Row](objects *Table[K, V], ms int64, due func(V) *int64) {
	for _, v := range slices.Collect(Values(objects.All())) {
		if *due(v) != 0 {
			writerOf(objects).Edit(v, func(v V) { *due(v) += ms })
		}
	}
}
