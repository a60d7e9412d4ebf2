package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// On a CSTA switch, a device's events have a gap whenever its monitor starts again without proof of
// continuity, or the link reports a loss. Every gap takes the same course:
//
//  1. BeginGap sets Device.EventsLost, and makes the device and its call IDs unverified. While the
//     device has no monitor at all, MonitorEnded does.
//  2. An event that does not follow from the device's earlier ones is preceded by those it needs.
//  3. The device's snapshot supplies the rest.
//  4. ReportGap emits messagesLost for the device.
//
// Asterisk and BroadWorks prove continuity by event IDs, so their links say when there is a gap. Their
// call IDs are never reused, so it needs only MissEvents, the snapshot and ReportGap.

// TracksGaps reports whether a gap of the fact's switch takes the whole course.
func (src *Source) TracksGaps() bool {
	return src.Level >= state.LevelContinuity && state.SpeaksCSTA(src.Switches.At(src.Switch))
}

// HasClients reports whether a client has been receiving a device's events.
func (src *Source) HasClients(d *fsmpb.Device) bool {
	return src.hasConfirmedMonitor(d.Id) || WasMonitored(d) && (src.HasJournal(d.Switch) || src.hasConfirmedMonitor(""))
}

// hasConfirmedMonitor reports whether a client monitors a device, or with "" a call or the whole switch.
func (src *Source) hasConfirmedMonitor(device string) bool {
	return state.Any(src.MonitorsOn(src.Switch, device), func(m *fsmpb.Monitor) bool { return !m.Pending })
}

// WasMonitored reports whether a device has had a monitor at the switch, or has been refused one.
func WasMonitored(d *fsmpb.Device) bool {
	return d.Compared || d.MonitoredEpoch != 0 || d.EventsLost || d.RefusedEpoch != 0
}

// NeedsRepair reports whether a gap in a device's events matters: to its clients, or because one of its
// calls may have ended unseen.
func (src *Source) NeedsRepair(d *fsmpb.Device) bool {
	return src.HasClients(d) || src.TracksGaps() && len(src.unidentifiedCalls(d.Id)) > 0
}

// MonitorEnded notes in d, which the caller owns, that its monitor at the switch is gone. The gap is
// repaired when there is one again.
func (src *Source) MonitorEnded(d *fsmpb.Device) {
	d.EventsLost = src.Level >= state.LevelMissedEvents && src.HasClients(d)
	if d.RefusedEpoch == 0 {
		src.ListGapIfWatched(d)
	}
	d.MonitoredEpoch = 0
}

// ListGap adds a device, or with "" all, to its switch's list of gaps.
func (src *Source) ListGap(device string) { src.calls.notify.Gaps.Lost(src.Switch, device) }

// ListGapIfWatched is ListGap for a device whose events have been received, and are still wanted.
func (src *Source) ListGapIfWatched(d *fsmpb.Device) {
	if src.Wanted(d) && !d.Unknown && (d.Compared || src.HasClients(d)) {
		src.ListGap(d.Id)
	}
}

// BeginGap notes that nothing proves a CSTA device's events complete before the present fact.
func (src *Source) BeginGap(device string) {
	if src.TracksGaps() {
		src.MissEvents(device)
	}
}

// MissEvents begins a gap of a device, on any kind of switch.
func (src *Source) MissEvents(device string) {
	d, ok := src.DeviceByID(src.Switch, device)
	if !ok || src.Level < state.LevelMissedEvents {
		return
	}
	src.ListGapIfWatched(d)
	src.AwaitRepair(d)
}

// AwaitRepair is MissEvents without the listing.
func (src *Source) AwaitRepair(d *fsmpb.Device) {
	if !src.NeedsRepair(d) {
		return
	}
	src.VoidUnobservedIDs(src.devices.Edit(d, func(d *fsmpb.Device) {
		d.EventsLost, d.Gap, d.VerifiedEpoch, d.Tries = true, src.Relayed(d.Switch), 0, 0
		if src.TracksGaps() && d.Service == fsmpb.ServiceState_SERVICE_OUT && d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH {
			d.Service, d.WasOut = fsmpb.ServiceState_SERVICE_UNKNOWN, true
		}
	}))
}

// VoidUnobservedIDs voids the switch's IDs of a device's calls, if no monitor would show their end.
func (src *Source) VoidUnobservedIDs(d *fsmpb.Device) {
	if !src.TracksGaps() {
		return
	}
	for _, id := range d.Calls {
		c, ok := src.Calls.Get(id)
		if ok && !src.observed(c) {
			src.calls.Edit(c, voidCallIDs)
		}
	}
	src.calls.notify.Streams.GapBegan(d)
}

// VoidAllIDs voids the switch's IDs of all its calls, ended ones included, as a claim does. It precedes
// a gap of every device within an epoch.
func (src *Source) VoidAllIDs() {
	if !src.TracksGaps() {
		return
	}
	src.calls.notify.Streams.VoidAllIDs(src.Switch) // first, because it delivers held events
	valid := func(n *fsmpb.CallName) bool { return n.Epoch != 0 }
	for _, c := range state.OfSwitch(src.Calls.Values(), src.Switch) {
		if slices.ContainsFunc(c.Names, valid) {
			src.calls.Edit(c, voidCallIDs)
		}
	}
	for _, b := range state.OfSwitch(src.Tombstones.Values(), src.Switch) {
		if slices.ContainsFunc(b.Names, valid) {
			b = proto.CloneOf(b)
			b.Names = asHints(b.Names)
			src.calls.tombstoneTable.Put(b)
		}
	}
}

// HasNoGap reports whether a device's monitor would have shown the end of any of its calls.
func (src *Source) HasNoGap(device string) bool { return src.IsMonitored(device) && !src.InGap(device) }

// IsMonitored reports whether a device's monitor runs in the present epoch.
func (src *Source) IsMonitored(device string) bool {
	d, ok := src.DeviceByID(src.Switch, device)
	return ok && src.Reported(d)
}

// observed reports whether some monitor would have shown the end of a call.
func (src *Source) observed(c *fsmpb.Call) bool {
	return slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool { return src.HasNoGap(x.Device) })
}

// voidCallIDs notes that a call may have ended, and that another may have its IDs now.
func voidCallIDs(c *fsmpb.Call) { c.Epoch, c.Names = 0, asHints(c.Names) }

// asHints returns a copy of call IDs that is valid in no epoch.
func asHints(ids []*fsmpb.CallName) []*fsmpb.CallName {
	hints := slices.Clone(ids)
	for i, n := range hints {
		hints[i] = &fsmpb.CallName{Link: n.Link, Call: n.Call}
	}
	return hints
}

// ReportGap emits messagesLost for a device, which ends its gap.
func (src *Source) ReportGap(d *fsmpb.Device, reason string) {
	if d.EventsLost {
		src.devices.Edit(d, func(d *fsmpb.Device) { d.EventsLost = false })
	}
	src.lossy = slices.DeleteFunc(slices.Clone(src.lossy), func(id string) bool { return id == d.Id })
	src.EmitGap(reason, d.Id)
}

// ReportUnrepairedGap is ReportGap for a device whose snapshots have failed or run out of tries. A later one may
// still repair the gap, and clients must then receive another report after the reconstructed events.
func (src *Source) ReportUnrepairedGap(d *fsmpb.Device, reason string) {
	if src.Level >= state.LevelLateRepair && src.TracksGaps() {
		d = src.devices.Edit(d, func(d *fsmpb.Device) { d.Unrepaired = true })
	}
	src.ReportGap(d, reason)
}

// isLateRepair reports whether the snapshot has added to the feed after a position, for a gap that has been
// reported already.
func (r *resync) isLateRepair(since state.Position) bool {
	d := r.current()
	return d.Unrepaired && !d.EventsLost && since.Before(r.Feed.Last())
}

// noteLoss notes that a device's clients lack an event although its Asterisk or BroadWorks link has
// seen no gap: the model needed a correction, or had to drop an event that others had overtaken.
func (src *Source) noteLoss(device string) {
	if src.Level >= state.LevelMissedEvents && !src.TracksGaps() && !slices.Contains(src.lossy, device) {
		src.lossy = append(src.lossy, device)
	}
}

// ReportLosses emits messagesLost for the devices of noteLoss, after the fact's other records.
func (src *Source) ReportLosses() {
	if len(src.lossy) == 0 || src.serverState().GetGap() { // one report follows the server's resync
		return
	}
	for _, id := range src.lossy {
		if d, ok := src.DeviceByID(src.Switch, id); ok && !d.EventsLost && src.HasClients(d) {
			src.ReportGap(d, "events of device "+id+" were lost or out of order")
		}
	}
}

// InGap reports whether a CSTA device's gap is still to be repaired.
func (src *Source) InGap(device string) bool {
	d, _ := src.DeviceByID(src.Switch, device)
	return d.GetEventsLost() && src.TracksGaps()
}

// beginGapIfUnidentified begins a gap for a device whose event the model cannot apply because a call has no
// ID yet: one of its own, or one that may be reaching it. The relay would hold that event instead.
func (src *Source) beginGapIfUnidentified(device string, class Class) {
	if class != Ambiguous && (class != Unmatched || len(src.unidentifiedCalls(device)) == 0) {
		return
	}
	if src.TracksGaps() && !src.Relayed(src.Switch) && !src.InGap(device) {
		src.BeginGap(device)
	}
}

// report emits messagesLost when the resync has ended a gap, or has given up on a device whose
// clients may lack events.
func (r *resync) report(d *fsmpb.Device) {
	complete := r.TracksGaps() && !d.EventsLost && (r.Relayed(r.Switch) || d.DeferredEpoch != r.Epoch)
	switch {
	case r.conflict && !complete:
		r.ReportUnrepairedGap(d, "device "+d.Id+" could not be compared with the switch")
	case !d.EventsLost || !r.Reported(d):
	case r.TracksGaps() && !r.HasClients(d):
		r.devices.Edit(d, func(d *fsmpb.Device) { d.EventsLost = false })
	default:
		r.ReportGap(d, "the events of device "+d.Id+" had a gap")
		r.reportToPeers()
	}
}

// leavesUnknownCall reports whether a device in a gap reports its exit from a call that the model does
// not have it in. It may have joined unseen, even if it has left an earlier call with that ID.
func (src *Source) leavesUnknownCall(e *fsmpb.CallEvent) bool {
	if !Clears(e.GetType()) || !src.InGap(src.via) || src.DeviceID(src.Switch, e.Subject.GetDevice()) != src.via {
		return false
	}
	id := src.CallFor(src.Link.Name, e.Subject.GetCall())
	return id != 0 && state.ConnOf(src.Calls.At(id), src.via) == nil
}
