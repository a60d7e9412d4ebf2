package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// TargetState is the state in which an event leaves its subject; false if the event
// moves no connection.
func TargetState(e *fsmpb.CallEvent, dev string) (fsmpb.ConnectionState, bool) {
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED:
		return fsmpb.ConnectionState_INITIATED, true
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_RETRIEVED:
		return fsmpb.ConnectionState_CONNECTED, true
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED:
		return fsmpb.ConnectionState_ALERTING, true
	case fsmpb.EventType_QUEUED:
		return fsmpb.ConnectionState_QUEUED_STATE, true
	case fsmpb.EventType_HELD:
		return fsmpb.ConnectionState_HOLD, true
	case fsmpb.EventType_FAILED:
		return fsmpb.ConnectionState_FAIL, true
	case fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_DIVERTED:
		return fsmpb.ConnectionState_NULL, true
	case fsmpb.EventType_NETWORK_REACHED:
		// The network interface is connected, whatever the far end does; it may
		// report nothing more, or alert next.
		return fsmpb.ConnectionState_CONNECTED, true
	case fsmpb.EventType_BRIDGED:
		// The appearance became inactive, which is the state queued (ECMA-269
		// 17.2.1). Only its own monitor may say otherwise.
		if e.HasLocal && e.Via == dev && e.Local != fsmpb.ConnectionState_NULL && e.Local != fsmpb.ConnectionState_STATE_UNKNOWN {
			return e.Local, true
		}
		return fsmpb.ConnectionState_QUEUED_STATE, true
	}
	return fsmpb.ConnectionState_NULL, false
}

// CanStartCall tells whether an event may be the first one of a call.
func CanStartCall(typ fsmpb.EventType) bool {
	switch typ {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED,
		fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED, fsmpb.EventType_QUEUED, fsmpb.EventType_FAILED:
		return true
	}
	return false
}

// Originates tells whether an event is about the device that starts a call.
func Originates(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_SERVICE_INITIATED || typ == fsmpb.EventType_ORIGINATED
}

// Clears tells whether an event only takes parties away.
func Clears(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_CONNECTION_CLEARED || typ == fsmpb.EventType_DIVERTED || typ == fsmpb.EventType_CALL_CLEARED
}

func (src *Source) isCallEvent(typ fsmpb.EventType) bool {
	last := fsmpb.EventType_PLAY
	switch { // all that older nodes know
	case src.Level < state.LevelVoiceEvents:
		last = fsmpb.EventType_DIGITS_GENERATED
	case src.Level < state.LevelControl:
		last = fsmpb.EventType_SUSPEND_RECORD
	}
	return typ >= fsmpb.EventType_BRIDGED && typ <= last
}

// CallEvent applies one copy of a call event.
func (src *Source) CallEvent(e *fsmpb.CallEvent) Verdict {
	src.callEvent(e)
	if src.Level >= state.LevelRelay && e.GetCalling().GetKind() == fsmpb.Party_RESTRICTED {
		src.markWithheld(e)
	}
	return src.verdict
}

func (src *Source) callEvent(e *fsmpb.CallEvent) {
	e, ok := src.resolveEvent(e)
	if !ok || !src.isCallEvent(e.Type) {
		src.Counters.Illegal++
		return
	}
	var n int
	e.Data, n = limitData(e.Data, int(src.Settings.CallDataBytes))
	src.Counters.DataCut += uint64(n)
	if e.Type == fsmpb.EventType_TRANSFERRED || e.Type == fsmpb.EventType_CONFERENCED {
		src.applyMerger(e)
		return
	}
	if src.Level >= state.LevelControl && e.Type == fsmpb.EventType_CALL_INFORMATION && e.Attach != nil {
		src.calls.AttachData(src.CallFor(src.Link.Name, e.Subject.Call), e.Attach)
		return
	}
	src.applyRenaming(e.RenamedFrom, e.Subject.Call, e.Linkage)
	id := src.CallFor(src.Link.Name, e.Subject.Call)
	if c, ok := src.Calls.Get(id); ok {
		src.applyToLiveCall(c, e)
	} else if b, ok := src.Tombstones.Get(id); ok && src.movedWithMerger(b, e) {
		src.applyToEndedCall(b, e)
	} else if c := src.calls.ByLinkage(src.Switch, e.Linkage); c != nil {
		src.applyToLiveCall(c, e)
	} else if ok {
		src.applyToEndedCall(b, e)
	} else {
		src.applyToUnknownCall(e)
	}
}

// movedWithMerger tells whether an event of a call that went into another one is a late copy: its device went with it.
func (src *Source) movedWithMerger(b *fsmpb.Tombstone, e *fsmpb.CallEvent) bool {
	return src.Level >= state.LevelLateCopies && !src.HasEventID && b.Into != 0 && src.calls.LeftRecently(state.ConnIn(b.Gone, src.subjectDevice(nil, e)))
}

func (src *Source) applyToLiveCall(c *fsmpb.Call, e *fsmpb.CallEvent) {
	e = src.correctSubject(c, e)
	dev := src.resolveExternal(c, e, src.subjectDevice(c, e))
	switch {
	case src.absorbCopy(c, e, dev):
	case src.belongsToPreviousCall(c, e):
		src.Counters.LateFacts++
	case !src.callIDConfirmed(c, e, dev):
		src.applyToUnknownCall(e)
	case CanStartCall(e.Type) && src.reusesCallID(c, e, dev):
		// The switch uses the name again: the old call is over, and its end was lost.
		d := src.edit(c)
		for len(d.c.Connections) > 0 && (src.Level < state.LevelCallIDReuse || src.calls.HasWatchedParty(d.c)) {
			d.clearStuck(d.c.Connections[0].Device)
		}
		d.end(CauseTerminated)
		src.applyEvent(src.startCall(e.Subject.Call), e, dev)
	default:
		src.continueCall(c, e, dev)
	}
}

// belongsToPreviousCall tells whether an event is a late copy of what another call went through, which had the name until lately.
func (src *Source) belongsToPreviousCall(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	return src.Level >= state.LevelCallIDReuse && !src.HasEventID && !CanStartCall(e.Type) && matchLinkage(c, e.Linkage) < 0 && src.TimeMS-c.BeganMs <= src.Settings.TwinMs &&
		state.ConnOf(c, e.Via) == nil && state.ConnIn(c.Gone, e.Via) == nil
}

// continueCall applies an event to a live call, which the switch calls so from now on.
func (src *Source) continueCall(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) {
	d := src.edit(c)
	d.setCallID(e.Subject.Call)
	src.applyEvent(d, e, dev)
}

// startCall mints a call that an event began. One that began before clients were served
// is late: it was told by what a standby had heard, or by a switch that delivers
// events again.
func (src *Source) startCall(name string) *draft {
	d := src.newCall(name)
	d.c.Late = !src.Switches.At(src.Switch).GetReady()
	return d
}

// reusesCallID tells whether the beginning of a call under the name of a live
// call can only be that of another call. A call proceeds to further devices, so
// Delivered for one more party isn't.
func (src *Source) reusesCallID(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	x := state.ConnOf(c, dev)
	switch {
	case len(c.Connections) == 0:
		return false
	case matchLinkage(c, e.Linkage) < 0:
		return true
	case src.Level >= state.LevelCallIDReuse && !c.Merged && matchLinkage(c, e.Linkage) == 0 && e.Cause == CauseNewCall && state.BothKnown(e.Calling, c.Calling) && e.Calling.Id != c.Calling.Id && !src.calls.HasWatchedParty(c):
		return true // that one went to where nobody watches
	case src.Level >= state.LevelLinkageKeepsCall && matchLinkage(c, e.Linkage) > 0:
		return false // what begins a second time was told late
	case src.TimeMS-c.BeganMs <= src.Settings.TwinMs:
		// Soon after its beginning, copies and devices written otherwise are more
		// likely than a name that is used again.
		return false
	case Originates(e.Type) && x == nil:
		return !src.calls.LeftRecently(state.ConnIn(c.Gone, dev)) && (e.Type == fsmpb.EventType_SERVICE_INITIATED || !state.IsParty(c.Calling, dev))
	case Originates(e.Type): // being prompted, the device may have been alerted first
		return x.State != fsmpb.ConnectionState_INITIATED && (e.Type == fsmpb.EventType_SERVICE_INITIATED || len(c.Connections) > 1)
	}
	if c.Merged || !state.BothKnown(e.Calling, c.Calling) || e.Calling.Id == c.Calling.Id ||
		state.ConnOf(c, e.Calling.Id) != nil || state.ConnIn(c.Gone, e.Calling.Id) != nil {
		return false
	}
	return x != nil || e.Cause == CauseNewCall
}

// LeftRecently tells whether a connection was cleared within the time that copies of
// an event may take.
func (t *Calls) LeftRecently(gone *fsmpb.Connection) bool {
	return gone != nil && t.TimeMS-gone.SinceMs <= t.Settings.TwinMs
}

// applyToEndedCall applies an event about a call that is over. Only the beginning of
// another call under that name changes anything.
func (src *Source) applyToEndedCall(b *fsmpb.Tombstone, e *fsmpb.CallEvent) {
	dev := src.subjectDevice(nil, e)
	gone := state.ConnIn(b.Gone, dev)
	if n := findCallID(b.Names, src.Link.Name, e.Subject.Call); n != nil && !src.endedAs(b, n.Call) && !(src.calls.LeftRecently(gone) && src.matchesEndedCall(b, e)) {
		src.applyToUnknownCall(e) // a name from before the reconnect: it may mean another call now
		return
	}
	another := calledByAnother(b, e, dev) || state.ConnIn(b.Gone, e.Via).GetEndHeard()
	if CanStartCall(e.Type) && state.ValidName(dev) && (another || !src.calls.LeftRecently(gone) && (gone == nil || Originates(e.Type))) {
		d := src.startCall(e.Subject.Call)
		if b.Into == 0 && !Originates(e.Type) && !another {
			d.c.LinkedTo = b.Call
		}
		src.applyEvent(d, e, dev)
		return
	}
	src.Counters.LateFacts++
	if reportsOwnExit(e, dev) {
		src.confirmExitOfEnded(b, dev)
	}
	if src.calls.LeftRecently(gone) || Clears(e.Type) || b.DueMs-src.Settings.TombstoneMs > src.TimeMS-src.Settings.TwinMs {
		return
	}
	// Too late to be a copy: perhaps the call is alive after all.
	src.RequestSnapshots(dev, e.Via)
}

// matchesEndedCall tells whether an event that came after a reconnect is a copy for one more device of what a call that is
// over went through.
func (src *Source) matchesEndedCall(b *fsmpb.Tombstone, e *fsmpb.CallEvent) bool {
	linked := CompareLinkage(b.Linkage, e.Linkage)
	return src.Level >= state.LevelLateCopies && (linked > 0 || linked == 0 && b.Calling != "" && state.IsDevice(e.Calling) && e.Calling.Id == b.Calling)
}

// calledByAnother tells whether an event can only be about another call than the one that had
// its name: somebody calls who had no part in that one.
func calledByAnother(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	return b.Into == 0 && b.Calling != "" && state.IsDevice(e.Calling) && e.Calling.Id != dev &&
		e.Calling.Id != b.Calling && state.ConnIn(b.Gone, e.Calling.Id) == nil
}

// applyToUnknownCall applies an event under a name that no call has on this link.
func (src *Source) applyToUnknownCall(e *fsmpb.CallEvent) {
	dev := src.subjectDevice(nil, e)
	if c := src.soleCandidate(dev, e); c != nil {
		src.continueCall(c, e, dev)
		return
	}
	if src.startsInProgress(e, dev) {
		d := src.startCall(e.Subject.Call)
		d.addCaller(e, dev)
		src.applyEvent(d, e, dev)
		if !src.calls.HasWatchedParty(d.c) {
			src.calls.ExpireIn(d.c.Id, src.Settings.TombstoneMs)
		}
		return
	}
	if !CanStartCall(e.Type) || !state.ValidName(dev) {
		if src.CallFor(src.Link.Name, e.Subject.Call) == 0 {
			src.Counters.Illegal++
		}
		src.RequestSnapshots(dev, e.Via)
		return
	}
	c, perhaps := src.findContinued(e, dev)
	switch {
	case c != nil:
		src.continueCall(c, e, src.subjectDevice(c, e))
	case perhaps:
		src.Counters.Ambiguous++
		src.verdict.Ambiguous = true
		src.RequestSnapshots(dev, e.Via)
	default:
		src.applyEvent(src.startCall(e.Subject.Call), e, dev)
	}
}

// startsInProgress tells whether a switch tells of a call for the first time though it goes on already:
// it was forwarded before it rang, or picked up elsewhere.
func (src *Source) startsInProgress(e *fsmpb.CallEvent, dev string) bool {
	if src.Level < state.LevelStartInProgress || e.Type != fsmpb.EventType_DIVERTED && e.Type != fsmpb.EventType_ESTABLISHED || e.Via != dev ||
		!state.IsDevice(e.Calling) || src.Watched(src.Switch, e.Calling.Id) || src.CallFor(src.Link.Name, e.Subject.Call) != 0 || src.resyncPending("") {
		return false
	}
	d, ok := src.DeviceByID(src.Switch, dev)
	if !ok {
		return false
	}
	return !slices.ContainsFunc(d.Calls, func(id uint64) bool { // that may be meant, by another name
		s := state.ConnOf(src.Calls.At(id), dev).GetState()
		return s != fsmpb.ConnectionState_CONNECTED && s != fsmpb.ConnectionState_HOLD
	})
}

// applyEvent applies an event to the call that it is about.
func (src *Source) applyEvent(d *draft, e *fsmpb.CallEvent, dev string) {
	to, moves := TargetState(e, dev)
	movesUp := src.Level >= state.LevelQueuePosition && e.Type == fsmpb.EventType_QUEUED && e.Cause == "remainsInQueue" // in the queue where it is
	if requiresConnection(e.Type) && state.ConnOf(d.c, dev) == nil && d.calls.isAnonymousCaller(d.c, dev) {
		d.set(dev, e.Subject.Device, fsmpb.ConnectionState_CONNECTED)
	}
	x := state.ConnOf(d.c, dev)
	if e.Type == fsmpb.EventType_NETWORK_REACHED && (x != nil || !state.ValidName(dev)) {
		moves = false
	}
	gone := state.ConnIn(d.c.Gone, dev)
	comesBack := src.Level >= state.LevelRejoin && e.Type == fsmpb.EventType_ESTABLISHED && x == nil && gone != nil &&
		(e.Via != dev || gone.EndHeard) && d.findTransition(d.c, e.Type, dev, e.Via) < 0
	switch {
	case e.Type == fsmpb.EventType_CALL_CLEARED:
		d.callCleared(e)
		return
	case x == nil && gone != nil && !CanStartCall(e.Type) && !comesBack:
		src.Counters.LateFacts++
		if !src.calls.LeftRecently(gone) && !Clears(e.Type) {
			d.RequestSnapshots(dev, e.Via)
		}
		if reportsOwnExit(e, dev) {
			d.c.Gone = d.confirmExit(d.c.Gone, dev)
		}
		d.putIfExists()
		return
	case !moves:
		d.absorb(e)
		d.emitUnchanged(e, dev, d.c.Connections)
		if e.Type == fsmpb.EventType_PLAY || e.Type == fsmpb.EventType_STOP {
			src.calls.notify.Routes.TreatmentChanged(d.c, dev, e.Type == fsmpb.EventType_PLAY)
		}
		return
	case src.Level >= state.LevelImmediateForwarding && e.Type == fsmpb.EventType_DIVERTED && x == nil && state.ValidName(dev) && len(d.c.Connections) > 0:
		d.emitForwarded(e, dev)
		return
	case !state.ValidName(dev), x == nil && (to == fsmpb.ConnectionState_NULL || len(d.c.Connections) >= state.MaxParties):
		src.Counters.Illegal++
		d.putIfExists()
		return
	case x != nil && x.State == to && !movesUp && !(x.Offered && (e.Type == fsmpb.EventType_DELIVERED || e.Type == fsmpb.EventType_ESTABLISHED)) &&
		(e.Type != fsmpb.EventType_ORIGINATED || len(d.c.Connections) > 1) && src.reportedSinceMerger(d.c, e.Type, dev):
		src.Counters.Twins++
		d.set(dev, e.Subject.Device, to) // a snapshot from before it says nothing of it
		d.completeFromCopy(e)
		d.put()
		return
	case Originates(e.Type) && (x == nil && src.calls.LeftRecently(gone) || x != nil && x.State != fsmpb.ConnectionState_INITIATED && len(d.c.Connections) > 1),
		d.overtaken(e, x):
		// Its device is further already.
		src.Counters.LateFacts++
		d.putIfExists()
		return
	}
	if !legalTransition(x.GetState(), to) && !x.GetOffered() {
		src.Counters.Illegal++
	}
	d.joinCaller(e, dev)
	if CanStartCall(e.Type) || e.Type == fsmpb.EventType_ESTABLISHED {
		if src.Level >= state.LevelMembers {
			updateParty(&d.c.Called, e.Called) // whom the caller dialled, who is told first
		}
		d.reconstructOriginated(dev)
	}
	d.absorb(e)
	if e.Cause == "consultation" && Originates(e.Type) {
		d.copyConsultedData(dev)
	}
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED:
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
	switch {
	case e.Type == fsmpb.EventType_DIVERTED:
		// On its way to the next device, of which only Delivered will tell.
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

// emitForwarded tells that a call went on from a device at once, which never rang.
func (d *draft) emitForwarded(e *fsmpb.CallEvent, dev string) {
	d.absorb(e)
	d.addRedirection(dev)
	d.emitUnchanged(e, dev, append(d.c.Connections[:len(d.c.Connections):len(d.c.Connections)], &fsmpb.Connection{Device: dev}))
}

// emitUnchanged tells of an event that moved no connection.
func (d *draft) emitUnchanged(e *fsmpb.CallEvent, dev string, before []*fsmpb.Connection) {
	d.recordTransition(e.Type, dev, e.Via, true)
	d.emit(d.recordOf(e, dev, d.c.Answered), before)
	d.put()
}

// reconstructPrecondition makes up for events that were lost before this one, so that it is legal
// for everybody who hears it: a call that was answered while nobody listened is
// established before it is held.
func (d *draft) reconstructPrecondition(e *fsmpb.CallEvent, dev string) {
	held, needs := state.ConnOf(d.c, dev).GetState(), fsmpb.ConnectionState_CONNECTED
	switch {
	case e.Type == fsmpb.EventType_RETRIEVED:
		needs = fsmpb.ConnectionState_HOLD
	case e.Type != fsmpb.EventType_HELD && (e.Type != fsmpb.EventType_ESTABLISHED || held != fsmpb.ConnectionState_HOLD):
		return
	}
	if held == needs {
		return
	}
	d.emitUnsynced(dev, held, needs, false)
	d.reconstruct(held, partyState{dev, e.Subject.Device, needs}, state.IsParty(d.c.Calling, dev))
}

// putIfExists stores what finding the call may have changed: its names. A
// call that was minted for nothing was never there.
func (d *draft) putIfExists() {
	if d.existed || len(d.c.Connections) > 0 {
		d.put()
	}
}

// joinCaller adds the calling party to a call that begins with the event of
// another one: nothing else will tell of an outside caller. One that is watched has
// to hear Originated first (originate): its own copy may come later, or was sent
// before its monitor was up.
func (d *draft) joinCaller(e *fsmpb.CallEvent, dev string) {
	expected := d.Level >= state.LevelExpectedCall && len(d.c.Connections) == 0
	if CanStartCall(e.Type) && state.IsDevice(e.Calling) && (expected || !state.IsDevice(d.c.Calling)) {
		d.addCaller(e, dev)
	}
}

// addCaller adds whom an event names as the caller.
func (d *draft) addCaller(e *fsmpb.CallEvent, dev string) {
	caller := e.Calling.Id
	if caller == dev || state.ConnOf(d.c, caller) != nil || state.ConnIn(d.c.Gone, caller) != nil {
		return
	}
	st := fsmpb.ConnectionState_CONNECTED
	if d.Level >= state.LevelCallerOriginated && d.Watched(d.c.Switch, caller) {
		st = fsmpb.ConnectionState_INITIATED
		d.c.Calling = e.Calling
		updateParty(&d.c.Called, e.Called)
	}
	d.set(caller, "", st)
}

// reconstructOriginated makes up for a lost Originated: the call went on from a device that
// was only initiated.
func (d *draft) reconstructOriginated(dev string) {
	for _, x := range d.c.Connections {
		if x.Device != dev && x.State == fsmpb.ConnectionState_INITIATED {
			d.step(d.reconstructed(fsmpb.EventType_ORIGINATED, x.Device), "", fsmpb.ConnectionState_CONNECTED, "", false)
			return
		}
	}
}

// callCleared ends the call for everybody.
func (d *draft) callCleared(e *fsmpb.CallEvent) {
	d.absorb(e)
	for len(d.c.Connections) > 0 {
		d.clear(d.c.Connections[0].Device, e.Cause)
	}
	d.finish(func() *callRecord { return d.recordOf(e, "", d.c.Answered) })
}

// ChangeOf converts an event about dev into a record's body.
func (src *Source) ChangeOf(e *fsmpb.CallEvent, dev string, answered bool) *fsmpb.CallChange {
	return &src.recordOf(e, dev, answered).CallChange
}

// recordOf makes the record of an event. Digits that are dialled after the
// answer are a secret.
func (src *Source) recordOf(e *fsmpb.CallEvent, dev string, answered bool) *callRecord {
	ch := &callRecord{CallChange: fsmpb.CallChange{
		Type: e.Type, Device: dev, Subject: e.Device, Cause: e.Cause,
		Calling: e.Calling, Called: e.Called, LastRedirection: e.LastRedirection, NewDestination: e.NewDestination,
		Other: e.Other, NumberQueued: e.NumberQueued, CallsInFront: e.CallsInFront,
		Data: e.Data, DataPresent: e.DataPresent, Linkage: e.Linkage, Private: e.Private,
		NetworkCalling: e.NetworkCalling, NetworkCalled: e.NetworkCalled, Originating: e.Originating, Message: e.Message,
	}}
	if e.Type == fsmpb.EventType_DIGITS_DIALED && !answered {
		ch.Digits = e.Digits
	}
	if src.Level >= state.LevelControl {
		ch.Collected = e.Collected
	}
	if src.Level >= state.LevelEventServices {
		ch.Characteristics = e.Characteristics
		if e.Services != "" {
			ch.Services, ch.ServicesOf = e.Services, e.Via
		}
	}
	return ch
}

// overtaken reports whether a device's own event would take its connection x back to the start of a
// call. Events are ordered only within a subscription, so other users' events may have joined the
// device's consultation to a call that it has yet to report. Delivered on hold is a recall.
func (src *Source) overtaken(e *fsmpb.CallEvent, x *fsmpb.Connection) bool {
	if src.Level < state.LevelLagging || !src.Sequenced || x == nil || x.Device != e.Via {
		return false
	}
	return e.Type == fsmpb.EventType_DELIVERED && x.State == fsmpb.ConnectionState_CONNECTED || Originates(e.Type) && x.State == fsmpb.ConnectionState_HOLD
}
