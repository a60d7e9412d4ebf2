package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// draft is a private copy of a call while one fact changes it. Each step emits its record; put
// stores the call.
type draft struct {
	*Source
	c         *fsmpb.Call
	stored    []*fsmpb.Connection // the connections that the tables have
	existed   bool                // the call existed before the fact
	idEmitted bool                // a record has carried the switch's call ID
	stuck     bool                // a party is cleared without an event from the switch
	unseen    bool                // earlier events of the call were not delivered
	byClient  bool                // a client changes it without the switch, so relayed streams need the model's event
	lingered  bool                // the call ends because the linger time expired
	continues bool                // the call ends although unmonitored parties are still in it
	hides     bool                // a followed call ends for CSTA and Cisco clients only
	sentOn    bool                // it ends after a transfer or a diversion
	departure *fsmpb.Departure    // it ends at an unmonitored device, from which it may return
}

// edit returns a draft of a live call.
func (src *Source) edit(c *fsmpb.Call) *draft {
	return &draft{Source: src, c: state.CopyCall(c), stored: c.Connections, existed: true}
}

// newCall drafts a call without parties for a switch's call ID.
func (src *Source) newCall(name string) *draft {
	d := src.newUnnamedCall(name)
	d.setCallID(name)
	return d
}

// newUnnamedCall is newCall, but leaves the switch's ID to any call that has it.
func (src *Source) newUnnamedCall(name string) *draft {
	id := src.calls.notify.Streams.ReservedID(src, name)
	if id == 0 {
		src.Counters.Call++
		id = src.Counters.Call
	}
	src.calls.AssignClientID(src.Switch, id, 0, name)
	d := &draft{Source: src, c: &fsmpb.Call{Id: id, Switch: src.Switch, BeganMs: src.TimeMS, BeganOffsetMs: src.Now().WallMS - src.TimeMS, Epoch: src.Epoch}}
	d.c.LinkedTo = src.endedWithServer(name)
	d.restoreAttached(name)
	return d
}

// put stores the call.
func (d *draft) put() {
	if called := d.c.Origin.GetCalled(); called != nil {
		d.c.Called = called
	}
	d.calls.Put(d.c)
	d.calls.IndexConnections(d.c.Switch, d.c.Id, d.stored, d.c.Connections, !d.stuck)
	d.stored = d.c.Connections
}

// step moves the connection of ch.Device to a state and emits ch. If seen, monitor via reported the
// event.
func (d *draft) step(ch *callRecord, written string, to fsmpb.ConnectionState, via string, seen bool) {
	before := d.c.Connections
	d.set(ch.Device, written, to)
	if x := state.ConnOf(d.c, ch.Device); x != nil { // a new object, made by set
		x.Offered = ch.Type == fsmpb.EventType_OFFERED || d.Level >= state.LevelAnswerAfterNetwork && ch.Type == fsmpb.EventType_NETWORK_REACHED
	}
	d.recordTransition(ch.Type, ch.Device, via, seen)
	d.emit(ch, before)
}

// emit emits a change of the call, whose connections were before.
func (d *draft) emit(ch *callRecord, before []*fsmpb.Connection) {
	ch.Call = d.c.Id
	ch.Gap = d.lacksEvents()
	ch.State = state.ConnOf(d.c, ch.Device).GetState()
	ch.Heard = observers(before, d.c.Connections, ch)
	if d.Level >= state.LevelCisco && len(ch.Heard) > len(before) { // a party joined
		ch.Data, ch.Context = withVariables(ch.Data, d.c.Data), d.contextOf(d.c)
	}
	d.repeatAttached(d.c, &ch.CallChange)
	ch.Followers = d.c.Followers
	d.noteSites(d.c, &ch.CallChange)
	if d.Level >= state.LevelOperators && len(d.stored) == 0 && !d.idEmitted && len(d.c.Names) > 0 {
		ch.Named, d.idEmitted = d.c.Names[0], true // later IDs get a Renamed record
	}
	if d.deferRecord(&ch.CallChange, before) {
		return
	}
	d.emitDeferred()
	withhold(d.c, &ch.CallChange)
	d.emitCall(ch)
}

// contextOf returns what a record carries for a client that meets a call in it.
func (src *Source) contextOf(c *fsmpb.Call) *fsmpb.CallContext {
	if src.Level < state.LevelCallContext {
		return nil
	}
	return &fsmpb.CallContext{Calling: c.Calling, Called: c.Called, Consultation: c.ConsultedFrom != 0, UserData: c.Data.GetUserData()}
}

func (d *draft) emitCall(ch *callRecord) {
	ch.kind.Call = &ch.CallChange
	ch.record.Switch, ch.record.Kind = d.c.Switch, &ch.kind
	if d.c.Followed {
		d.addressFollowed(ch)
	}
	ch.record.ModelOnly = d.Level >= state.LevelRelay && !d.byClient && d.Relayed(d.c.Switch)
	d.EmitAt(&ch.record, &ch.at)
}

// callRecord allocates a call's record with all its parts at once, with room for two observers.
// These records are most of the feed.
type callRecord struct {
	fsmpb.CallChange
	record fsmpb.Record
	kind   fsmpb.Record_Call
	at     fsmpb.Position
	each   [2]fsmpb.Hearer
	list   [2]*fsmpb.Hearer
}

// observers lists the devices that were or are in the call, in order of joining, with their present
// states. It uses the room in r if that suffices.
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

// set gives a device's connection a state. NULL removes it from the call; any other state adds it if
// necessary.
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
		if d.c.SentTo != "" && d.Watched(d.c.Switch, device) {
			d.c.SentTo = ""
		}
		gone := d.c.Gone
		d.c.Gone = slices.DeleteFunc(slices.Clone(gone), func(x *fsmpb.Connection) bool { return x.Device == device })
		d.c.Followers = d.Followers(d.c, []string{device})
		if back := state.ConnIn(gone, device); d.Level < state.LevelRejoin || back == nil || back.EndHeard { // otherwise copies of its exit are still due
			d.skipEarlierTransitions(device)
		}
	}
}

// recordExit remembers a former connection for the tombstone time.
func (d *draft) recordExit(x *fsmpb.Connection) {
	gone := slices.DeleteFunc(append(make([]*fsmpb.Connection, 0, len(d.c.Gone)+1), d.c.Gone...), func(y *fsmpb.Connection) bool {
		return y.Device == x.Device || y.SinceMs <= d.TimeMS-d.Settings.TombstoneMs
	})
	d.c.Gone = append(gone[max(0, len(gone)-state.MaxGone+1):], x)
}

// clear removes a party with a reconstructed ConnectionCleared.
func (d *draft) clear(device, cause string) {
	ch := d.reconstructed(fsmpb.EventType_CONNECTION_CLEARED, device)
	ch.Cause = cause
	d.step(ch, "", fsmpb.ConnectionState_NULL, "", false)
}

// clearStuck clears a connection that the switch no longer has, and emits record 37205.
func (d *draft) clearStuck(device string) {
	if x := state.ConnOf(d.c, device); x != nil {
		d.Counters.StuckCleared++
		if d.audit {
			d.Counters.AuditCleared++
		}
		d.stuck = true
		d.emitUnsynced(device, x.State, fsmpb.ConnectionState_NULL, true)
		d.clear(device, CauseTerminated)
		state.ConnIn(d.c.Gone, device).Stuck = d.TracksGaps() // a new object, made by set
	}
}

// Causes of reconstructed events (ECMA-269 EventCause).
const (
	CauseTerminated = "switchingFunctionTerminated"
	causeNormal     = "normal"
	CauseNewCall    = "newCall"
)

// emitUnsynced emits log record 37205 for one party.
func (d *draft) emitUnsynced(device string, held, reported fsmpb.ConnectionState, absent bool) {
	d.Counters.Unsynced++
	d.noteCorrection(d.via)
	if absent && d.stuckAt != "" {
		d.calls.notify.Gaps.StuckCall(d.c.Switch, d.stuckAt, state.ConnOf(d.c, device).SinceMs)
	} else {
		d.noteLoss(device)
	}
	d.Emit(&fsmpb.Record{Switch: d.c.Switch, Kind: &fsmpb.Record_Unsynced{Unsynced: &fsmpb.Unsynced{
		Call: d.c.Id, Device: device, Held: held, Switch: reported, Absent: absent, Names: formatCallIDs(d.c), Audit: d.audit,
	}}})
}

// emitData emits a CallInformation with changed call data.
func (d *draft) emitData(device string, data *fsmpb.CallData) {
	ch := d.reconstructed(fsmpb.EventType_CALL_INFORMATION, device)
	ch.Data, ch.DataPresent = data, true
	d.emit(ch, d.c.Connections)
}

// reconstructed makes the record of an event that the switch did not send.
func (d *draft) reconstructed(typ fsmpb.EventType, device string) *callRecord {
	return &callRecord{
		Type: typ, Device: device, Subject: state.DeviceParty(device), Cause: CauseOf(typ), Reconstructed: true,
		Calling: d.c.Calling, Called: d.c.Called, LastRedirection: d.c.LastRedirection, Linkage: d.c.Linkage}
}

// CauseOf is the cause of a reconstructed event.
func CauseOf(typ fsmpb.EventType) string {
	if Originates(typ) || typ == fsmpb.EventType_DELIVERED || typ == fsmpb.EventType_QUEUED {
		return CauseNewCall
	}
	return causeNormal
}

// putOrEnd stores the call, or ends it if no party is watched: no event would ever report its end.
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

// FailedMS is how long the switch may take to clear a failed connection after the caller has hung
// up. Some switches never report it.
const FailedMS = 2 * state.Second

// onlyFailedLeft tells whether nothing is left of a call that nobody answered but connections that
// onlyFailedLeft, and its caller is gone: who hears a tone has not hung up.
func (t *Calls) onlyFailedLeft(c *fsmpb.Call) bool {
	return t.Level >= state.LevelFailedCallExpiry && !c.Answered && !slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool {
		return x.State != fsmpb.ConnectionState_FAIL || state.IsParty(c.Calling, x.Device)
	})
}

// end clears the remaining parties and ends the call.
func (d *draft) end(cause string) {
	if state.IsUnmonitored(d.c) {
		d.endUnmonitored()
		return
	}
	d.hides = d.c.Followed && !d.lingered
	d.continues, d.sentOn = len(d.c.Connections) > 0, wasSentOn(d.c)
	if !d.lingered {
		d.departure = departureOf(d.c)
	}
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

// finish retires a call that has no parties and no successor. Call-type monitors and those on the
// whole switch get CallCleared after the last ConnectionCleared (ECMA-269 17.2.2). The switch does
// not send it, because links monitor only devices.
func (d *draft) finish(cleared func() *callRecord) {
	d.emitDeferred()
	if d.c.Followers = d.Followers(d.c, nil); len(d.c.Followers) > 0 || d.Switches.At(d.c.Switch).GetWatched() {
		d.emit(cleared(), nil)
	}
	if d.hides {
		d.hide()
	} else {
		d.retire(0)
	}
}

// noteSites adds a call's sites to a record. The call, which the caller owns, keeps them, so that a
// site that saw its start also sees its end although a phone has moved.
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
