package streams

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below LevelCallIdentity, the relay tells a reused call ID from a late copy after the model has, and
// weighs the model's conclusion against its streams.

// legacyResolve is resolve.
func (t *Relay) legacyResolve(name string, e *fsmpb.CallEvent) *fsmpb.RelayedCall {
	src := t.src
	bearer, c := t.CallFor(src.Link.Name, name), t.byCallID(name)
	if src.TracksGaps() && !src.CallIDCurrent(bearer, name) { // an ID from before a gap may mean any call
		bearer = 0
	}
	refuted := t.refutes(e, c)
	if refuted && bearer == c.Model || t.refutes(e, t.RelayedCalls.At(bearer)) {
		bearer = 0
	}
	if refuted {
		c = nil
	}
	if src.TracksGaps() && !t.current(c) {
		ownEvent := e != nil && src.SubjectOf(e) == t.via // so its call has a monitored party
		if (bearer == 0 || bearer != c.GetModel()) && (ownEvent || !t.followed(c)) && !t.foundAgain(c, t.Calls.At(bearer)) {
			c = nil
		}
	}
	model := bearer
	if model == 0 {
		model = t.calls.ByLinkage(src.Switch, e.GetLinkage()).GetId()
	}
	if c == nil && t.RelayedCalls.At(model) == nil {
		c = t.announcedBeforeGap(t.Calls.At(model))
	}
	switch same := t.RelayedCalls.At(model); {
	case c != nil && (model == 0 || model == c.Model || t.foundAgain(c, t.Calls.At(model))), c != nil && t.current(c) && !t.reused(c, model, e):
		if src.TracksGaps() && c.Model != 0 && t.Calls.At(model) == nil {
			model = 0 // held events may still show that the ended call was another
		}
		return t.bind(c, name, model)
	case model != 0 && same == nil:
		return t.bind(&fsmpb.RelayedCall{Id: model, Switch: src.Switch}, name, model)
	case (same.GetName() != nil || src.TracksGaps() && state.Ongoing(same)) && !t.current(same): // another call may have taken its old ID
		return t.bind(same, name, model)
	case bearer != 0 && t.Calls.At(bearer) == nil && !callmodel.Clears(e.GetType()):
		id := src.StartEmptyCall(name)
		return t.bind(&fsmpb.RelayedCall{Id: id, Switch: src.Switch}, name, id)
	}
	t.Counters.Call++
	return t.bind(&fsmpb.RelayedCall{Id: t.Counters.Call, Switch: src.Switch}, name, model)
}

// refutes reports whether an event shows another call than c, which no stream observes, whatever the
// model has concluded. Without a gap, a lagging monitor may still start a consultation that has merged into c.
func (t *Relay) refutes(e *fsmpb.CallEvent, c *fsmpb.RelayedCall) bool {
	if e == nil || c == nil || !t.src.TracksGaps() || t.observed(c) {
		return false
	}
	dials := callmodel.Originates(e.Type) && t.src.SubjectOf(e) == t.via
	switch linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); {
	case linked > 0 || slices.Contains(t.Calls.At(c.Model).GetJoined(), e.Linkage):
		return false
	case dials && hasHungUp(state.PartIn(c, t.via)):
		return true
	case linked == 0:
		return false
	}
	d, _ := t.DeviceByID(c.Switch, t.via)
	return !t.src.HasNoGap(t.via) || dials && len(t.callsOf(d)) == 0
}

// unbindEnded takes a switch's ID from a call in which every monitored party has hung up, before a
// merger names it. The ID has probably been reused at a device without a monitor.
func (t *Relay) unbindEnded(name string) {
	c := t.byCallID(name)
	remains := func(p *fsmpb.RelayedPart) bool { return !hasHungUp(p) }
	ended := len(c.GetParts()) > 0 && !slices.ContainsFunc(c.Parts, remains) && t.Calls.At(c.Model) == nil
	if ended && t.src.TracksGaps() && !t.followed(c) && !t.lagsBehindEnd(c) {
		t.edit(c, func(c *fsmpb.RelayedCall) { c.Name = nil })
	}
}

// endedUnmodelled reports whether streams have carried a call to its end that the model never had.
func (t *Relay) endedUnmodelled(c *fsmpb.RelayedCall) bool {
	return c.Model == 0 && len(c.Parts) > 0 && !state.Ongoing(c) && !t.precedesMerger(c)
}

// precedesMerger reports whether the present stream has yet to carry the start of a call that a merger
// has retired on another stream. Its device is a party of that merger, so its monitor lags.
func (t *Relay) precedesMerger(c *fsmpb.RelayedCall) bool {
	if c.Merger == nil || t.TimeMS >= c.KeepMs || state.PartIn(c, t.via) != nil || !t.src.HasNoGap(t.via) {
		return false
	}
	result := t.RelayedCalls.At(c.Merger.ResultCall)
	listed := func(p *fsmpb.RelayedPart) bool { return otherState(p, t.via) != fsmpb.ConnectionState_NULL }
	return t.via == c.Merger.Device || state.PartIn(result, t.via) == nil && slices.ContainsFunc(result.GetParts(), listed)
}

// reused reports whether the model takes an event for a new call under an ended call's ID. A call
// that returns, or a monitor that lags, keeps the binding.
func (t *Relay) reused(c *fsmpb.RelayedCall, model uint64, e *fsmpb.CallEvent) bool {
	unobserved := t.src.TracksGaps() && c.Model != 0 && !t.observed(c)
	if state.Ongoing(c) && !unobserved {
		return false
	}
	if t.Calls.At(model) == nil { // the later call can have ended while its events were held
		return t.src.TracksGaps() && callmodel.CanStartCall(e.GetType()) && t.src.LeftSince(model, t.via) && t.hasOtherCaller(c, e)
	}
	if t.src.TracksGaps() && (t.endedUnmodelled(c) || callerHasLeft(c, t.Calls.At(model)) || t.src.IsAnotherCall(t.Calls.At(model), c.Model)) {
		return true
	}
	if e == nil || c.Model == 0 {
		return false
	}
	if linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); linked != 0 {
		return linked < 0
	}
	return !t.lagsBehindEnd(c) && (callmodel.Originates(e.Type) || e.Cause == callmodel.CauseNewCall)
}

// lagsBehindEnd reports whether the present stream has yet to carry the start of an ended call that its
// device was in.
func (t *Relay) lagsBehindEnd(c *fsmpb.RelayedCall) bool {
	return state.PartIn(c, t.via) == nil && state.ConnIn(t.Tombstones.At(c.Model).GetGone(), t.via) != nil && t.TimeMS < c.KeepMs
}

// callerHasLeft reports whether the caller of the model's call has hung up in c, according to its own stream.
func callerHasLeft(c *fsmpb.RelayedCall, model *fsmpb.Call) bool {
	p := state.PartIn(c, model.Calling.GetId())
	return hasHungUp(p) && state.ConnOf(model, p.Device) != nil
}

// hasOtherCaller reports whether an event names another calling party than a call has had.
func (t *Relay) hasOtherCaller(c *fsmpb.RelayedCall, e *fsmpb.CallEvent) bool {
	caller := t.callerOf(c)
	return caller != "" && state.IsDevice(e.Calling) && t.DeviceID(c.Switch, e.Calling.Id) != caller
}
