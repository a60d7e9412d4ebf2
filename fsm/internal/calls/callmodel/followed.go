package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A softswitch reports its whole PBX, so its driver can follow a call from the first channel to the last
// hang-up. Each event of such a call has a Course.
//
// CSTA and Cisco clients know a call only while a monitored device is in it, and that is all that its
// connections show. Before and after, the call is unmonitored: it has no connections, and its events
// become records that only the journal reads. It keeps its ID and its attached data throughout.

func (src *Source) followsCalls() bool { return src.Level >= state.LevelFollowedCalls }

// followedEvent applies an event that has a course.
func (src *Source) followedEvent(e *fsmpb.CallEvent) Verdict {
	e, ok := src.resolveEvent(withValidParties(e))
	if !ok {
		src.Counters.Illegal++
		return Verdict{Class: Invalid}
	}
	c := src.follow(e.Subject.Call)
	if e.Via == "" && e.Type == fsmpb.EventType_CALL_CLEARED {
		src.endFollowed(c, src.followedCall(e.Course.Into), e.Course)
		return Verdict{Class: DataOnly}
	}
	if second := src.followedCall(e.GetSecondaryOld().GetCall()); state.IsUnmonitored(second) && second != c {
		src.endFollowed(second, c, nil) // clients must not receive its ID
	}
	unknown := c == nil || state.IsUnmonitored(c)
	if e.Via == "" || unknown && !src.reachesMonitor(e) {
		src.applyUnmonitored(c, e)
		return Verdict{Class: DataOnly}
	}
	if state.IsUnmonitored(c) {
		src.reveal(c, e)
	}
	src.course = e.Course
	v := src.CallEvent(e)
	src.course = nil
	if c = src.follow(e.Subject.Call); c != nil && v.Class == Impossible {
		src.applyUnmonitored(c, e) // its subject joined before the first monitored device
	}
	return v
}

// withValidParties returns an event whose course has only parties that a record can hold.
func withValidParties(e *fsmpb.CallEvent) *fsmpb.CallEvent {
	invalid := func(h *fsmpb.Hearer) bool { return !state.ValidName(h.GetDevice()) }
	if len(e.Course.Parties) <= state.MaxParties && !slices.ContainsFunc(e.Course.Parties, invalid) {
		return e
	}
	e = proto.CloneOf(e)
	parties := slices.DeleteFunc(e.Course.Parties, invalid)
	e.Course.Parties = parties[:min(len(parties), state.MaxParties)]
	return e
}

// followedCall returns the live call with a driver's ID, which is also its linkage ID, or nil. A call
// that has merged into another is not found.
func (src *Source) followedCall(name string) *fsmpb.Call {
	if c := src.Calls.At(src.CallFor(src.Link.Name, name)); c != nil && (c.Linkage == name || c.Linkage == "") {
		return c
	}
	if c := src.calls.ByLinkage(src.Switch, name); c != nil && c.Linkage == name {
		return c
	}
	return nil
}

// follow is followedCall, and marks the call as followed.
func (src *Source) follow(name string) *fsmpb.Call {
	c := src.followedCall(name)
	if c != nil && !c.Followed {
		src.calls.Edit(c, func(c *fsmpb.Call) { c.Followed = true })
	}
	return src.Calls.At(c.GetId())
}

// reachesMonitor reports whether a monitored device is in a call after an event, or has forwarded it.
func (src *Source) reachesMonitor(e *fsmpb.CallEvent) bool {
	return slices.ContainsFunc(e.Course.Parties, func(h *fsmpb.Hearer) bool {
		counts := h.State != fsmpb.ConnectionState_NULL || e.Type == fsmpb.EventType_DIVERTED
		return counts && src.Watched(src.Switch, h.Device) && !src.isExitedQueue(h, e)
	})
}

// isExitedQueue reports whether a party is a queue that only applications still see, until the reason for the
// caller's exit is known. A former party carries another's event only if no monitored one is left.
func (src *Source) isExitedQueue(h *fsmpb.Hearer, e *fsmpb.CallEvent) bool {
	viaFormerParty := e.Via != e.Subject.Device && e.HasLocal && e.Local == fsmpb.ConnectionState_NULL
	return src.Level >= state.LevelStatedExits && h.State == fsmpb.ConnectionState_QUEUED_STATE && viaFormerParty && !IsMerger(e.Type)
}

// reveal prepares an unmonitored call for the event with which it starts for clients.
func (src *Source) reveal(c *fsmpb.Call, e *fsmpb.CallEvent) {
	d := src.edit(c)
	d.c.Epoch = src.Epoch
	if e.Type == fsmpb.EventType_DIVERTED && state.IsDevice(e.Calling) { // as for the class InProgress
		d.addCaller(e, e.Subject.Device)
		src.calls.ExpireIn(c.Id, src.Settings.TombstoneMs)
	}
	d.put()
}

// hasLeftFollowed reports whether the driver no longer has a party in a call that it follows. The model
// forgets former parties while the call is unmonitored.
func (d *draft) hasLeftFollowed(party string) bool {
	return d.c.Followed && d.course != nil && !slices.ContainsFunc(d.course.Parties, func(h *fsmpb.Hearer) bool { return h.Device == party })
}

// hide takes the place of retire for a call whose end clients have received, while its driver follows it.
func (d *draft) hide() {
	was := d.c
	d.c = &fsmpb.Call{
		Id: was.Id, Switch: was.Switch, Names: was.Names, Linkage: was.Linkage, Joined: was.Joined, Epoch: was.Epoch, Followed: true,
		Calling: was.Calling, Called: was.Called, Withheld: was.Withheld, WithheldParties: was.WithheldParties, Data: AttachedData(was),
		BeganMs: was.BeganMs, BeganOffsetMs: was.BeganOffsetMs, Origin: was.Origin,
	}
	if d.put(); d.stuck {
		d.calls.notify.Alarms.StuckCallCleared(was.Switch)
	}
	d.calls.notify.Monitors.CallEnded(was, 0)
}

// addressFollowed decides who receives a record that the model has made for a followed call.
func (d *draft) addressFollowed(ch *callRecord) {
	if ch.Course == nil {
		ch.Course = &fsmpb.Course{Silent: d.hides}
	}
	if state.IsUnmonitored(d.c) {
		ch.record.Kind = &fsmpb.Record_Unmonitored{Unmonitored: &ch.CallChange}
	}
}

// applyUnmonitored passes an event to the journal. It creates the call if c is nil.
func (src *Source) applyUnmonitored(c *fsmpb.Call, e *fsmpb.CallEvent) {
	var d *draft
	if c != nil {
		d = src.edit(c)
	} else {
		d = src.newCall(e.Subject.Call)
		d.c.Followed = true
	}
	if state.IsUnmonitored(d.c) {
		d.setCallID(e.Subject.Call)
		d.setLinkage(e.Linkage)
		updateParty(&d.c.Calling, e.Calling)
		updateParty(&d.c.Called, e.Called)
	}
	d.addWithheld(e.Withheld...)
	d.addAttached(e)
	d.put()
	ch := &src.recordOf(e, e.Subject.Device, true).CallChange
	ch.Course, ch.Private = e.Course, nil
	ch.Data, _ = limitData(e.Data, int(src.Settings.CallDataBytes))
	if c == nil {
		ch.Named = d.c.Names[0]
	}
	d.emitUnmonitored(ch)
}

func (d *draft) emitUnmonitored(ch *fsmpb.CallChange) {
	ch.Call = d.c.Id
	withhold(d.c, ch)
	d.Emit(&fsmpb.Record{Switch: d.c.Switch, Kind: &fsmpb.Record_Unmonitored{Unmonitored: ch}})
}

// endFollowed applies the driver's end of a call, whose last party may have joined another. Any argument
// may be nil.
func (src *Source) endFollowed(c, into *fsmpb.Call, end *fsmpb.Course) {
	if c == nil {
		return
	}
	ch := &fsmpb.CallChange{Type: fsmpb.EventType_CALL_CLEARED, Course: new(fsmpb.Course)}
	if src.RecordsOnlyShown(c.Switch) {
		ch.Course.Unseen, ch.Course.HangUps = end.GetUnseen(), end.GetHangUps()
	}
	if into != c {
		ch.ResultCall = into.GetId()
	}
	d := src.edit(c)
	d.emitUnmonitored(ch)
	d.unfollow()
}

// unfollow retires an unmonitored call, and leaves any other to its monitors.
func (d *draft) unfollow() {
	if state.IsUnmonitored(d.c) {
		d.retire(0)
		return
	}
	d.c.Followed = false
	d.put()
}

// endUnmonitored is end for an unmonitored call. Of the model's reasons, only linger applies to it.
func (d *draft) endUnmonitored() {
	if d.lingered {
		d.continues = true
		d.lose()
	}
}

// lose ends the following of a call whose end the driver has not seen.
func (d *draft) lose() {
	if d.Level >= state.LevelUnlistedCalls && !state.IsUnmonitored(d.c) && !d.calls.HasWatchedParty(d.c) {
		d.end(CauseTerminated) // it was on its way to another device, so no snapshot decides it
	}
	if state.IsUnmonitored(d.c) {
		d.emitUnmonitored(&fsmpb.CallChange{Type: fsmpb.EventType_CALL_CLEARED, Cause: CauseTerminated, Reconstructed: true, Course: new(fsmpb.Course)})
	}
	d.unfollow()
}

// FollowedCalls ends the followed calls that the driver no longer has.
func (src *Source) FollowedCalls(list *fsmpb.FollowedCalls) {
	if !src.followsCalls() {
		return
	}
	listed := make(map[uint64]bool) // never ranged over
	for _, name := range list.GetCalls() {
		listed[src.follow(name).GetId()] = true
	}
	for _, c := range state.OfSwitch(src.Calls.Values(), src.Switch) {
		name := c.Linkage
		if name == "" && len(c.Names) > 0 { // a response has announced it
			name = c.Names[0].Call
		}
		if c.Followed && !listed[c.Id] && name >= list.GetFrom() && (list.GetBefore() == "" || name < list.GetBefore()) {
			src.edit(c).lose()
		}
	}
}
