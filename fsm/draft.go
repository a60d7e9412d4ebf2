package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxGone bounds what a call remembers of connections that it lost.
const maxGone = 64

// draft is a call while one fact changes it. Each step emits its record; put
// stores the call.
type draft struct {
	*source
	c        *Call
	was      []*Connection // as the tables have them
	old      bool          // the call was there before the fact
	told     bool          // the feed was told how the switch names it
	unseen   bool          // parties of it end, and nobody saw them end
	lingered bool          // it ends because no link came back in time
}

// change drafts a change of a live call.
func (src *source) change(c *Call) *draft {
	return &draft{source: src, c: copyCall(c), was: c.Connections, old: true}
}

// newCall mints a call for a name of the fact's link. It has no parties yet.
func (src *source) newCall(name string) *draft {
	id := src.relay.takeReserved(src, name)
	if id == 0 {
		src.counters.Call++
		id = src.counters.Call
	}
	d := &draft{source: src, c: &Call{Id: id, Switch: src.sw, BeganMs: src.timeMS, Epoch: src.epoch}}
	d.rename(name)
	return d
}

// put stores the call as it is now.
func (d *draft) put() {
	d.calls.put(d.c)
	d.calls.syncParts(d.c.Switch, d.c.Id, d.was, d.c.Connections, !d.unseen)
	d.was = d.c.Connections
}

// step gives the connection of ch.Device its next state and emits ch. The
// monitored device whose copy of the event came is via, if seen.
func (d *draft) step(ch *callRecord, written string, to fsmpb.ConnectionState, via string, seen bool) {
	before := d.c.Connections
	d.set(ch.Device, written, to)
	if x := connOf(d.c, ch.Device); x != nil { // set made it
		x.Offered = ch.Type == fsmpb.EventType_OFFERED || d.level >= levelAgain && ch.Type == fsmpb.EventType_NETWORK_REACHED
	}
	d.note(ch.Type, ch.Device, via, seen)
	d.tell(ch, before)
}

// tell emits a record of the call's change. before are its connections before
// the change.
func (d *draft) tell(ch *callRecord, before []*Connection) {
	ch.Call = d.c.Id
	ch.State = connOf(d.c, ch.Device).GetState()
	ch.Heard = hearers(before, d.c.Connections, ch)
	if d.level >= LevelCisco && len(ch.Heard) > len(before) { // somebody joined
		ch.Data = withVariables(ch.Data, d.c.Data)
	}
	d.repeatAttached(d.c, &ch.CallChange)
	ch.Followers = d.c.Followers
	withhold(d.c, &ch.CallChange)
	d.noteSites(d.c, &ch.CallChange)
	if d.level >= LevelOperators && len(d.was) == 0 && !d.told && len(d.c.Names) > 0 {
		ch.Named, d.told = d.c.Names[0], true // renamed tells of others
	}
	d.emitCall(d.c.Switch, ch)
}

func (t *txn) emitCall(sw string, ch *callRecord) {
	ch.kind.Call = &ch.CallChange
	ch.record.Switch, ch.record.Kind = sw, &ch.kind
	t.emitAt(&ch.record, &ch.at)
}

// callRecord is the record of a call's change. They are most of the feed, and so each is made
// at once, with room for the two who hear of most calls.
type callRecord struct {
	fsmpb.CallChange
	record Record
	kind   fsmpb.Record_Call
	at     fsmpb.Position
	each   [2]fsmpb.Hearer
	list   [2]*fsmpb.Hearer
}

// hearers lists who had a part before or has one now, in order of joining, with
// their states now. r may have room for them.
func hearers(before, now []*Connection, r *callRecord) []*fsmpb.Hearer {
	n := len(before)
	for _, y := range now {
		if !hasDevice(before, y.Device) {
			n++
		}
	}
	list, each := r.list[:0], r.each[:]
	if n > len(each) {
		list, each = make([]*fsmpb.Hearer, 0, n), make([]fsmpb.Hearer, n)
	}
	add := func(device string, state fsmpb.ConnectionState) {
		h := &each[len(list)]
		h.Device, h.State = device, state
		list = append(list, h)
	}
	for _, x := range before {
		add(x.Device, partOf(now, x.Device).GetState())
	}
	for _, y := range now {
		if !hasDevice(before, y.Device) {
			add(y.Device, y.State)
		}
	}
	return list
}

// set gives a device's connection a state: NULL takes it out of the call, and a
// device that has no part in the call joins it.
func (d *draft) set(device, written string, to fsmpb.ConnectionState) {
	is := d.c.Connections
	i := slices.IndexFunc(is, func(x *Connection) bool { return x.Device == device })
	next := &Connection{Device: device, State: to, Epoch: d.epoch, Ordinal: d.ordinal, SinceMs: d.timeMS,
		SwitchDevice: d.writtenAs(written, device)}
	if i >= 0 {
		longest(next, is[i], d.timeMS)
		if written == "" {
			next.SwitchDevice = is[i].SwitchDevice
		}
	}
	switch {
	case to == fsmpb.ConnectionState_NULL:
		if i >= 0 {
			d.c.Connections = slices.Concat(is[:i], is[i+1:])
		}
		d.lose(next)
	case i >= 0:
		if old := is[i]; old.State == to {
			next.SinceMs, next.Offered = old.SinceMs, old.Offered
		}
		d.c.Connections = slices.Clone(is)
		d.c.Connections[i] = next
	default:
		d.c.Connections = append(is[:len(is):len(is)], next)
		gone := d.c.Gone
		d.c.Gone = slices.DeleteFunc(slices.Clone(gone), func(x *Connection) bool { return x.Device == device })
		d.c.Followers = d.monitors.followers(d.c, []string{device})
		if back := partOf(gone, device); d.level < levelAgain || back == nil || back.EndHeard { // else it has yet to hear that it left
			d.missed(device)
		}
	}
}

// lose remembers a connection that left the call, for the tombstone time.
func (d *draft) lose(x *Connection) {
	gone := slices.DeleteFunc(append(make([]*Connection, 0, len(d.c.Gone)+1), d.c.Gone...), func(y *Connection) bool {
		return y.Device == x.Device || y.SinceMs <= d.timeMS-d.settings.TombstoneMs
	})
	d.c.Gone = append(gone[max(0, len(gone)-maxGone+1):], x)
}

// clear takes a device out of the call without an event of the switch.
func (d *draft) clear(device, cause string) {
	ch := d.rebuilt(fsmpb.EventType_CONNECTION_CLEARED, device)
	ch.Cause = cause
	d.step(ch, "", fsmpb.ConnectionState_NULL, "", false)
}

// clearStuck takes a device out of the call because the switch knows nothing
// of its part: clients hear ConnectionCleared, operators 37205.
func (d *draft) clearStuck(device string) {
	if x := connOf(d.c, device); x != nil {
		d.counters.StuckCleared++
		if d.audit {
			d.counters.AuditCleared++
		}
		d.unseen = true
		d.unsynced(device, x.State, fsmpb.ConnectionState_NULL, true)
		d.clear(device, causeTerminated)
	}
}

// Causes of events that no switch sent (ECMA-269 EventCause).
const (
	causeTerminated = "switchingFunctionTerminated"
	causeNormal     = "normal"
	causeNewCall    = "newCall"
)

// unsynced is log record 37205 for one party.
func (d *draft) unsynced(device string, held, told fsmpb.ConnectionState, absent bool) {
	d.counters.Unsynced++
	d.emit(&Record{Switch: d.c.Switch, Kind: &fsmpb.Record_Unsynced{Unsynced: &fsmpb.Unsynced{
		Call: d.c.Id, Device: device, Held: held, Switch: told, Absent: absent, Names: nameList(d.c), Audit: d.audit,
	}}})
}

// tellData tells what else rides on the call now.
func (d *draft) tellData(device string, data *fsmpb.CallData) {
	ch := d.rebuilt(fsmpb.EventType_CALL_INFORMATION, device)
	ch.Data, ch.DataPresent = data, true
	d.tell(ch, d.c.Connections)
}

// rebuilt makes the record of an event that the switch didn't send.
func (d *draft) rebuilt(typ fsmpb.EventType, device string) *callRecord {
	return &callRecord{CallChange: fsmpb.CallChange{
		Type: typ, Device: device, Subject: deviceParty(device), Cause: causeOf(typ), Reconstructed: true,
		Calling: d.c.Calling, Called: d.c.Called, LastRedirection: d.c.LastRedirection, Linkage: d.c.Linkage,
	}}
}

// causeOf is the cause of an event that the switch didn't send.
func causeOf(typ fsmpb.EventType) string {
	if prompts(typ) || typ == fsmpb.EventType_DELIVERED || typ == fsmpb.EventType_QUEUED {
		return causeNewCall
	}
	return causeNormal
}

// settle stores the call, or ends it if nothing is left that the switch would
// report on: parties that nobody watches can't keep a call alive, because
// nobody would ever hear that they left.
func (d *draft) settle(cause string) {
	if d.calls.observed(d.c) {
		d.put()
		if d.calls.failed(d.c) {
			d.calls.dueIn(d.c.Id, failedMS)
		}
		return
	}
	d.end(cause)
}

// failedMS is how long the switch may take to clear a connection that failed when its caller
// has hung up. Some never tell of it.
const failedMS = 2 * second

// failed tells whether nothing is left of a call that nobody answered but connections that
// failed, and its caller is gone: who hears a tone has not hung up.
func (t calls) failed(c *Call) bool {
	return t.level >= levelMended && !c.Answered && !slices.ContainsFunc(c.Connections, func(x *Connection) bool {
		return x.State != fsmpb.ConnectionState_FAIL || isParty(c.Calling, x.Device)
	})
}

// end clears what is left of the call, and then it is over.
func (d *draft) end(cause string) {
	for len(d.c.Connections) > 0 {
		d.clear(d.c.Connections[0].Device, cause)
	}
	d.over(func() *callRecord {
		ch := new(callRecord)
		ch.Type, ch.Cause, ch.Linkage = fsmpb.EventType_CALL_CLEARED, cause, d.c.Linkage
		if x := d.c.Data; x.GetCorrelator() != nil || x.GetUserData() != nil {
			ch.Data, ch.DataPresent = &fsmpb.CallData{Correlator: x.Correlator, UserData: x.UserData}, true
		}
		return ch
	})
}

// over buries a call without parties that became no other one. CallCleared is
// for call-type monitors and those on everything, and comes after ConnectionCleared for each of
// its devices (ECMA-269 17.2.2); we monitor devices, so that no switch sends it.
func (d *draft) over(cleared func() *callRecord) {
	if d.c.Followers = d.monitors.followers(d.c, nil); len(d.c.Followers) > 0 || d.switches.at(d.c.Switch).GetWatched() {
		d.tell(cleared(), nil)
	}
	d.bury(0)
}
