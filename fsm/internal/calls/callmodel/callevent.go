package callmodel

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// CallEvent applies one copy of a call event according to its Class.
func (src *Source) CallEvent(e *fsmpb.CallEvent) Verdict {
	if e.GetCourse() != nil && src.course == nil && src.followsCalls() {
		return src.followedEvent(e)
	}
	src.via = src.DeviceID(src.Switch, e.GetVia())
	if t := e.GetType(); (Originates(t) || reachesCallee(t)) && src.DeviceID(src.Switch, e.Subject.GetDevice()) == src.via {
		src.inferService(src.via)
		src.dropDoubt(src.via, e.Subject.GetCall())
	}
	if src.leavesUnknownCall(e) { // a snapshot that is under way may still list it
		src.RequestSnapshots(src.via)
	}
	src.noteGapOfPeer(e)
	v := src.callEvent(e)
	src.beginGapIfUnidentified(src.via, v.Class)
	if src.Level >= state.LevelRelay && e.GetCalling().GetKind() == fsmpb.Party_RESTRICTED {
		src.markWithheld(e)
	}
	return v
}

func (src *Source) callEvent(e *fsmpb.CallEvent) Verdict {
	e, ok := src.resolveEvent(e)
	if !ok || !src.isCallEvent(e.Type) {
		src.Counters.Illegal++
		return Verdict{Class: Invalid}
	}
	var dropped int
	e.Data, dropped = limitData(e.Data, int(src.Settings.CallDataBytes))
	src.Counters.DataCut += uint64(dropped)
	switch {
	case src.followsOvertaking(e):
		src.holdOvertaking(e)
		return Verdict{Class: Overtaken}
	case IsMerger(e.Type):
		return src.applyMerger(e)
	case src.Level >= state.LevelVoicemail && e.Voicemail:
		if c, ok := src.Calls.Get(src.CallFor(src.Link.Name, e.Subject.Call)); ok {
			src.Emit(&fsmpb.Record{Switch: c.Switch, Kind: &fsmpb.Record_Voicemail{Voicemail: &fsmpb.Voicemail{Call: c.Id}}})
		}
		return Verdict{Class: DataOnly}
	case src.Level >= state.LevelControl && e.Type == fsmpb.EventType_CALL_INFORMATION && e.Attach != nil:
		src.calls.AttachData(src.CallFor(src.Link.Name, e.Subject.Call), e.Attach)
		return Verdict{Class: DataOnly}
	}
	src.applyRenaming(e.RenamedFrom, e.Subject.Call, e.Linkage)
	return src.applyMatch(src.matchCall(e))
}

// applyMatch acts on step 1 of the classification.
func (src *Source) applyMatch(m callMatch) Verdict {
	e, dev := m.event, m.device
	v := Verdict{Class: m.class}
	switch m.class {
	case Copy:
		v.CopyOf = src.absorbCopy(m.call, m.transition, e, dev)
	case Late:
		src.Counters.LateFacts++
		v.Deferred = m.ended != nil && src.applyToEndedCall(m.ended, e, dev)
	case Unmatched:
		if src.CallFor(src.Link.Name, e.Subject.Call) == 0 {
			src.Counters.Illegal++
		}
		src.refuteCallID(e)
		src.RequestSnapshots(dev, e.Via)
		v.Deferred = true
	case Ambiguous:
		src.Counters.Ambiguous++
		src.refuteCallID(e)
		src.RequestSnapshots(dev, e.Via)
		v.Deferred = true
	case ReusedID, InProgress, NewCall:
		v.Deferred = src.startCall(m).Deferred
	default:
		d := src.edit(m.call)
		d.setCallID(e.Subject.Call)
		return d.applyEvent(e, dev)
	}
	return v
}

// applyToEndedCall handles a Late event of an ended call, and reports whether it requested snapshots.
func (src *Source) applyToEndedCall(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	if reportsOwnExit(e, dev) {
		src.confirmExitOfEnded(b, dev)
	}
	if src.isOwnSequenced(e, dev) && e.Type == fsmpb.EventType_ESTABLISHED { // another user's events have overtaken it
		src.noteLoss(dev)
	}
	if src.calls.LeftRecently(state.ConnIn(b.Gone, dev)) || Clears(e.Type) || src.endedRecently(b) {
		return false
	}
	src.RequestSnapshots(dev, e.Via) // the call may be alive after all
	return true
}

// startCall creates a call for an event, and applies the event to it.
func (src *Source) startCall(m callMatch) Verdict {
	if m.class == ReusedID { // the old call's end was lost
		old := src.edit(m.call)
		for len(old.c.Connections) > 0 && (src.Level < state.LevelCallIDReuse || src.calls.HasWatchedParty(old.c)) {
			old.clearStuck(old.c.Connections[0].Device)
		}
		old.end(CauseTerminated)
	}
	d := src.startedCall(m)
	d.c.LinkedTo = cmp.Or(m.linkedTo, d.c.LinkedTo)
	d.c.Late = !src.Switches.At(src.Switch).GetReady() // from a standby's backlog, or redelivered
	d.unseen = src.mayContinueUnseen(m.event, m.device)
	if m.class == InProgress {
		d.addCaller(m.event, m.device)
	}
	v := d.applyEvent(m.event, m.device)
	if m.class == InProgress && !src.calls.HasWatchedParty(d.c) {
		src.calls.ExpireIn(d.c.Id, src.Settings.TombstoneMs)
	}
	return v
}

// applyEvent acts on step 2 of the classification.
func (d *draft) applyEvent(e *fsmpb.CallEvent, dev string) Verdict {
	if requiresConnection(e.Type) && state.ConnOf(d.c, dev) == nil && d.calls.isAnonymousCaller(d.c, dev) {
		d.set(dev, e.Subject.Device, fsmpb.ConnectionState_CONNECTED)
	}
	v := Verdict{Class: d.effectOn(d.c, e, dev)}
	to, _ := TargetState(e, dev)
	switch v.Class {
	case CallCleared:
		d.callCleared(e)
	case Late:
		d.Counters.LateFacts++
		switch gone := state.ConnIn(d.c.Gone, dev); {
		case Clears(e.Type):
		case !d.isOwnSequenced(e, dev):
			v.Deferred = !d.calls.LeftRecently(gone)
		case e.Type != fsmpb.EventType_CALL_INFORMATION: // which only renames the call
			// Another user's event has overtaken it, or is yet to bring the device back to the call.
			d.noteLoss(dev)
			v.Deferred = gone.GetEndHeard() || !d.calls.LeftRecently(gone)
		}
		if v.Deferred {
			d.RequestSnapshots(dev, e.Via)
		}
		if reportsOwnExit(e, dev) {
			d.c.Gone = d.confirmExit(d.c.Gone, dev)
		}
		d.putIfExists()
	case Informational:
		d.absorb(e)
		d.noteRecording(e, dev)
		d.emitUnchanged(e, dev, d.c.Connections)
		if e.Type == fsmpb.EventType_PLAY || e.Type == fsmpb.EventType_STOP {
			d.calls.notify.Routes.TreatmentChanged(d.c, dev, e.Type == fsmpb.EventType_PLAY)
		}
	case Forwarded:
		d.emitForwarded(e, dev)
	case Impossible:
		d.Counters.Illegal++
		d.putIfExists()
	case Redundant:
		d.Counters.Twins++
		d.set(dev, e.Subject.Device, to) // so that an earlier snapshot cannot change it
		d.completeFromCopy(e)
		d.put()
	case Overtaken:
		d.Counters.LateFacts++
		if d.lagsBehind(e, state.ConnOf(d.c, dev)) {
			d.noteLoss(dev)
		}
		if d.precedesOwnMerger(d.c, e, dev) { // in case its monitor started after the conference
			d.devices.Recheck(state.DeviceKey(d.Switch, dev))
		}
		d.putIfExists()
	case Transition:
		d.transition(e, dev, to)
	}
	return v
}

// transition moves dev's connection to a state and emits the event, after any that must precede it.
func (d *draft) transition(e *fsmpb.CallEvent, dev string, to fsmpb.ConnectionState) {
	if x := state.ConnOf(d.c, dev); !legalTransition(x.GetState(), to) && !x.GetOffered() {
		d.Counters.Illegal++
	}
	d.continueDeparted(e, dev)
	d.joinCaller(e, dev)
	if CanStartCall(e.Type) || e.Type == fsmpb.EventType_ESTABLISHED {
		if d.Level >= state.LevelMembers {
			updateParty(&d.c.Called, e.Called) // for the caller's Originated
		}
		d.reconstructOriginated(e, dev)
		d.leaveQueue(dev)
	}
	d.absorb(e)
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED:
		if e.Cause == CauseConsultation {
			d.copyConsultedData(dev)
		}
		if !state.IsDevice(d.c.Calling) {
			d.c.Calling = state.DeviceParty(dev)
		}
	case fsmpb.EventType_ESTABLISHED:
		d.c.Answered = true
	case fsmpb.EventType_DIVERTED:
		d.addRedirection(dev)
	}
	d.reconstructPrecondition(e, dev)
	d.step(d.recordOf(e, dev, d.c.Answered), e.Subject.Device, to, e.Via, true)
	if reportsOwnExit(e, dev) {
		d.c.Gone = d.confirmExit(d.c.Gone, dev)
	}
	d.noteDestination(e)
	switch {
	case to == fsmpb.ConnectionState_NULL && d.entersQueue(e):
		d.put()
		d.calls.awaitReturn(d.c.Id)
	case e.Type == fsmpb.EventType_DIVERTED: // the call waits for the next device's Delivered
		d.put()
		if !d.calls.HasWatchedParty(d.c) {
			d.calls.ExpireIn(d.c.Id, d.Settings.TombstoneMs)
		}
	case to == fsmpb.ConnectionState_NULL:
		d.putOrEnd(e.Cause)
	default:
		d.put()
	}
}

// emitForwarded emits the Diverted of a device that never alerted.
func (d *draft) emitForwarded(e *fsmpb.CallEvent, dev string) {
	d.continueDeparted(e, dev)
	d.absorb(e)
	d.addRedirection(dev)
	d.noteDestination(e)
	d.emitUnchanged(e, dev, append(d.c.Connections[:len(d.c.Connections):len(d.c.Connections)], &fsmpb.Connection{Device: dev}))
}

// emitUnchanged emits an event that changes no connection.
func (d *draft) emitUnchanged(e *fsmpb.CallEvent, dev string, before []*fsmpb.Connection) {
	d.recordTransition(e.Type, dev, e.Via, true)
	d.emit(d.recordOf(e, dev, d.c.Answered), before)
	d.put()
}

// reconstructPrecondition emits the lost events without which e would be illegal: for example,
// Established before Held.
func (d *draft) reconstructPrecondition(e *fsmpb.CallEvent, dev string) {
	held, needs := state.ConnOf(d.c, dev).GetState(), fsmpb.ConnectionState_CONNECTED
	mayLackStart := func() bool { return d.InGap(e.Via) || d.TracksGaps() && d.Watched(d.Switch, dev) && !d.HasNoGap(dev) }
	switch {
	case e.Type == fsmpb.EventType_RETRIEVED:
		needs = fsmpb.ConnectionState_HOLD
	case e.Type == fsmpb.EventType_ESTABLISHED && held == fsmpb.ConnectionState_NULL && mayLackStart():
		needs = fsmpb.ConnectionState_ALERTING
	case e.Type != fsmpb.EventType_HELD && (e.Type != fsmpb.EventType_ESTABLISHED || held != fsmpb.ConnectionState_HOLD):
		return
	}
	if held == needs {
		return
	}
	d.emitUnsynced(dev, held, needs, false)
	d.reconstruct(held, partyState{dev, e.Subject.Device, needs}, state.IsParty(d.c.Calling, dev))
}

// putIfExists stores an existing call, whose call ID may have changed. A new call without parties is
// dropped.
func (d *draft) putIfExists() {
	if d.existed || len(d.c.Connections) > 0 {
		d.put()
	}
}

// joinCaller adds the calling party to a call that starts with another party's event. No other event
// reports an external caller. A watched caller gets a reconstructed Originated, because its own copy
// may come later or may predate its monitor.
func (d *draft) joinCaller(e *fsmpb.CallEvent, dev string) {
	expected := d.Level >= state.LevelExpectedCall && len(d.c.Connections) == 0
	if CanStartCall(e.Type) && state.IsDevice(e.Calling) && (expected || !state.IsDevice(d.c.Calling)) {
		d.addCaller(e, dev)
	}
}

// addCaller adds an event's calling party to the call.
func (d *draft) addCaller(e *fsmpb.CallEvent, dev string) {
	caller := e.Calling.Id
	if caller == dev || state.ConnOf(d.c, caller) != nil || state.ConnIn(d.c.Gone, caller) != nil || d.hasLeftFollowed(caller) {
		return
	}
	if d.RanksCalls && state.IsDevice(e.LastRedirection) && state.ConnIn(d.Tombstones.At(d.c.LinkedTo).GetGone(), caller).GetEndHeard() {
		return // a returning call may name its transferrer as the caller
	}
	st := fsmpb.ConnectionState_CONNECTED
	if d.Level >= state.LevelCallerOriginated && d.Watched(d.c.Switch, caller) {
		st = fsmpb.ConnectionState_INITIATED
		d.c.Calling = e.Calling
		updateParty(&d.c.Called, e.Called)
		if d.RanksCalls && d.InGap(e.Via) && state.IsDevice(e.LastRedirection) { // it may have transferred the call in the gap
			d.RequestSnapshots(caller)
		}
	}
	d.set(caller, "", st)
}

// reconstructOriginated emits the missing Originated of a caller that is still initiated when the
// call reaches dev.
func (d *draft) reconstructOriginated(e *fsmpb.CallEvent, dev string) {
	for _, x := range d.c.Connections {
		if x.Device != dev && x.State == fsmpb.ConnectionState_INITIATED {
			originated := d.reconstructed(fsmpb.EventType_ORIGINATED, x.Device)
			if d.overtakesConsultation(e, x.Device) {
				originated.Cause = CauseConsultation
				d.copyConsultedData(x.Device)
			}
			d.step(originated, "", fsmpb.ConnectionState_CONNECTED, "", false)
			return
		}
	}
}

// callCleared ends the call for all parties.
func (d *draft) callCleared(e *fsmpb.CallEvent) {
	d.absorb(e)
	for len(d.c.Connections) > 0 {
		d.clear(d.c.Connections[0].Device, e.Cause)
	}
	d.finish(func() *callRecord { return d.recordOf(e, "", d.c.Answered) })
}
