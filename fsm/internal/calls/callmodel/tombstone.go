package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// retire replaces a call by a tombstone, which absorbs late events. into is its successor after a
// merger, or 0.
func (d *draft) retire(into uint64) {
	d.calls.table.Delete(d.c.Id)
	d.calls.IndexConnections(d.c.Switch, d.c.Id, d.stored, nil, !d.stuck && !d.lingered)
	b := &fsmpb.Tombstone{
		Call: d.c.Id, Switch: d.c.Switch, Names: d.c.Names, Into: into,
		DueMs: d.TimeMS + d.Settings.TombstoneMs, Gone: d.c.Gone, Epoch: d.Epoch, Linkage: d.c.Linkage, Lingered: d.lingered,
		Departure: d.departure,
	}
	if d.Level >= state.LevelMembers {
		b.Calling = d.c.Calling.GetId()
	}
	b.Merged = d.c.Merged && d.TracksGaps()
	d.keepAttached(b)
	if d.lingered {
		b.DueMs = d.TimeMS + lingerMemory
	}
	if d.stuck && into == 0 {
		d.calls.notify.Alarms.StuckCallCleared(d.c.Switch)
	}
	if into != 0 {
		// Its parties continue in the successor, but their events under the retired ID are late.
		b.Gone = slices.Clone(b.Gone)
		for _, x := range d.c.Connections {
			b.Gone = append(b.Gone, &fsmpb.Connection{Device: x.Device, Epoch: d.Epoch, Ordinal: d.Ordinal,
				SinceMs: d.TimeMS, SwitchDevice: x.SwitchDevice})
		}
	}
	d.stored = nil
	d.calls.AddTombstone(b)
	d.calls.notify.Monitors.CallEnded(d.c, into)
}

// ExpireIn sets the deadline of a live call without a watched party: one that is moving to its next
// device, or that a response announced.
func (t *Calls) ExpireIn(id uint64, ms int64) {
	t.SetDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(id), t.TimeMS+ms)
}

// Expire handles a TOMBSTONE deadline: it drops the tombstone, or ends a call that has no watched
// party or only failed ones.
func (t *Calls) Expire(id uint64) {
	t.expireTombstone(id)
	switch c, ok := t.Calls.Get(id); {
	case !ok:
	case !t.HasWatchedParty(c):
		t.internal(c.Switch).edit(c).end(CauseTerminated)
	case t.onlyFailedLeft(c):
		t.internal(c.Switch).edit(c).end("normalClearing")
	}
}

// EndUnwatchedCalls ends an unwatched device's calls that have no other watched party.
func (t *Devices) EndUnwatchedCalls(sw, device string) {
	d, ok := t.DeviceByID(sw, device)
	if !ok || t.Watched(sw, device) {
		return
	}
	t.notify.Streams.Unwatched(d)
	for _, id := range d.Calls {
		if c, ok := t.Calls.Get(id); ok && !t.calls.HasWatchedParty(c) {
			t.calls.internal(sw).edit(c).end(CauseTerminated)
		}
	}
}

// lingerMemory is how long the tombstone of a lingered call is kept if its switch never returns, in
// ms.
const lingerMemory = 24 * state.Hour

// lingeredCall returns the call that ended with the linger time but that the switch still has at a
// device, or 0.
func (src *Source) lingeredCall(name, linkage, device string) uint64 {
	b := src.Tombstones.At(src.CallFor(src.Link.Name, name))
	if b.GetLingered() && b.Switch == src.Switch && CompareLinkage(b.Linkage, linkage) >= 0 && state.ConnIn(b.Gone, device) != nil {
		return b.Call
	}
	return 0
}

// expireLingered gives lingered calls' tombstones the usual lifetime, once the resync is complete.
func (t *Calls) expireLingered(sw string) {
	s, ok := t.Switches.Get(sw)
	if !ok || !s.Lingered {
		return
	}
	t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Lingered = false })
	for _, b := range state.OfSwitch(t.Tombstones.Values(), sw) {
		if b.Lingered {
			b = proto.CloneOf(b)
			b.Lingered, b.DueMs = false, t.TimeMS+t.Settings.TombstoneMs
			t.AddTombstone(b)
		}
	}
}

// Discard removes a call without an event or a tombstone.
func (t *Calls) Discard(c *fsmpb.Call) {
	t.Delete(c.Id)
	t.IndexConnections(c.Switch, c.Id, c.Connections, nil, false)
}

// Delete is Discard for a caller that also deletes the call's devices.
func (t *Calls) Delete(id uint64) {
	t.table.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(id))
}

// EndLingering ends a call because no link to its switch came back in time.
func (t *Calls) EndLingering(c *fsmpb.Call) {
	d := t.internal(c.Switch).edit(c)
	d.lingered = true
	d.end(CauseTerminated)
	t.Counters.Lingered++
}
