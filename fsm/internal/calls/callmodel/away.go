package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A CSTA switch sends no event of a call that waits at an unmonitored queue, not even its end. If the queue
// is known as one, the call stays live without a watched party, so that it keeps its ID, data and record when
// it reaches an agent. departure.go handles other destinations.

// queueTombstones is the longest wait at an unmonitored queue, in tombstone times. It is also the delay
// with which the record of a call ends that never returns.
const queueTombstones = 15

// entersQueue reports whether an event that has been applied leaves its call at an unmonitored queue.
func (d *draft) entersQueue(e *fsmpb.CallEvent) bool {
	switch {
	case d.Level < state.LevelUnmonitoredQueues, !d.ReusesCallIDs, d.calls.HasWatchedParty(d.c):
		return false
	case !state.IsDevice(d.c.Calling) && d.c.Linkage == "": // nothing would identify it
		return false
	}
	switch e.Type {
	case fsmpb.EventType_DIVERTED:
		return d.isQueue(e.NewDestination) || d.Level < state.LevelDepartures && d.legacyMayBeQueue(e)
	case fsmpb.EventType_TRANSFERRED:
		isQueued := func(x *fsmpb.Connection) bool { return x.State == fsmpb.ConnectionState_QUEUED_STATE }
		return d.isQueue(e.Other) || slices.ContainsFunc(d.c.Connections, isQueued)
	}
	takenBack := e.Cause == "callNotAnswered" && len(d.c.Connections) > 0
	return takenBack && d.isQueue(d.c.LastRedirection)
}

// isQueue reports whether an unmonitored device is provisioned as a queue, or has passed the call on before.
func (d *draft) isQueue(p *fsmpb.Party) bool {
	dev, _ := d.DeviceByID(d.Switch, p.GetId())
	switch {
	case !state.IsDevice(p), d.IsMonitored(p.Id):
		return false
	case dev.GetProvisioned():
		return dev.Kind == fsmpb.DeviceKind_ACD || dev.Kind == fsmpb.DeviceKind_ROUTE_POINT
	}
	wasCalled := state.IsParty(d.c.Data.GetOriginalCalled(), p.Id) && state.ConnOf(d.c, p.Id) == nil
	return wasCalled || state.IsParty(d.c.LastRedirection, p.Id)
}

// queueWaitMS is the longest wait at an unmonitored queue.
func (t *Calls) queueWaitMS() int64 { return min(queueTombstones*t.Settings.TombstoneMs, returnMS) }

// awaitReturn sets the deadline of a call at an unmonitored queue.
func (t *Calls) awaitReturn(id uint64) { t.ExpireIn(id, t.queueWaitMS()) }

// cancelReturn ends that wait within the tombstone time, because another call has taken the switch's ID.
func (t *Calls) cancelReturn(id uint64) {
	due := t.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(id))).GetDueMs()
	if t.Level >= state.LevelUnmonitoredQueues && due > t.TimeMS+t.Settings.TombstoneMs {
		t.ExpireIn(id, t.Settings.TombstoneMs)
	}
}

// leaveQueue clears an unmonitored queue's connection in a call that reaches a watched device again.
func (d *draft) leaveQueue(dev string) {
	if d.Level < state.LevelUnmonitoredQueues || !d.ReusesCallIDs {
		return
	}
	for _, x := range d.c.Connections {
		if x.State == fsmpb.ConnectionState_QUEUED_STATE && !d.calls.HasWatchedParty(d.c) && d.Watched(d.Switch, dev) {
			d.step(d.reconstructed(fsmpb.EventType_DIVERTED, x.Device), "", fsmpb.ConnectionState_NULL, "", false)
		}
	}
}

// IsAway reports whether a call, which may be nil, has had no watched party for longer than the tombstone
// time. The switch may have reused its ID by now.
func (t *Calls) IsAway(c *fsmpb.Call) bool {
	if len(c.GetGone()) == 0 || t.Level < state.LevelUnmonitoredQueues {
		return false
	}
	return t.TimeMS-c.Gone[len(c.Gone)-1].SinceMs > t.Settings.TombstoneMs && !t.HasWatchedParty(c)
}

// EndAway ends a call without a watched party, because the switch has given its ID to another.
func (src *Source) EndAway(c *fsmpb.Call, name string) {
	d := src.edit(c)
	d.c.SentTo = "" // it cannot return
	d.end(CauseTerminated)
	src.ForgetCallID(name)
}
