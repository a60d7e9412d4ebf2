package streams

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch may reuse a call ID as soon as every monitor has sent its events. One life of an ID lasts while
// a stream has a connection in it. A later message under that ID comes from a monitor that lags, or its
// call has returned from an unmonitored device, or it is about another call. This file decides which,
// before the model receives the fact. For another call, the model and the streams both forget the ID.

// SeparateLives forgets each call ID that the present fact uses for another call than before.
func (t *Relay) SeparateLives(f *fsmpb.Fact) {
	e, o := f.GetCall(), f.GetOutcome()
	switch t.via = t.DeviceID(t.src.Switch, ViaOf(f)); {
	case !t.Relayed(t.src.Switch):
	case callmodel.IsMerger(e.GetType()):
		if !t.copiesMerger(e) {
			for _, name := range []string{e.Subject.GetCall(), e.SecondaryOld.GetCall(), callmodel.ResultCallID(e)} {
				t.forgetUnless(name, func(c *fsmpb.RelayedCall) bool { return t.mergerContinues(c, e, name) })
			}
		}
	case e != nil:
		t.forgetUnless(e.Subject.GetCall(), func(c *fsmpb.RelayedCall) bool { return t.eventContinues(c, e) })
	case f.GetRouteRequested() != nil:
		q := f.GetRouteRequested()
		t.forgetUnless(q.Call.GetCall(), func(c *fsmpb.RelayedCall) bool {
			return t.returnsWith(c, q.Calling) || t.awaits(c, t.partyID(q.Calling))
		})
	case f.GetDeviceSnapshot() != nil:
		s := f.GetDeviceSnapshot()
		inSpan := func(p *fsmpb.RelayedPart) bool { return changedSince(p, f.Epoch, s.Began) }
		t.separateListed(s, func(c *fsmpb.RelayedCall, _ string) bool { return slices.ContainsFunc(c.Parts, inSpan) })
	case o != nil && t.Intents.At(o.Intent) != nil:
		t.separateResponse(t.Intents.At(o.Intent), f)
	}
}

// changedSince reports whether a stream has carried a call's event after an ordinal. The part may be nil.
func changedSince(p *fsmpb.RelayedPart, epoch, ordinal uint64) bool {
	return p.GetEpoch() == epoch && p.GetOrdinal() > ordinal
}

// separateResponse is SeparateLives for a response, which may precede or follow the events of its request.
func (t *Relay) separateResponse(i *fsmpb.Intent, f *fsmpb.Fact) {
	o := f.GetOutcome()
	sinceRequest := func(p *fsmpb.RelayedPart) bool { return p.GetTimeMs() > i.DueMs-t.Settings.IntentMs }
	t.separateListed(o.Reported, func(c *fsmpb.RelayedCall, device string) bool {
		if t.Level < state.LevelQuerySpans {
			return sinceRequest(state.PartIn(c, device))
		}
		return changedSince(state.PartIn(c, device), f.Epoch, o.Reported.Began) // the request may have waited for the link
	})
	t.forgetUnless(o.Connection.GetCall(), func(c *fsmpb.RelayedCall) bool {
		switch service := i.Request.GetService(); {
		case slices.Contains(i.Request.GetRelay().GetCalls(), c.Id):
			return true
		case service == fsmpb.Service_MAKE_CALL, service == fsmpb.Service_CONSULTATION_CALL:
			return c.Id > i.LastCall && t.mayBeMadeBy(c, i.Request)
		}
		return t.goesOnElsewhere(c) || slices.ContainsFunc(c.Parts, sinceRequest)
	})
}

// mayBeMadeBy reports whether a call fits a request for a new one. Events may give the caller's public number.
func (t *Relay) mayBeMadeBy(c *fsmpb.RelayedCall, q *fsmpb.Request) bool {
	device := t.DeviceID(c.Switch, cmp.Or(q.Device, q.First.GetDevice()))
	witness := device
	if !t.Watched(c.Switch, device) {
		witness = t.DeviceID(c.Switch, q.Destination)
	}
	return t.isCaller(c, device) || state.PartIn(c, witness) != nil && !t.Watched(c.Switch, c.Calling)
}

// forgetUnless forgets a call ID whose life is over, unless the present fact continues that call.
func (t *Relay) forgetUnless(name string, continues func(*fsmpb.RelayedCall) bool) {
	c := t.byCallID(name)
	if !t.current(c) || t.goesOn(c) {
		return
	}
	announced := len(c.Parts) == 0 && (c.Model == 0 || t.Calls.At(c.Model) != nil)
	if !announced && !continues(c) {
		t.edit(c, func(c *fsmpb.RelayedCall) { c.Name = nil })
		t.src.ForgetCallID(name)
	}
}

// goesOn reports whether a stream has a connection in a call. One that has had a gap since does not count
// against a stream that has carried its own exit.
func (t *Relay) goesOn(c *fsmpb.RelayedCall) bool {
	p := state.PartIn(c, t.via)
	return state.Present(p) || state.Ongoing(c) && (p == nil || t.observed(c))
}

// eventContinues reports whether an event other than a merger is about a call whose life is over.
func (t *Relay) eventContinues(c *fsmpb.RelayedCall, e *fsmpb.CallEvent) bool {
	mayBeFirst := callmodel.CanStartCall(e.Type) || e.Type == fsmpb.EventType_ESTABLISHED || e.Type == fsmpb.EventType_DIVERTED
	redirected := state.IsDevice(e.LastRedirection) || movesCall(e.Cause)
	unconnected := e.HasLocal && e.Local == fsmpb.ConnectionState_NULL
	switch linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); {
	case linked > 0, t.isAwaitedStart(c, e, linked < 0):
		return true
	case !mayBeFirst:
		return linked == 0 || !t.src.InGap(t.via)
	case linked < 0, callmodel.Originates(e.Type):
		return false
	case state.PartIn(c, t.via) != nil && (t.goesOnElsewhere(c) || unconnected) && t.src.PlainSubjectOf(e) != t.via && t.src.HasNoGap(t.via):
		return true // the monitor follows a call that has left its device
	case t.isPending(c) && (redirected || t.hasCaller(c, e.Calling)):
		return true
	case c.Merger != nil, c.CallerLeft && !redirected:
		return false
	case state.PartIn(c, t.partyID(e.Calling)) != nil: // it has left, but some switches name a transferrer as the caller
		return redirected && t.goesOnElsewhere(c)
	case t.isInTransit(c):
		return !t.src.ReusesCallID(e)
	case !redirected && (e.Cause == callmodel.CauseNewCall || e.Cause == callmodel.CauseConsultation || e.Type == fsmpb.EventType_FAILED):
		return false
	}
	justEnded := func(p *fsmpb.RelayedPart) bool { return t.InCopyWindow(p.TimeMs) }
	mayLag := state.PartIn(c, t.via) == nil && slices.ContainsFunc(c.Parts, justEnded)
	if t.isCaller(c, t.partyID(e.Calling)) {
		return !c.CallerLeft || mayLag
	}
	return mayLag && t.callerOf(c) == "" && !state.IsDevice(e.Calling) || t.returnsWith(c, e.Calling)
}

// returnsWith reports whether a call that was sent on can come back with a calling party. After a transfer,
// that can be any of its parties.
func (t *Relay) returnsWith(c *fsmpb.RelayedCall, calling *fsmpb.Party) bool {
	return t.goesOnElsewhere(c) && (t.hasCaller(c, calling) || t.wasParty(c, t.partyID(calling)))
}

// wasParty reports whether the model has had a device in a call.
func (t *Relay) wasParty(c *fsmpb.RelayedCall, device string) bool {
	model := t.Calls.At(c.Model)
	return cmp.Or(state.ConnIn(model.GetConnections(), device), state.ConnIn(model.GetGone(), device), state.ConnIn(t.Tombstones.At(c.Model).GetGone(), device)) != nil
}

// isAwaitedStart reports whether an event fits the part in which other messages have shown its stream's device.
func (t *Relay) isAwaitedStart(c *fsmpb.RelayedCall, e *fsmpb.CallEvent, otherLinkage bool) bool {
	h := t.awaited(c, t.via)
	if h == nil || h.State == listedState {
		return h != nil
	}
	wasCalled := h.State == fsmpb.ConnectionState_ALERTING || h.State == fsmpb.ConnectionState_QUEUED_STATE || h.State == fsmpb.ConnectionState_FAIL
	return !otherLinkage && !(wasCalled && callmodel.Originates(e.Type)) && (t.hasCaller(c, e.Calling) || t.isInTransit(c))
}

// copiesMerger reports whether another stream has carried a merger that the present one has not.
func (t *Relay) copiesMerger(e *fsmpb.CallEvent) bool {
	primary, secondary := t.byCallID(e.Subject.GetCall()), t.byCallID(e.SecondaryOld.GetCall())
	controller := t.controllerOf(e, t.src.SubjectOf(e))
	return slices.ContainsFunc([]*fsmpb.RelayedCall{primary, secondary}, func(c *fsmpb.RelayedCall) bool {
		m, p := c.GetMerger(), state.PartIn(c, t.via)
		same := m.GetType() == e.Type && m.Device == controller && m.Call == primary.GetId() && m.SecondaryCall == secondary.GetId()
		return same && t.ReceiptMS() < c.KeepMs && (p.GetType() != e.Type || p.Subject != controller)
	})
}

// mergerContinues is eventContinues for one call ID in the first copy of a merger.
func (t *Relay) mergerContinues(c *fsmpb.RelayedCall, e *fsmpb.CallEvent, name string) bool {
	controller, parties := t.controllerOf(e, t.src.SubjectOf(e)), t.src.PartiesFrom(e, name)
	awaited := func(device string) bool { return t.awaits(c, device) }
	switch {
	case t.isDecided(name, t.via), callmodel.CompareLinkage(c.Linkage, e.Linkage) > 0:
		return true
	case t.isPending(c), awaited(t.via), awaited(controller), slices.ContainsFunc(parties, awaited):
		return true
	}
	wasParty := func(device string) bool { return t.isCaller(c, device) || t.wasParty(c, device) }
	isNumber := func(device string) bool { return strings.Trim(device, "+0123456789") == "" } // a list may name a trunk instead
	fits := t.callerOf(c) == "" || wasParty(controller) || slices.ContainsFunc(parties, wasParty) || !slices.ContainsFunc(parties, isNumber)
	return fits && t.goesOnElsewhere(c) && state.PartIn(c, controller) == nil
}

// separateListed is SeparateLives for the snapshot of a monitored device. stale says that the snapshot
// may be older than a call's end.
func (t *Relay) separateListed(s *fsmpb.DeviceSnapshot, stale func(c *fsmpb.RelayedCall, device string) bool) {
	device := t.DeviceID(t.src.Switch, s.GetDevice())
	if !t.Watched(t.src.Switch, device) {
		return
	}
	for _, listed := range s.Calls {
		t.forgetUnless(listed.GetCall(), func(c *fsmpb.RelayedCall) bool {
			p := state.PartIn(c, device)
			awaited := func(h *fsmpb.Hearer) bool {
				return (h.Device == device || t.goesOnElsewhere(c)) && t.awaits(c, h.Device)
			}
			switch {
			case listed.State == fsmpb.ConnectionState_NULL, stale(c, device), t.isDecided(listed.Call, device):
				return true
			case p != nil && p.Subject != device && !callmodel.Clears(p.Type) && t.isInTransit(c): // its events spell the device differently
				return true
			case p == nil && t.isInTransit(c) && t.returnsWith(c, listed.Far) && callmodel.CompareLinkage(c.Linkage, listed.Linkage) == 0:
				return true
			}
			return t.isPending(c) || slices.ContainsFunc(c.Awaited, awaited) || callmodel.CompareLinkage(c.Linkage, listed.Linkage) > 0
		})
	}
}

// isDecided reports whether package tracks has vouched for a call ID in a message of a device.
func (t *Relay) isDecided(name, device string) bool { return t.src.InGap(device) && t.modelHas(name) }

func (t *Relay) partyID(p *fsmpb.Party) string {
	if !state.IsDevice(p) {
		return ""
	}
	return t.DeviceID(t.src.Switch, p.Id)
}

// hasCaller reports whether a calling party is the call's, or one of the two is not known.
func (t *Relay) hasCaller(c *fsmpb.RelayedCall, p *fsmpb.Party) bool {
	return t.callerOf(c) == "" || !state.IsDevice(p) || t.isCaller(c, t.partyID(p))
}

// isCaller reports whether a device is a call's calling party. A transfer may change the model's before an event names it.
func (t *Relay) isCaller(c *fsmpb.RelayedCall, device string) bool {
	return device != "" && (device == c.Calling || state.IsParty(t.Calls.At(c.Model).GetCalling(), device) || device == t.Tombstones.At(c.Model).GetCalling())
}

// isInTransit reports whether the model expects a call at another device, after a transfer or a diversion.
func (t *Relay) isInTransit(c *fsmpb.RelayedCall) bool {
	return len(t.Calls.At(c.Model).GetConnections()) > 0
}

// callerOf returns a call's calling party. Only the model has it if the call began in a gap.
func (t *Relay) callerOf(c *fsmpb.RelayedCall) string {
	return cmp.Or(c.Calling, t.Calls.At(c.Model).GetCalling().GetId(), t.Tombstones.At(c.Model).GetCalling())
}

// WasSentOn reports whether a call has left all streams by a transfer or a diversion, under its own ID.
func WasSentOn(c *fsmpb.RelayedCall) bool {
	return c.Merger == nil && !c.CallerLeft && !slices.ContainsFunc(c.Parts, hasEnded)
}

// goesOnElsewhere is WasSentOn, and also holds for a conference that went on after a party had hung up.
func (t *Relay) goesOnElsewhere(c *fsmpb.RelayedCall) bool {
	if WasSentOn(c) {
		return true
	}
	if t.Level < state.LevelConferenceSentOn || c.Merger != nil || len(c.Parts) == 0 {
		return false
	}
	if !t.isInTransit(c) && t.Tombstones.At(c.Model).GetDeparture() == nil { // the model has seen its end
		return false
	}
	newest := slices.MaxFunc(c.Parts, func(a, b *fsmpb.RelayedPart) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Ordinal, b.Ordinal))
	})
	return !hasEnded(newest)
}

// hasEnded reports whether a stream's last event of a call was its own hang-up or the call's end.
func hasEnded(p *fsmpb.RelayedPart) bool {
	return hasHungUp(p) || p.Type == fsmpb.EventType_CALL_CLEARED
}

// hasHungUp reports whether a stream's last event of a call cleared its own connection.
func hasHungUp(p *fsmpb.RelayedPart) bool {
	return p.GetType() == fsmpb.EventType_CONNECTION_CLEARED && !state.Present(p) && !p.MovedOn
}

// movesCall reports whether an event's cause says that a call goes from one device to another.
func movesCall(cause string) bool {
	switch cause {
	case "callPickup", "park", "recall", "distributed", "overflow", "redirected", "transfer", "singleStepTransfer",
		"callNotAnswered", "callForward", "callForwardImmediate", "callForwardBusy", "callForwardNoAnswer":
		return true
	}
	return false
}
