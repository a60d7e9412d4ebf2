package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// The operations by which package tracks applies its decisions to the model.

// IsCurrentID reports whether a switch's call ID is valid for a live call, which may be nil.
func (src *Source) IsCurrentID(c *fsmpb.Call, name string) bool {
	return findCallID(c.GetNames(), src.Link.Name, name).GetEpoch() == src.NameEpoch()
}

// IsObserved reports whether a monitor without a gap is in the call with a switch's call ID.
func (src *Source) IsObserved(name string) bool {
	c, live := src.Calls.Get(src.CallFor(src.Link.Name, name))
	return live && src.observed(c)
}

// IsContinuous reports whether a device's monitor has carried the start of all its calls.
func (src *Source) IsContinuous(device string) bool {
	d, ok := src.DeviceByID(src.Switch, device)
	return ok && !d.EventsLost && (src.StillVerified(d) || src.Reported(d) && src.HasCompleteStream(d))
}

// PlainSubjectOf is SubjectOf for an event whose call is not known.
func (src *Source) PlainSubjectOf(e *fsmpb.CallEvent) string {
	if e, ok := src.resolveEvent(e); ok {
		return src.subjectDevice(nil, e)
	}
	return ""
}

// Continue gives a live call the switch's ID under which some devices have reported it in this epoch.
func (src *Source) Continue(call uint64, name string, devices []string) {
	c, ok := src.Calls.Get(call)
	if !ok {
		src.continueEnded(call, name)
		return
	}
	d := src.edit(c)
	d.setCallID(name)
	d.c.Connections = slices.Clone(c.Connections)
	for i, x := range c.Connections {
		if x.Epoch != src.Epoch && slices.Contains(devices, x.Device) {
			x = proto.CloneOf(x)
			x.Epoch, x.Ordinal, d.c.Connections[i] = src.Epoch, 0, x
		}
	}
	d.put()
}

// continueEnded gives a tombstone the ID under which a lagging monitor will send the call's events.
func (src *Source) continueEnded(call uint64, name string) {
	if src.Tombstones.At(call) == nil {
		return
	}
	src.ForgetCallID(name)
	src.calls.tombstoneTable.Edit(src.Tombstones.At(call), func(b *fsmpb.Tombstone) {
		b.Names, b.Epoch = []*fsmpb.CallName{{Link: src.Link.Name, Call: name, Epoch: src.NameEpoch()}}, src.Epoch
	})
}

// VoidCallID notes that a switch's call ID may no longer mean the live or ended call that has it.
func (src *Source) VoidCallID(name string) {
	id := src.CallFor(src.Link.Name, name)
	if !src.CallIDCurrent(id, name) {
		return
	}
	if c, live := src.Calls.Get(id); live {
		src.calls.Edit(c, voidCallIDs)
	} else {
		src.calls.tombstoneTable.Edit(src.Tombstones.At(id), func(b *fsmpb.Tombstone) { b.Names = asHints(b.Names) })
	}
}

// ReleaseCallID takes a switch's call ID that means a new call from the live call that had it before.
func (src *Source) ReleaseCallID(name string) {
	if c, live := src.Calls.Get(src.CallFor(src.Link.Name, name)); live && !src.IsCurrentID(c, name) {
		src.removeCallID(c, name)
	}
}

// ForgetCallID takes a switch's call ID that means a new call from the live and ended calls that have it.
func (src *Source) ForgetCallID(name string) {
	isName := func(n *fsmpb.CallName) bool { return n.Link == src.Link.Name && n.Call == name }
	for { // each turn removes a name, so it ends even if one ID has both a call and a tombstone
		id := src.CallFor(src.Link.Name, name)
		c, b := src.Calls.At(id), src.Tombstones.At(id)
		switch {
		case slices.ContainsFunc(c.GetNames(), isName):
			src.removeCallID(c, name)
		case slices.ContainsFunc(b.GetNames(), isName):
			src.calls.tombstoneTable.Edit(b, func(b *fsmpb.Tombstone) { b.Names = withoutCallID(b.Names, src.Link.Name, name) })
		default:
			return
		}
	}
}

// MergeUnseen ends a call that a device has transferred or conferenced into another during a gap. A snapshot
// may have ended it already. The named variables of the older call win, as those of a primary call do.
func (src *Source) MergeUnseen(old *fsmpb.Call, into uint64, controller string, conference bool) {
	c, ok := src.Calls.Get(into)
	if !ok || len(c.Connections) == 0 {
		return
	}
	if left, live := src.Calls.Get(old.Id); live {
		src.edit(left).end(CauseTerminated)
	}
	d, data := src.edit(c), MergeData(old.Data, c.Data)
	if named := old.Data.GetNamed(); named != nil && old.Id < c.Id {
		data = MergeData(data, &fsmpb.CallData{Named: named})
	}
	d.c.Data, d.c.Merged = d.limitData(data), true
	d.addWithheld(old.WithheldParties...)
	d.addEarlierParties(old)
	if !sameData(c.Data, d.c.Data) {
		d.emitData(c.Connections[0].Device, d.c.Data)
	}
	d.put()
	src.Emit(&fsmpb.Record{Switch: src.Switch, Kind: &fsmpb.Record_UnseenMerger{UnseenMerger: &fsmpb.UnseenMerger{
		Call: old.Id, Into: into, Device: controller, Conference: conference,
	}}})
}
