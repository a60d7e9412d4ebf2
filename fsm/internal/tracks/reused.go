package tracks

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/identity"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A monitor without a gap keeps the IDs of its calls valid, because it would report their end. But a link can stop
// its events unnoticed, and that gap is then found at one device after another. A switch does not reuse an ID while
// a monitor still has events under it, so a reused ID shows that the earlier call's monitors have a gap too.

// voidReusedIDs voids each ID under which the snapshot of a device in a gap lists another call.
func (t *Tracks) voidReusedIDs(src *callmodel.Source, r *row) {
	s := r.Fact.GetDeviceSnapshot()
	if t.Level < state.LevelReuseShowsGap || !s.GetCallsKnown() || !src.InGap(r.Device) {
		return
	}
	p := pass{Tracks: t, src: src}
	for _, listed := range s.Calls {
		if !slices.Contains(r.Calls, listed.GetCall()) || t.WaitsUnder(src.Switch, listed.Call) {
			continue
		}
		c := t.Calls.At(t.CallFor(src.Link.Name, listed.Call))
		observers := devicesWithoutGap(src, c)
		if len(observers) == 0 || !src.IsCurrentID(c, listed.Call) || changedSince(src, c, s.Began) {
			continue
		}
		if !p.listsAnotherCall(r.Device, listed, c) {
			continue
		}
		p.void(listed.Call)
		for _, device := range observers {
			src.BeginGap(device)
		}
	}
}

// devicesWithoutGap returns the monitored parties of a call that have no gap. The call may be nil.
func devicesWithoutGap(src *callmodel.Source, c *fsmpb.Call) (devices []string) {
	for _, x := range c.GetConnections() {
		if src.HasNoGap(x.Device) {
			devices = append(devices, x.Device)
		}
	}
	return devices
}

// changedSince reports whether a call has had an event after an ordinal of the present epoch.
func changedSince(src *callmodel.Source, c *fsmpb.Call, ordinal uint64) bool {
	return slices.ContainsFunc(slices.Concat(c.Connections, c.Gone), func(x *fsmpb.Connection) bool {
		return x.Epoch == src.Epoch && x.Ordinal > ordinal
	})
}

// listsAnotherCall reports whether an entry of a device's snapshot cannot be the call c. The snapshot may have
// overtaken a transfer, which keeps the caller, an external party or the linkage ID of one of its two calls.
func (p *pass) listsAnotherCall(device string, listed *fsmpb.SnapshotCall, c *fsmpb.Call) bool {
	if listed.Linkage != "" && c.Linkage != "" {
		isKnown := func(linkage string) bool {
			return len(p.CallsWithTrait(state.LinkageTrait(c.Switch, linkage))) > 0
		}
		return !isKnown(listed.Linkage) && !slices.ContainsFunc(listed.Joined, isKnown)
	}
	var earlier orphan
	p.describeModel(&earlier, c)
	later := newTrack(listed.Call, false)
	later.addListing(p.src, device, listed)

	keepsCaller := later.Calling != "" && later.Calling == earlier.Calling
	keepsExternalParty := slices.ContainsFunc(later.Parties, func(party identity.Party) bool {
		return !party.DN && (earlier.Has(party.Name) || earlier.Has(party.Alias))
	})
	return !keepsCaller && !keepsExternalParty && !later.MayContinue(&earlier.Orphan)
}
