package callmodel

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch's call ID is valid on one link, in one epoch and in those that inherit it. A call without a
// valid ID is unidentified. On a switch that reuses IDs, package tracks identifies it or releases its
// old ID before the model receives a fact with that ID.

// callIDsPerLink bounds the switch's call IDs that a call keeps per link.
const callIDsPerLink = 2

// Resolve returns the live or recently ended call with a switch's call ID, following mergers, or 0.
func (t *Calls) Resolve(link, switchCall string) uint64 {
	return t.Successor(t.CallFor(link, switchCall))
}

// Successor follows a retired call to the call that it merged into.
func (t *Calls) Successor(id uint64) uint64 {
	for range 16 {
		b, ok := t.Tombstones.Get(id)
		if !ok || b.Into == 0 {
			return id
		}
		id = b.Into
	}
	return id
}

// Expect is Resolve, but creates a call without parties if there is none, because a response may
// precede the call's first event. That call expires unless an event follows.
func (t *Calls) Expect(l *fsmpb.Link, switchCall, caller, called string) uint64 {
	if id := t.Resolve(l.Name, switchCall); id != 0 || !state.ValidName(switchCall) {
		return id
	}
	src := t.Source(l.Switch, l, l.Epoch, l.LastOrdinal)
	return src.announce(switchCall, caller, called)
}

// ExpectRequested is Expect for the call that a request of a time has made. The switch may have given
// it the ID of an earlier call.
func (t *Calls) ExpectRequested(l *fsmpb.Link, switchCall, caller, called string, requestedMS int64) uint64 {
	src, id := t.Source(l.Switch, l, l.Epoch, l.LastOrdinal), t.CallFor(l.Name, switchCall)
	if id == 0 || !src.TracksGaps() {
		return t.Expect(l, switchCall, caller, called)
	}
	same := src.CallIDCurrent(id, switchCall)
	leftSinceRequest := func(gone []*fsmpb.Connection) bool { return state.ConnIn(gone, caller).GetSinceMs() >= requestedMS }
	if c, live := t.Calls.Get(id); live {
		x := state.ConnOf(c, caller)
		same = same && (c.BeganMs >= requestedMS || x != nil || leftSinceRequest(c.Gone)) || x.GetState() == fsmpb.ConnectionState_INITIATED
	} else {
		b := t.Tombstones.At(id)
		same = same && leftSinceRequest(b.GetGone()) && cmp.Or(b.GetCalling(), caller) == caller
	}
	if same {
		return t.Successor(id)
	}
	if src.keepsCallID(t.Calls.At(id), switchCall) {
		return src.announceWithoutID(switchCall, caller, called)
	}
	return src.announce(switchCall, caller, called)
}

func (src *Source) announce(switchCall, caller, called string) uint64 {
	return src.newCall(switchCall).putAnnounced(caller, called)
}

// putAnnounced stores a new call without parties, and returns its ID.
func (d *draft) putAnnounced(caller, called string) uint64 {
	if d.Level >= state.LevelExpectedCall {
		d.c.Calling, d.c.Called = state.DeviceParty(caller), state.DeviceParty(called)
	}
	d.put()
	d.calls.ExpireIn(d.c.Id, d.Settings.TombstoneMs)
	return d.c.Id
}

// findCallID returns the entry of a switch's call ID on a link, or nil.
func findCallID(names []*fsmpb.CallName, link, name string) *fsmpb.CallName {
	for _, n := range names {
		if n.Link == link && n.Call == name {
			return n
		}
	}
	return nil
}

// HasCurrentID reports whether a call has a valid ID on the fact's link.
func (src *Source) HasCurrentID(c *fsmpb.Call) bool {
	return state.HasID(c, src.Link.GetName(), src.NameEpoch())
}

// setCallID makes name the call's newest ID on the fact's link, takes it from any other call, and
// emits a Renamed record if it is new.
func (d *draft) setCallID(name string) {
	link, epoch, was := d.Link.Name, d.NameEpoch(), d.c.Names
	if len(was) > 0 && was[0].Link == link && was[0].Call == name && was[0].Epoch == epoch {
		return
	}
	d.takeCallID(name)
	d.c.Names = []*fsmpb.CallName{{Link: link, Call: name, Epoch: epoch}}
	from, onLink := "", 1
	for _, n := range was {
		switch {
		case n.Link != link:
			d.c.Names = append(d.c.Names, n)
		case n.Call != name:
			from = cmp.Or(from, n.Call)
			// After a reconnection the switch may give the old ID to another call.
			if n.Epoch == epoch && onLink < callIDsPerLink {
				d.c.Names = append(d.c.Names, n)
				onLink++
			}
		}
	}
	if d.existed && findCallID(was, link, name) == nil {
		if from == "" && len(was) > 0 {
			from = was[0].Call // on another link
		}
		d.Counters.Renamed++
		d.Emit(&fsmpb.Record{Switch: d.Switch, Kind: &fsmpb.Record_Renamed{Renamed: &fsmpb.CallsRenamed{
			Call: d.c.Id, Link: link, From: from, To: name,
		}}})
	}
}

// takeCallID removes a switch's call ID from another live call.
func (d *draft) takeCallID(name string) {
	if c, ok := d.Calls.Get(d.CallFor(d.Link.Name, name)); ok && c.Id != d.c.Id {
		d.removeCallID(c, name)
	}
}

func (src *Source) removeCallID(c *fsmpb.Call, name string) {
	src.calls.Edit(c, func(c *fsmpb.Call) { c.Names = withoutCallID(c.Names, src.Link.Name, name) })
	if src.IsCurrentID(c, name) {
		src.calls.cancelReturn(c.Id)
	}
}

func withoutCallID(names []*fsmpb.CallName, link, name string) []*fsmpb.CallName {
	return slices.DeleteFunc(slices.Clone(names), func(n *fsmpb.CallName) bool { return n.Link == link && n.Call == name })
}

// unidentifiedCalls lists the devices' unidentified calls by ID.
func (src *Source) unidentifiedCalls(devices ...string) []*fsmpb.Call {
	var ids []uint64
	for _, id := range devices {
		if d, ok := src.DeviceByID(src.Switch, id); ok {
			ids = append(ids, d.Calls...)
		}
	}
	return src.unidentified(ids, func(*fsmpb.Call) bool { return true })
}

// unidentified selects the unidentified calls among ids that also satisfy a condition, by ID.
func (src *Source) unidentified(ids []uint64, also func(*fsmpb.Call) bool) (out []*fsmpb.Call) {
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if c, ok := src.Calls.Get(id); ok && isUnidentified(src, c) && also(c) {
			out = append(out, c)
		}
	}
	return out
}

// transferredBy reports whether a party made a call's last transfer.
func (t *Calls) transferredBy(c *fsmpb.Call, p *fsmpb.Party) bool {
	return t.Level >= state.LevelTransferrerAsCaller && c.Merged && state.IsDevice(p) && state.IsParty(c.LastRedirection, p.Id)
}

// formatCallIDs formats each link's newest ID of a call, for log record 37205.
func formatCallIDs(c *fsmpb.Call) string {
	var list []string
	seen := ""
	for _, n := range c.Names {
		if n.Link != seen {
			list = append(list, n.Link+":"+strconv.Quote(n.Call))
			seen = n.Link
		}
	}
	return strings.Join(list, " ")
}

// KeepCallIDs validates the call IDs that a hot standby learnt before its epoch began, except those
// of calls that may have ended in a gap.
func (src *Source) KeepCallIDs(known []*fsmpb.KnownCall) {
	for _, k := range known {
		c, ok := src.Calls.Get(src.calls.Successor(k.Call))
		holder := src.Calls.At(src.CallFor(src.Link.Name, k.Name))
		if src.RanksCalls && src.ReusesCallIDs && src.IsCurrentID(holder, k.Name) && src.observed(holder) {
			continue // a decision is never revised
		}
		if ok && state.ValidName(k.Name) && (!src.TracksGaps() || src.observed(c) || !src.calls.HasWatchedParty(c)) {
			d := src.edit(c)
			d.setCallID(k.Name)
			d.put()
		}
	}
}

// StartEmptyCall creates a call without parties, which takes a switch's call ID from an ended call.
// It expires unless an event follows.
func (src *Source) StartEmptyCall(callID string) uint64 {
	d := src.newCall(callID)
	d.put()
	src.calls.ExpireIn(d.c.Id, src.Settings.TombstoneMs)
	return d.c.Id
}

// IsAnotherCall reports whether a live call, which has the switch's ID of an earlier one, differs from
// it in its linkage ID or its caller. If neither is known, a gap at one of its parties decides. The
// model may still have the earlier call, if it has yet to learn of its end.
func (src *Source) IsAnotherCall(c *fsmpb.Call, earlier uint64) bool {
	live, b := src.Calls.At(earlier), src.Tombstones.At(earlier)
	linked, caller := matchLinkage(c, cmp.Or(live.GetLinkage(), b.GetLinkage())), cmp.Or(live.GetCalling().GetId(), b.GetCalling())
	switch {
	case linked != 0:
		return linked < 0
	case caller != "" && state.IsDevice(c.Calling):
		wasParty := live != nil && wasInCall(live, c.Calling.Id) || state.ConnIn(b.GetGone(), c.Calling.Id) != nil
		return c.Calling.Id != caller && !wasParty
	}
	return slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool { return src.InGap(x.Device) })
}

// namesNewCaller reports whether an event's calling party has never been in a call.
func (src *Source) namesNewCaller(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if !differentDevices(e.Calling, c.Calling) {
		return false
	}
	return !wasInCall(c, e.Calling.Id) && !passesOnForEarlierParty(c, e) && !src.calls.transferredBy(c, e.Calling)
}

// LeftSince reports whether a device has left an ended call with the present fact or a later one. It
// was then still in that call when a held event occurred.
func (src *Source) LeftSince(ended uint64, device string) bool {
	gone := state.ConnIn(src.Tombstones.At(ended).GetGone(), device)
	return gone.GetEndHeard() && touchedSince(src, gone, src.Ordinal-1)
}
