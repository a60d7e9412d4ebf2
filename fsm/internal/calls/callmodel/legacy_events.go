package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Below LevelCallIdentity, the model itself looks for the call that an event continues after a gap.

// legacyMatchUnknown classifies an event whose call ID is new on this link. After a failover it may
// still continue a call that has no ID in this epoch yet.
func (src *Source) legacyMatchUnknown(e *fsmpb.CallEvent) callMatch {
	m := callMatch{event: e, device: src.subjectDevice(nil, e)}
	if c := src.knownByContinuity(e); c != nil {
		return callMatch{event: e, call: c, device: src.resolveExternal(c, e, src.subjectDevice(c, e))}
	}
	switch m.call = src.soleCandidate(m.device, e); {
	case m.call != nil:
	case src.startsInProgress(e, m.device):
		m.class = InProgress
	case !CanStartCall(e.Type) || !state.ValidName(m.device):
		m.class = Unmatched
	default:
		switch c, ambiguous := src.findContinued(e, m.device); {
		case c != nil:
			m.call, m.device = c, src.subjectDevice(c, e)
		case ambiguous:
			m.class = Ambiguous
		default:
			m.class = NewCall
		}
	}
	return m
}

// callIDConfirmed reports whether an event's call ID means call c. A valid ID does. An ID from an
// earlier epoch must be confirmed by the linkage ID, by the caller, or by the device if it has no
// other unidentified call.
func (src *Source) callIDConfirmed(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	n, linked := findCallID(c.Names, src.Link.Name, e.Subject.Call), matchLinkage(c, e.Linkage)
	switch {
	case !CanStartCall(e.Type) && src.InGap(e.Via) && src.showsAnotherCall(c, e):
		return false
	case n == nil || n.Epoch == src.NameEpoch():
		return true
	case len(c.Connections) == 0: // it waits for its first event
		return !src.TracksGaps() || linked > 0 || state.IsParty(c.Calling, cmp.Or(e.Calling.GetId(), dev))
	case linked != 0:
		return linked > 0
	case state.BothKnown(c.Calling, e.Calling) && c.Calling.Id == e.Calling.Id:
		mayHaveEnded := src.InGap(e.Via) || src.TracksGaps() && src.calls.HasWatchedParty(c) && !src.observed(c)
		return !mayHaveEnded || c.Merged || !differentDevices(c.Called, e.Called)
	case !wasInCall(c, dev), state.BothKnown(c.Calling, e.Calling) && !c.Merged:
		return false
	case src.awaitsIdentity(c, e), src.InGap(e.Via) && !src.mayReport(c.Connections, c.Gone, e.Via):
		return false
	}
	return !slices.ContainsFunc(src.unidentifiedCalls(dev, e.Via), func(o *fsmpb.Call) bool { return o.Id != c.Id })
}

// mayReport reports whether a device in a gap is in a call, or has left it since its monitor started
// and has yet to report that.
func (src *Source) mayReport(conns, gone []*fsmpb.Connection, device string) bool {
	left := state.ConnIn(gone, device)
	return state.ConnIn(conns, device) != nil || left != nil && left.Epoch == src.Epoch && !left.EndHeard
}

// showsAnotherCall reports whether an event names a new caller under the ID of a call that can have
// ended unseen.
func (src *Source) showsAnotherCall(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if src.RanksCalls {
		return false
	}
	return src.TracksGaps() && matchLinkage(c, e.Linkage) <= 0 && src.namesNewCaller(c, e) && (!src.observed(c) || !src.CallIDCurrent(c.Id, e.Subject.Call))
}

// refuteCallID takes an event's call ID from the call that had it, if the event shows another call.
// Later events of that one, such as its end, are then not taken for the old call's.
func (src *Source) refuteCallID(e *fsmpb.CallEvent) {
	if c, ok := src.Calls.Get(src.CallFor(src.Link.Name, e.Subject.Call)); ok && src.showsAnotherCall(c, e) {
		src.removeCallID(c, e.Subject.Call)
	}
}

// soleCandidate returns the call that a Held or Retrieved with an unknown call ID must mean: the
// device's only unidentified call, if it is in the state that the event leaves.
func (src *Source) soleCandidate(dev string, e *fsmpb.CallEvent) *fsmpb.Call {
	if src.Level < state.LevelHoldIdentifiesCall || e.Type != fsmpb.EventType_HELD && e.Type != fsmpb.EventType_RETRIEVED {
		return nil
	}
	from := fsmpb.ConnectionState_HOLD
	if e.Type == fsmpb.EventType_HELD {
		from = fsmpb.ConnectionState_CONNECTED
	}
	list := src.unidentifiedCalls(dev)
	if len(list) != 1 || state.ConnOf(list[0], dev).GetState() != from || matchLinkage(list[0], e.Linkage) < 0 {
		return nil
	}
	if e.Linkage == "" && src.awaitsIdentity(list[0], e) {
		return nil
	}
	return list[0]
}

// findContinued returns the unidentified call that a start event with an unknown call ID continues.
// The second result means that there may be one, but only a snapshot can decide.
func (src *Source) findContinued(e *fsmpb.CallEvent, dev string) (*fsmpb.Call, bool) {
	var others []string
	for _, p := range []*fsmpb.Party{e.Calling, e.LastRedirection} {
		if state.IsDevice(p) {
			others = append(others, p.Id)
		}
	}
	var sure, maybe []*fsmpb.Call
	list := src.unidentifiedCalls(append(others, dev, e.Via)...)
	for _, c := range src.callsElsewhere(dev, &fsmpb.Call{Switch: src.Switch, Calling: e.Calling, Linkage: e.Linkage}) {
		if !slices.ContainsFunc(list, func(o *fsmpb.Call) bool { return o.Id == c.Id }) {
			list = append(list, c)
		}
	}
	for _, c := range list {
		switch src.continuesCall(c, e, dev) {
		case 1:
			sure = append(sure, c)
		case 0:
			maybe = append(maybe, c)
		}
	}
	if len(sure) == 1 {
		return sure[0], false
	}
	return nil, len(sure)+len(maybe) > 0
}

// continuesCall decides whether a start event continues a call: 1 yes, -1 no, 0 perhaps.
func (src *Source) continuesCall(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) int {
	if a := matchLinkage(c, e.Linkage); a != 0 {
		return a
	}
	x := state.ConnOf(c, dev)
	if Originates(e.Type) {
		if x.GetState() == fsmpb.ConnectionState_INITIATED && (!src.InGap(dev) || !differentDevices(c.Called, e.Called)) {
			return 1
		}
		return -1
	}
	sameCaller := src.calls.mayBeCalling(c, e.Calling)
	sure := sameCaller && state.IsParty(c.Calling, e.Calling.Id) // a transferring party may call again
	if state.BothKnown(c.Calling, e.Calling) && !sameCaller && state.ConnOf(c, e.Calling.Id) == nil {
		return -1
	}
	passedOn := state.IsDevice(e.LastRedirection) && wasInCall(c, e.LastRedirection.Id)
	beyondNetwork := x.GetState() == fsmpb.ConnectionState_CONNECTED && !c.Answered && e.Type == fsmpb.EventType_DELIVERED
	switch {
	case beyondNetwork && sure && src.TracksGaps() && !src.Watched(src.Switch, dev):
		return 1
	case x != nil && x.State != fsmpb.ConnectionState_ALERTING && x.State != fsmpb.ConnectionState_QUEUED_STATE:
		return -1
	case (x != nil || passedOn) && sure:
		return 1
	case x != nil, passedOn:
		return 0
	case sameCaller && (src.calls.transferredBy(c, e.Calling) || state.ConnOf(c, e.Calling.Id) != nil) && !differentDevices(c.Called, e.Called):
		return 0 // it may have been redirected more than once
	}
	return -1
}

// mayBeCalling reports whether a switch may name a party as a call's caller: it called, or
// transferred the call.
func (t *Calls) mayBeCalling(c *fsmpb.Call, p *fsmpb.Party) bool {
	return state.IsDevice(p) && state.IsParty(c.Calling, p.Id) || t.transferredBy(c, p)
}

// AddCallID gives an unidentified call, live or ended, the switch's ID that a stream has found for it.
func (src *Source) AddCallID(id uint64, name string) {
	if src.CallIDCurrent(src.CallFor(src.Link.Name, name), name) {
		return
	}
	if c, live := src.Calls.Get(id); live && !src.HasCurrentID(c) {
		d := src.edit(c)
		d.setCallID(name)
		d.put()
	} else if b, ended := src.Tombstones.Get(id); ended && src.CallFor(src.Link.Name, name) == 0 {
		b = proto.CloneOf(b)
		b.Names = append(b.Names, &fsmpb.CallName{Link: src.Link.Name, Call: name, Epoch: src.NameEpoch()})
		src.calls.tombstoneTable.Put(b)
	}
}

// identifyOldCall gives a call ID that is new in this epoch to the controller's only unidentified
// call that has all the parties listed under that ID.
func (j *merger) identifyOldCall(name string) {
	if id := j.CallFor(j.Link.Name, name); !state.ValidName(name) || id != 0 && j.CallIDCurrent(id, name) {
		return
	}
	devices := slices.DeleteFunc(j.PartiesFrom(j.e, name), func(id string) bool { return id == j.controller })
	if len(devices) == 0 {
		return
	}
	found := slices.DeleteFunc(j.unidentifiedCalls(j.controller), func(c *fsmpb.Call) bool {
		return slices.ContainsFunc(devices, func(id string) bool { return state.ConnOf(c, id) == nil })
	})
	if len(found) == 1 && !j.refutedByLinkage(found[0], name) {
		d := j.edit(found[0])
		d.setCallID(name)
		d.put()
	}
}

// refutedByLinkage reports whether, after a gap, the linkage ID of the call that survives under an ID
// is neither c's nor that of any other known call. Its parties may then have met again.
func (j *merger) refutedByLinkage(c *fsmpb.Call, name string) bool {
	return j.InGap(j.controller) && name == ResultCallID(j.e) && matchLinkage(c, j.e.Linkage) < 0 && j.calls.ByLinkage(j.Switch, j.e.Linkage) == nil
}
