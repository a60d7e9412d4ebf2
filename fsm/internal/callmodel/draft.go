package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// draft is a call while one fact changes it. Each step emits its record; put
// stores the call.
type draft struct {
	*Source
	c         *fsmpb.Call
	stored    []*fsmpb.Connection // as the tables have them
	existed   bool                // the call was there before the fact
	idEmitted bool                // the feed was told how the switch names it
	stuck     bool                // parties of it end, and nobody saw them end
	byClient  bool                // a client changes it without the switch, so relayed streams need the model's event
	lingered  bool                // it ends because no link came back in time
}

// edit drafts a change of a live call.
func (src *Source) edit(c *fsmpb.Call) *draft {
	return &draft{Source: src, c: state.CopyCall(c), stored: c.Connections, existed: true}
}

// newCall mints a call for a name of the fact's link. It has no parties yet.
func (src *Source) newCall(name string) *draft {
	id := src.calls.notify.Streams.ReservedID(src, name)
	if id == 0 {
		src.Counters.Call++
		id = src.Counters.Call
	}
	d := &draft{Source: src, c: &fsmpb.Call{Id: id, Switch: src.Switch, BeganMs: src.TimeMS, Epoch: src.Epoch}}
	d.setCallID(name)
	return d
}

// put stores the call as it is now.
func (d *draft) put() {
	d.calls.Put(d.c)
	d.calls.IndexConnections(d.c.Switch, d.c.Id, d.stored, d.c.Connections, !d.stuck)
	d.stored = d.c.Connections
}

// step gives the connection of ch.Device its next state and emits ch. The
// monitored device whose copy of the event came is via, if seen.
func (d *draft) step(ch *callRecord, written string, to fsmpb.ConnectionState, via string, seen bool) {
	before := d.c.Connections
	d.set(ch.Device, written, to)
	if x := state.ConnOf(d.c, ch.Device); x != nil { // set made it
		x.Offered = ch.Type == fsmpb.EventType_OFFERED || d.Level >= state.LevelAnswerAfterNetwork && ch.Type == fsmpb.EventType_NETWORK_REACHED
	}
	d.recordTransition(ch.Type, ch.Device, via, seen)
	d.emit(ch, before)
}

// emit emits a record of the call's change. before are its connections before
// the change.
func (d *draft) emit(ch *callRecord, before []*fsmpb.Connection) {
	ch.Call = d.c.Id
	ch.State = state.ConnOf(d.c, ch.Device).GetState()
	ch.Heard = observers(before, d.c.Connections, ch)
	if d.Level >= state.LevelCisco && len(ch.Heard) > len(before) { // somebody joined
		ch.Data = withVariables(ch.Data, d.c.Data)
	}
	d.repeatAttached(d.c, &ch.CallChange)
	ch.Followers = d.c.Followers
	withhold(d.c, &ch.CallChange)
	d.noteSites(d.c, &ch.CallChange)
	if d.Level >= state.LevelOperators && len(d.stored) == 0 && !d.idEmitted && len(d.c.Names) > 0 {
		ch.Named, d.idEmitted = d.c.Names[0], true // renamed tells of others
	}
	d.emitCall(ch)
}

func (d *draft) emitCall(ch *callRecord) {
	ch.kind.Call = &ch.CallChange
	ch.record.Switch, ch.record.Kind = d.c.Switch, &ch.kind
	ch.record.ModelOnly = d.Level >= state.LevelRelay && !d.byClient && d.Relayed(d.c.Switch)
	d.EmitAt(&ch.record, &ch.at)
}

// callRecord is the record of a call's change. They are most of the feed, and so each is made
// at once, with room for the two who hear of most calls.
type callRecord struct {
	fsmpb.CallChange
	record fsmpb.Record
	kind   fsmpb.Record_Call
	at     fsmpb.Position
	each   [2]fsmpb.Hearer
	list   [2]*fsmpb.Hearer
}

// observers lists who had a part before or has one now, in order of joining, with
// their states now. r may have room for them.
func observers(before, now []*fsmpb.Connection, r *callRecord) []*fsmpb.Hearer {
	n := len(before)
	for _, y := range now {
		if !state.HasDevice(before, y.Device) {
			n++
		}
	}
	list, each := r.list[:0], r.each[:]
	if n > len(each) {
		list, each = make([]*fsmpb.Hearer, 0, n), make([]fsmpb.Hearer, n)
	}
	add := func(device string, st fsmpb.ConnectionState) {
		h := &each[len(list)]
		h.Device, h.State = device, st
		list = append(list, h)
	}
	for _, x := range before {
		add(x.Device, state.ConnIn(now, x.Device).GetState())
	}
	for _, y := range now {
		if !state.HasDevice(before, y.Device) {
			add(y.Device, y.State)
		}
	}
	return list
}

// set gives a device's connection a state: NULL takes it out of the call, and a
// device that has no part in the call joins it.
func (d *draft) set(device, written string, to fsmpb.ConnectionState) {
	is := d.c.Connections
	i := slices.IndexFunc(is, func(x *fsmpb.Connection) bool { return x.Device == device })
	next := &fsmpb.Connection{Device: device, State: to, Epoch: d.Epoch, Ordinal: d.Ordinal, SinceMs: d.TimeMS,
		SwitchDevice: d.switchDevice(written, device)}
	if i >= 0 {
		carryDurations(next, is[i], d.TimeMS)
		if written == "" {
			next.SwitchDevice = is[i].SwitchDevice
		}
	}
	switch {
	case to == fsmpb.ConnectionState_NULL:
		if i >= 0 {
			d.c.Connections = slices.Concat(is[:i], is[i+1:])
		}
		d.recordExit(next)
	case i >= 0:
		if old := is[i]; old.State == to {
			next.SinceMs, next.Offered = old.SinceMs, old.Offered
		}
		d.c.Connections = slices.Clone(is)
		d.c.Connections[i] = next
	default:
		d.c.Connections = append(is[:len(is):len(is)], next)
		gone := d.c.Gone
		d.c.Gone = slices.DeleteFunc(slices.Clone(gone), func(x *fsmpb.Connection) bool { return x.Device == device })
		d.c.Followers = d.Followers(d.c, []string{device})
		if back := state.ConnIn(gone, device); d.Level < state.LevelRejoin || back == nil || back.EndHeard { // else it has yet to hear that it left
			d.skipEarlierTransitions(device)
		}
	}
}

// recordExit remembers a connection that left the call, for the tombstone time.
func (d *draft) recordExit(x *fsmpb.Connection) {
	gone := slices.DeleteFunc(append(make([]*fsmpb.Connection, 0, len(d.c.Gone)+1), d.c.Gone...), func(y *fsmpb.Connection) bool {
		return y.Device == x.Device || y.SinceMs <= d.TimeMS-d.Settings.TombstoneMs
	})
	d.c.Gone = append(gone[max(0, len(gone)-state.MaxGone+1):], x)
}

// clear takes a device out of the call without an event of the switch.
func (d *draft) clear(device, cause string) {
	ch := d.reconstructed(fsmpb.EventType_CONNECTION_CLEARED, device)
	ch.Cause = cause
	d.step(ch, "", fsmpb.ConnectionState_NULL, "", false)
}

// clearStuck takes a device out of the call because the switch knows nothing
// of its part: clients hear ConnectionCleared, operators 37205.
func (d *draft) clearStuck(device string) {
	if x := state.ConnOf(d.c, device); x != nil {
		d.Counters.StuckCleared++
		if d.audit {
			d.Counters.AuditCleared++
		}
		d.stuck = true
		d.emitUnsynced(device, x.State, fsmpb.ConnectionState_NULL, true)
		d.clear(device, CauseTerminated)
	}
}

// Causes of events that no switch sent (ECMA-269 EventCause).
const (
	CauseTerminated = "switchingFunctionTerminated"
	causeNormal     = "normal"
	CauseNewCall    = "newCall"
)

// emitUnsynced is log record 37205 for one party.
func (d *draft) emitUnsynced(device string, held, told fsmpb.ConnectionState, absent bool) {
	d.Counters.Unsynced++
	d.Emit(&fsmpb.Record{Switch: d.c.Switch, Kind: &fsmpb.Record_Unsynced{Unsynced: &fsmpb.Unsynced{
		Call: d.c.Id, Device: device, Held: held, Switch: told, Absent: absent, Names: formatCallIDs(d.c), Audit: d.audit,
	}}})
}

// emitData tells what else rides on the call now.
func (d *draft) emitData(device string, data *fsmpb.CallData) {
	ch := d.reconstructed(fsmpb.EventType_CALL_INFORMATION, device)
	ch.Data, ch.DataPresent = data, true
	d.emit(ch, d.c.Connections)
}

// reconstructed makes the record of an event that the switch didn't send.
func (d *draft) reconstructed(typ fsmpb.EventType, device string) *callRecord {
	return &callRecord{CallChange: fsmpb.CallChange{
		Type: typ, Device: device, Subject: state.DeviceParty(device), Cause: CauseOf(typ), Reconstructed: true,
		Calling: d.c.Calling, Called: d.c.Called, LastRedirection: d.c.LastRedirection, Linkage: d.c.Linkage,
	}}
}

// CauseOf is the cause of an event that the switch didn't send.
func CauseOf(typ fsmpb.EventType) string {
	if Originates(typ) || typ == fsmpb.EventType_DELIVERED || typ == fsmpb.EventType_QUEUED {
		return CauseNewCall
	}
	return causeNormal
}

// putOrEnd stores the call, or ends it if nothing is left that the switch would
// report on: parties that nobody watches can't keep a call alive, because
// nobody would ever hear that they left.
func (d *draft) putOrEnd(cause string) {
	if d.calls.HasWatchedParty(d.c) {
		d.put()
		if d.calls.onlyFailedLeft(d.c) {
			d.calls.ExpireIn(d.c.Id, FailedMS)
		}
		return
	}
	d.end(cause)
}

// FailedMS is how long the switch may take to clear a connection that failed when its caller
// has hung up. Some never tell of it.
const FailedMS = 2 * state.Second

// onlyFailedLeft tells whether nothing is left of a call that nobody answered but connections that
// onlyFailedLeft, and its caller is gone: who hears a tone has not hung up.
func (t *Calls) onlyFailedLeft(c *fsmpb.Call) bool {
	return t.Level >= state.LevelFailedCallExpiry && !c.Answered && !slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool {
		return x.State != fsmpb.ConnectionState_FAIL || state.IsParty(c.Calling, x.Device)
	})
}

// end clears what is left of the call, and then it is over.
func (d *draft) end(cause string) {
	for len(d.c.Connections) > 0 {
		d.clear(d.c.Connections[0].Device, cause)
	}
	d.finish(func() *callRecord {
		ch := new(callRecord)
		ch.Type, ch.Cause, ch.Linkage = fsmpb.EventType_CALL_CLEARED, cause, d.c.Linkage
		if x := d.c.Data; x.GetCorrelator() != nil || x.GetUserData() != nil {
			ch.Data, ch.DataPresent = &fsmpb.CallData{Correlator: x.Correlator, UserData: x.UserData}, true
		}
		return ch
	})
}

// finish buries a call without parties that became no other one. CallCleared is
// for call-type monitors and those on everything, and comes after ConnectionCleared for each of
// its devices (ECMA-269 17.2.2); we monitor devices, so that no switch sends it.
func (d *draft) finish(cleared func() *callRecord) {
	if d.c.Followers = d.Followers(d.c, nil); len(d.c.Followers) > 0 || d.Switches.At(d.c.Switch).GetWatched() {
		d.emit(cleared(), nil)
	}
	d.retire(0)
}

// noteSites says in a record to which sites its call belongs. The call, which the caller owns,
// remembers them: a phone may register elsewhere while it talks, and who heard of the call has to
// hear how it ends.
func (src *Source) noteSites(c *fsmpb.Call, ch *fsmpb.CallChange) {
	if src.Level < state.LevelSites || src.Sited == 0 {
		return
	}
	all := slices.Clone(c.Sites)
	for _, h := range ch.Heard {
		all = src.AddSite(all, c.Switch, h.Device)
	}
	c.Sites = src.AddOrigins(all, c.Switch, ch.Called, ch.LastRedirection)
	ch.Sites = c.Sites
}
