package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// target is the state in which an event leaves its subject; false if the event
// moves no connection.
func target(e *fsmpb.CallEvent, dev string) (fsmpb.ConnectionState, bool) {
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

// begins tells whether an event may be the first one of a call.
func begins(typ fsmpb.EventType) bool {
	switch typ {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED,
		fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED, fsmpb.EventType_QUEUED, fsmpb.EventType_FAILED:
		return true
	}
	return false
}

// prompts tells whether an event is about the device that starts a call.
func prompts(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_SERVICE_INITIATED || typ == fsmpb.EventType_ORIGINATED
}

// clears tells whether an event only takes parties away.
func clears(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_CONNECTION_CLEARED || typ == fsmpb.EventType_DIVERTED || typ == fsmpb.EventType_CALL_CLEARED
}

func (t *txn) isCallEvent(typ fsmpb.EventType) bool {
	last := fsmpb.EventType_PLAY
	switch { // all that older nodes know
	case t.level < levelVoice:
		last = fsmpb.EventType_DIGITS_GENERATED
	case t.level < levelControl:
		last = fsmpb.EventType_SUSPEND_RECORD
	}
	return typ >= fsmpb.EventType_BRIDGED && typ <= last
}

// callEvent applies one copy of a call event.
func (src *source) callEvent(e *fsmpb.CallEvent) {
	e, ok := src.resolveEvent(e)
	if !ok || !src.isCallEvent(e.Type) {
		src.counters.Illegal++
		return
	}
	var n int
	e.Data, n = cutData(e.Data, int(src.settings.CallDataBytes))
	src.counters.DataCut += uint64(n)
	if e.Type == fsmpb.EventType_TRANSFERRED || e.Type == fsmpb.EventType_CONFERENCED {
		src.joinCalls(e)
		return
	}
	if src.level >= levelControl && e.Type == fsmpb.EventType_CALL_INFORMATION && e.Attach != nil {
		src.calls.attach(src.named(src.link.Name, e.Subject.Call), e.Attach)
		return
	}
	src.renameCall(e.RenamedFrom, e.Subject.Call, e.Linkage)
	id := src.named(src.link.Name, e.Subject.Call)
	if c, ok := src.calls.get(id); ok {
		src.eventOnLive(c, e)
	} else if b, ok := src.tombstones.get(id); ok && src.wentAlong(b, e) {
		src.eventOnOver(b, e)
	} else if c := src.calls.linked(src.sw, e.Linkage); c != nil {
		src.eventOnLive(c, e)
	} else if ok {
		src.eventOnOver(b, e)
	} else {
		src.eventOnUnknown(e)
	}
}

// wentAlong tells whether an event of a call that went into another one is a late copy: its device went with it.
func (src *source) wentAlong(b *Tombstone, e *fsmpb.CallEvent) bool {
	return src.level >= levelAgain && !src.once && b.Into != 0 && src.lately(partOf(b.Gone, src.subjectDevice(nil, e)))
}

func (src *source) eventOnLive(c *Call, e *fsmpb.CallEvent) {
	e = src.ofCaller(c, e)
	dev := src.meantOutside(c, e, src.subjectDevice(c, e))
	switch {
	case src.isTwin(c, e, dev):
	case src.ofFormer(c, e):
		src.counters.LateFacts++
	case !src.trusted(c, e, dev):
		src.eventOnUnknown(e)
	case begins(e.Type) && src.startsAfresh(c, e, dev):
		// The switch uses the name again: the old call is over, and its end was lost.
		d := src.change(c)
		for len(d.c.Connections) > 0 && (src.level < levelAgain || src.calls.observed(d.c)) {
			d.clearStuck(d.c.Connections[0].Device)
		}
		d.end(causeTerminated)
		src.applyEvent(src.begun(e.Subject.Call), e, dev)
	default:
		src.goOn(c, e, dev)
	}
}

// ofFormer tells whether an event is a late copy of what another call went through, which had the name until lately.
func (src *source) ofFormer(c *Call, e *fsmpb.CallEvent) bool {
	return src.level >= levelAgain && !src.once && !begins(e.Type) && linkedAs(c, e.Linkage) < 0 && src.timeMS-c.BeganMs <= src.settings.TwinMs &&
		connOf(c, e.Via) == nil && partOf(c.Gone, e.Via) == nil
}

// goOn applies an event to a live call, which the switch calls so from now on.
func (src *source) goOn(c *Call, e *fsmpb.CallEvent, dev string) {
	d := src.change(c)
	d.rename(e.Subject.Call)
	src.applyEvent(d, e, dev)
}

// begun mints a call that an event began. One that began before clients were served
// is late: it was told by what a standby had heard, or by a switch that delivers
// events again.
func (src *source) begun(name string) *draft {
	d := src.newCall(name)
	d.c.Late = !src.switches.at(src.sw).GetReady()
	return d
}

// startsAfresh tells whether the beginning of a call under the name of a live
// call can only be that of another call. A call proceeds to further devices, so
// Delivered for one more party isn't.
func (t *txn) startsAfresh(c *Call, e *fsmpb.CallEvent, dev string) bool {
	x := connOf(c, dev)
	switch {
	case len(c.Connections) == 0:
		return false
	case linkedAs(c, e.Linkage) < 0:
		return true
	case t.level >= levelAgain && !c.Merged && linkedAs(c, e.Linkage) == 0 && e.Cause == causeNewCall && bothKnown(e.Calling, c.Calling) && e.Calling.Id != c.Calling.Id && !t.calls.observed(c):
		return true // that one went to where nobody watches
	case t.level >= levelKept && linkedAs(c, e.Linkage) > 0:
		return false // what begins a second time was told late
	case t.timeMS-c.BeganMs <= t.settings.TwinMs:
		// Soon after its beginning, copies and devices written otherwise are more
		// likely than a name that is used again.
		return false
	case prompts(e.Type) && x == nil:
		return !t.lately(partOf(c.Gone, dev)) && (e.Type == fsmpb.EventType_SERVICE_INITIATED || !isParty(c.Calling, dev))
	case prompts(e.Type): // being prompted, the device may have been alerted first
		return x.State != fsmpb.ConnectionState_INITIATED && (e.Type == fsmpb.EventType_SERVICE_INITIATED || len(c.Connections) > 1)
	}
	if c.Merged || !bothKnown(e.Calling, c.Calling) || e.Calling.Id == c.Calling.Id ||
		connOf(c, e.Calling.Id) != nil || partOf(c.Gone, e.Calling.Id) != nil {
		return false
	}
	return x != nil || e.Cause == causeNewCall
}

// lately tells whether a connection was cleared within the time that copies of
// an event may take.
func (t *txn) lately(gone *Connection) bool {
	return gone != nil && t.timeMS-gone.SinceMs <= t.settings.TwinMs
}

// eventOnOver applies an event about a call that is over. Only the beginning of
// another call under that name changes anything.
func (src *source) eventOnOver(b *Tombstone, e *fsmpb.CallEvent) {
	dev := src.subjectDevice(nil, e)
	gone := partOf(b.Gone, dev)
	if n := nameOn(b.Names, src.link.Name, e.Subject.Call); n != nil && !src.endedAs(b, n.Call) && !(src.lately(gone) && src.ofEnded(b, e)) {
		src.eventOnUnknown(e) // a name from before the reconnect: it may mean another call now
		return
	}
	another := calledByAnother(b, e, dev) || partOf(b.Gone, e.Via).GetEndHeard()
	if begins(e.Type) && goodName(dev) && (another || !src.lately(gone) && (gone == nil || prompts(e.Type))) {
		d := src.begun(e.Subject.Call)
		if b.Into == 0 && !prompts(e.Type) && !another {
			d.c.LinkedTo = b.Call
		}
		src.applyEvent(d, e, dev)
		return
	}
	src.counters.LateFacts++
	if leaves(e, dev) {
		src.doneWith(b, dev)
	}
	if src.lately(gone) || clears(e.Type) || b.DueMs-src.settings.TombstoneMs > src.timeMS-src.settings.TwinMs {
		return
	}
	// Too late to be a copy: perhaps the call is alive after all.
	src.await(dev, e.Via)
}

// ofEnded tells whether an event that came after a reconnect is a copy for one more device of what a call that is
// over went through.
func (src *source) ofEnded(b *Tombstone, e *fsmpb.CallEvent) bool {
	linked := agree(b.Linkage, e.Linkage)
	return src.level >= levelAgain && (linked > 0 || linked == 0 && b.Calling != "" && isDevice(e.Calling) && e.Calling.Id == b.Calling)
}

// calledByAnother tells whether an event can only be about another call than the one that had
// its name: somebody calls who had no part in that one.
func calledByAnother(b *Tombstone, e *fsmpb.CallEvent, dev string) bool {
	return b.Into == 0 && b.Calling != "" && isDevice(e.Calling) && e.Calling.Id != dev &&
		e.Calling.Id != b.Calling && partOf(b.Gone, e.Calling.Id) == nil
}

// eventOnUnknown applies an event under a name that no call has on this link.
func (src *source) eventOnUnknown(e *fsmpb.CallEvent) {
	dev := src.subjectDevice(nil, e)
	if c := src.only(dev, e); c != nil {
		src.goOn(c, e, dev)
		return
	}
	if src.beginsLate(e, dev) {
		d := src.begun(e.Subject.Call)
		d.addCaller(e, dev)
		src.applyEvent(d, e, dev)
		if !src.calls.observed(d.c) {
			src.calls.dueIn(d.c.Id, src.settings.TombstoneMs)
		}
		return
	}
	if !begins(e.Type) || !goodName(dev) {
		if src.named(src.link.Name, e.Subject.Call) == 0 {
			src.counters.Illegal++
		}
		src.await(dev, e.Via)
		return
	}
	c, perhaps := src.adopt(e, dev)
	switch {
	case c != nil:
		src.goOn(c, e, src.subjectDevice(c, e))
	case perhaps:
		src.counters.Ambiguous++
		src.await(dev, e.Via)
	default:
		src.applyEvent(src.begun(e.Subject.Call), e, dev)
	}
}

// beginsLate tells whether a switch tells of a call for the first time though it goes on already:
// it was forwarded before it rang, or picked up elsewhere.
func (src *source) beginsLate(e *fsmpb.CallEvent, dev string) bool {
	if src.level < levelAgain || e.Type != fsmpb.EventType_DIVERTED && e.Type != fsmpb.EventType_ESTABLISHED || e.Via != dev ||
		!isDevice(e.Calling) || src.devices.watched(src.sw, e.Calling.Id) || src.named(src.link.Name, e.Subject.Call) != 0 || src.unsettled("") {
		return false
	}
	d, ok := src.devices.find(src.sw, dev)
	if !ok {
		return false
	}
	return !slices.ContainsFunc(d.Calls, func(id uint64) bool { // that may be meant, by another name
		s := connOf(src.calls.at(id), dev).GetState()
		return s != fsmpb.ConnectionState_CONNECTED && s != fsmpb.ConnectionState_HOLD
	})
}

// await leaves it to snapshots of the devices to say what an event did that
// can't be applied. A snapshot that was asked for before it settles nothing.
func (src *source) await(devices ...string) {
	src.deferred = true
	for _, id := range devices {
		if d, ok := src.devices.find(src.sw, id); ok {
			src.devices.edit(d, func(d *Device) {
				if d.VerifiedEpoch == src.epoch {
					d.Tries = 0
				}
				d.VerifiedEpoch, d.DeferredEpoch, d.DeferredOrdinal = 0, src.epoch, src.ordinal
			})
		}
	}
}

// applyEvent applies an event to the call that it is about.
func (t *txn) applyEvent(d *draft, e *fsmpb.CallEvent, dev string) {
	to, moves := target(e, dev)
	movesUp := t.level >= levelMended && e.Type == fsmpb.EventType_QUEUED && e.Cause == "remainsInQueue" // in the queue where it is
	if presupposes(e.Type) && connOf(d.c, dev) == nil && d.calls.hiddenCaller(d.c, dev) {
		d.set(dev, e.Subject.Device, fsmpb.ConnectionState_CONNECTED)
	}
	x := connOf(d.c, dev)
	if e.Type == fsmpb.EventType_NETWORK_REACHED && (x != nil || !goodName(dev)) {
		moves = false
	}
	gone := partOf(d.c.Gone, dev)
	comesBack := t.level >= levelAgain && e.Type == fsmpb.EventType_ESTABLISHED && x == nil && gone != nil &&
		(e.Via != dev || gone.EndHeard) && d.twinOf(d.c, e.Type, dev, e.Via) < 0
	switch {
	case e.Type == fsmpb.EventType_CALL_CLEARED:
		d.callCleared(e)
		return
	case x == nil && gone != nil && !begins(e.Type) && !comesBack:
		t.counters.LateFacts++
		if !t.lately(gone) && !clears(e.Type) {
			d.await(dev, e.Via)
		}
		if leaves(e, dev) {
			d.c.Gone = d.endHeard(d.c.Gone, dev)
		}
		d.settleUnchanged()
		return
	case !moves:
		d.absorb(e)
		d.pass(e, dev, d.c.Connections)
		if e.Type == fsmpb.EventType_PLAY || e.Type == fsmpb.EventType_STOP {
			t.routes.treated(d.c, dev, e.Type == fsmpb.EventType_PLAY)
		}
		return
	case t.level >= levelMended && e.Type == fsmpb.EventType_DIVERTED && x == nil && goodName(dev) && len(d.c.Connections) > 0:
		d.forwarded(e, dev)
		return
	case !goodName(dev), x == nil && (to == fsmpb.ConnectionState_NULL || len(d.c.Connections) >= maxParties):
		t.counters.Illegal++
		d.settleUnchanged()
		return
	case x != nil && x.State == to && !movesUp && !(x.Offered && (e.Type == fsmpb.EventType_DELIVERED || e.Type == fsmpb.EventType_ESTABLISHED)) &&
		(e.Type != fsmpb.EventType_ORIGINATED || len(d.c.Connections) > 1) && t.toldSince(d.c, e.Type, dev):
		t.counters.Twins++
		d.set(dev, e.Subject.Device, to) // a snapshot from before it says nothing of it
		d.fillIn(e)
		d.put()
		return
	case prompts(e.Type) && (x == nil && t.lately(gone) || x != nil && x.State != fsmpb.ConnectionState_INITIATED && len(d.c.Connections) > 1),
		d.overtaken(e, x):
		// Its device is further already.
		t.counters.LateFacts++
		d.settleUnchanged()
		return
	}
	if !legal(x.GetState(), to) && !x.GetOffered() {
		t.counters.Illegal++
	}
	d.joinCaller(e, dev)
	if begins(e.Type) || e.Type == fsmpb.EventType_ESTABLISHED {
		if t.level >= LevelMembers {
			better(&d.c.Called, e.Called) // whom the caller dialled, who is told first
		}
		d.originate(dev)
	}
	d.absorb(e)
	if e.Cause == "consultation" && prompts(e.Type) {
		d.consult(dev)
	}
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED:
		if !isDevice(d.c.Calling) {
			d.c.Calling = deviceParty(dev)
		}
	case fsmpb.EventType_ESTABLISHED:
		d.c.Answered = true
	case fsmpb.EventType_DIVERTED:
		d.redirected(dev)
	}
	d.bridge(e, dev)
	d.step(d.changeOf(e, dev, d.c.Answered), e.Subject.Device, to, e.Via, true)
	if leaves(e, dev) {
		d.c.Gone = d.endHeard(d.c.Gone, dev)
	}
	switch {
	case e.Type == fsmpb.EventType_DIVERTED:
		// On its way to the next device, of which only Delivered will tell.
		d.put()
		if !d.calls.observed(d.c) {
			d.calls.dueIn(d.c.Id, d.settings.TombstoneMs)
		}
	case to == fsmpb.ConnectionState_NULL:
		d.settle(e.Cause)
	default:
		d.put()
	}
}

// forwarded tells that a call went on from a device at once, which never rang.
func (d *draft) forwarded(e *fsmpb.CallEvent, dev string) {
	d.absorb(e)
	d.redirected(dev)
	d.pass(e, dev, append(d.c.Connections[:len(d.c.Connections):len(d.c.Connections)], &Connection{Device: dev}))
}

// pass tells of an event that moved no connection.
func (d *draft) pass(e *fsmpb.CallEvent, dev string, before []*Connection) {
	d.note(e.Type, dev, e.Via, true)
	d.tell(d.changeOf(e, dev, d.c.Answered), before)
	d.put()
}

// bridge makes up for events that were lost before this one, so that it is legal
// for everybody who hears it: a call that was answered while nobody listened is
// established before it is held.
func (d *draft) bridge(e *fsmpb.CallEvent, dev string) {
	held, needs := connOf(d.c, dev).GetState(), fsmpb.ConnectionState_CONNECTED
	switch {
	case e.Type == fsmpb.EventType_RETRIEVED:
		needs = fsmpb.ConnectionState_HOLD
	case e.Type != fsmpb.EventType_HELD && (e.Type != fsmpb.EventType_ESTABLISHED || held != fsmpb.ConnectionState_HOLD):
		return
	}
	if held == needs {
		return
	}
	d.unsynced(dev, held, needs, false)
	d.makeUp(held, toldParty{dev, e.Subject.Device, needs}, isParty(d.c.Calling, dev))
}

// settleUnchanged stores what finding the call may have changed: its names. A
// call that was minted for nothing was never there.
func (d *draft) settleUnchanged() {
	if d.old || len(d.c.Connections) > 0 {
		d.put()
	}
}

// joinCaller adds the calling party to a call that begins with the event of
// another one: nothing else will tell of an outside caller. One that is watched has
// to hear Originated first (originate): its own copy may come later, or was sent
// before its monitor was up.
func (d *draft) joinCaller(e *fsmpb.CallEvent, dev string) {
	expected := d.level >= levelAgain && len(d.c.Connections) == 0
	if begins(e.Type) && isDevice(e.Calling) && (expected || !isDevice(d.c.Calling)) {
		d.addCaller(e, dev)
	}
}

// addCaller adds whom an event names as the caller.
func (d *draft) addCaller(e *fsmpb.CallEvent, dev string) {
	caller := e.Calling.Id
	if caller == dev || connOf(d.c, caller) != nil || partOf(d.c.Gone, caller) != nil {
		return
	}
	state := fsmpb.ConnectionState_CONNECTED
	if d.level >= levelMended && d.devices.watched(d.c.Switch, caller) {
		state = fsmpb.ConnectionState_INITIATED
		d.c.Calling = e.Calling
		better(&d.c.Called, e.Called)
	}
	d.set(caller, "", state)
}

// originate makes up for a lost Originated: the call went on from a device that
// was only initiated.
func (d *draft) originate(dev string) {
	for _, x := range d.c.Connections {
		if x.Device != dev && x.State == fsmpb.ConnectionState_INITIATED {
			d.step(d.rebuilt(fsmpb.EventType_ORIGINATED, x.Device), "", fsmpb.ConnectionState_CONNECTED, "", false)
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
	d.over(func() *callRecord { return d.changeOf(e, "", d.c.Answered) })
}

// changeOf makes the record of an event. Digits that are dialled after the
// answer are a secret.
func (t *txn) changeOf(e *fsmpb.CallEvent, dev string, answered bool) *callRecord {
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
	if t.level >= levelControl {
		ch.Collected = e.Collected
	}
	if t.level >= levelMended {
		ch.Characteristics = e.Characteristics
		if e.Services != "" {
			ch.Services, ch.ServicesOf = e.Services, e.Via
		}
	}
	return ch
}
