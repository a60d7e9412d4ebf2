package streams

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// retiredFirst puts the calls that a transfer or conference retired before the others: its event
// may also explain why the device has left the call that survived.
func retiredFirst(calls []*fsmpb.RelayedCall) []*fsmpb.RelayedCall {
	retired := slices.DeleteFunc(slices.Clone(calls), func(c *fsmpb.RelayedCall) bool { return c.Merger == nil })
	return append(retired, slices.DeleteFunc(calls, func(c *fsmpb.RelayedCall) bool { return c.Merger != nil })...)
}

// repair is the repair of one device's stream.
type repair struct {
	*Relay
	d        *fsmpb.Device
	began    uint64                                          // of the snapshot
	persists func(object string, epoch, ordinal uint64) bool // see Comparison
}

// comparable reports whether the snapshot can be compared with the stream's view of a call. It
// cannot if the stream carried an event of the call after the snapshot was requested, or if that
// event may be on its way: the stream has no known gap, and the difference is recent. Below
// LevelContinuity, it is recent while another stream is ahead.
func (x repair) comparable(c *fsmpb.RelayedCall) bool {
	p := state.PartIn(c, x.d.Id)
	inSpan := func(p *fsmpb.RelayedPart) bool { return p.GetEpoch() == x.src.Epoch && p.GetOrdinal() > x.began }
	neverJoined := x.d.EventsLost && !state.Present(p) && state.ConnOf(x.Calls.At(c.Model), x.d.Id) == nil
	if inSpan(p) || neverJoined && slices.ContainsFunc(c.Parts, inSpan) { // c may have reused the snapshot's ID
		if x.d.EventsLost { // the call's other parties are still to be compared
			x.resyncWithin(x.d, confirmMS)
		}
		return false
	}
	if x.persists != nil {
		return x.persists(state.Decimal(c.Id), p.GetEpoch(), p.GetOrdinal())
	}
	ahead := func(o *fsmpb.RelayedPart) bool {
		otherEvent := p == nil || o.Type != fsmpb.EventType_DIVERTED && (o.Type != p.Type || o.Subject != p.Subject)
		return o != p && o.TimeMs > x.TimeMS-lagMS && otherEvent
	}
	if !x.d.Gap && slices.ContainsFunc(c.Parts, ahead) {
		x.resyncWithin(x.d, lagMS)
		return false
	}
	return true
}

// clearAbsent ends a connection that the switch no longer has: by the transfer or conference that
// another stream has carried, if that explains it.
func (x repair) clearAbsent(c *fsmpb.RelayedCall, told map[uint64]*fsmpb.SnapshotCall) {
	p, m := state.PartIn(c, x.d.Id), c.Merger
	now, leaves := told[m.GetResultCall()], m.GetDevice() == p.GetDevice() && m.GetType() == fsmpb.EventType_TRANSFERRED
	ended := x.src.TracksGaps() && len(x.Calls.At(x.RelayedCalls.At(m.GetResultCall()).GetModel()).GetConnections()) == 0
	switch {
	case !state.Present(p): // already ended by the merger of its other call
	case m == nil || now == nil && (!leaves || ended) || x.carried(m): // the transfer of an ended call would list nobody
		x.clear(c, p)
	default:
		x.merge(m, now.GetState())
	}
}

// carried reports whether the stream has had events of a merger's result since the merger, so
// that it is too late to announce it.
func (x repair) carried(m *fsmpb.CallChange) bool {
	p := state.PartIn(x.RelayedCalls.At(m.ResultCall), x.d.Id)
	return p != nil && (!state.Present(p) || m.ResultCall != m.Call && m.ResultCall != m.SecondaryCall)
}

// merge synthesises a transfer or conference, after which the device's state is to.
func (x repair) merge(m *fsmpb.CallChange, to fsmpb.ConnectionState) {
	own, result := x.d.Id, x.RelayedCalls.At(m.ResultCall)
	model := x.Calls.At(result.GetModel())
	ch := &fsmpb.CallChange{
		Type: m.Type, Call: m.Call, Device: m.Device, Subject: state.DeviceParty(m.Device), Other: m.Other, Cause: m.Cause,
		SecondaryCall: m.SecondaryCall, ResultCall: m.ResultCall, State: to, Reconstructed: true,
	}
	if m.SecondaryCall != 0 {
		ch.SecondaryDevice = m.Device
	}
	mine := &fsmpb.NewConnection{Call: m.ResultCall, Device: own, Endpoint: state.DeviceParty(own)}
	for _, id := range []uint64{m.Call, m.SecondaryCall} {
		if p := state.PartIn(x.RelayedCalls.At(id), own); state.Present(p) {
			if mine.OldCall != 0 && own != m.Device { // a party of both calls needs an item for each
				ch.Connections = append(ch.Connections, proto.CloneOf(mine))
			}
			mine.Device = cmp.Or(p.Written, own)
			mine.OldCall, mine.OldDevice = id, mine.Device
			x.set(x.RelayedCalls.At(id), func(p *fsmpb.RelayedPart) { p.State, p.Others = fsmpb.ConnectionState_NULL, nil })
		}
	}
	for _, y := range model.GetConnections() {
		if y.Device != own && !callmodel.IsWithheld(model, y.Device) {
			ch.Connections = append(ch.Connections, &fsmpb.NewConnection{Call: m.ResultCall, Device: cmp.Or(y.SwitchDevice, y.Device), Endpoint: state.DeviceParty(y.Device)})
		}
	}
	if to != fsmpb.ConnectionState_NULL {
		ch.Connections = append(ch.Connections, mine)
		x.set(result, func(p *fsmpb.RelayedPart) { p.State, p.Written, p.Others = to, mine.Device, othersIn(model, own) })
	}
	x.synthesise(x.RelayedCalls.At(m.Call), own, ch)
}

func (x repair) set(c *fsmpb.RelayedCall, change func(*fsmpb.RelayedPart)) *fsmpb.RelayedCall {
	return x.edit(x.RelayedCalls.At(c.Id), func(c *fsmpb.RelayedCall) { change(editPart(c, x.d.Id)) })
}

// reconcile brings the stream's view of a call to what the snapshot says. The other parties are
// compared only after a gap, since switches differ in which of their events they send.
func (x repair) reconcile(c *fsmpb.RelayedCall, s *fsmpb.SnapshotCall, sure bool) {
	own, p, model := x.d.Id, state.PartIn(c, x.d.Id), x.Calls.At(c.Model)
	sure = sure && (s.Detailed || !x.d.EventsLost) // otherwise the model may know less than the stream
	others := sure && model != nil && (x.d.Gap || p.GetAfterGap() && x.d.EventsLost || !state.Present(p))
	if s.State == fsmpb.ConnectionState_STATE_UNKNOWN || s.State == p.GetState() && !others || !x.comparable(c) {
		return
	}
	if x.d.EventsLost && callmodel.LeftAndReturned(p.GetState(), s.State) {
		x.clear(c, p)
		p = state.PartIn(x.RelayedCalls.At(c.Id), own)
	}
	change := x.changeOf(c, s)
	x.stepOwn(c, change, s.State)
	view := p.GetOthers()
	if others {
		x.reconcileOthers(c, change, p, s.State)
		view = othersIn(model, own)
	}
	x.set(c, func(p *fsmpb.RelayedPart) {
		p.Reconstructed = p.Reconstructed || x.d.EventsLost && p.State != s.State
		p.State, p.Others, p.AfterGap = s.State, view, p.AfterGap || x.d.EventsLost
	})
}

// reconcileOthers brings the other parties in p to their states in the model. own is the state of
// the stream's device.
func (x repair) reconcileOthers(c *fsmpb.RelayedCall, change changeTemplate, p *fsmpb.RelayedPart, own fsmpb.ConnectionState) {
	model := x.Calls.At(c.Model)
	isOther := func(device string) bool { return device != p.GetWritten() && !callmodel.IsWithheld(model, device) }
	for _, h := range p.GetOthers() {
		if state.ConnOf(model, h.Device) == nil && isOther(h.Device) {
			x.step(c, change, fsmpb.EventType_CONNECTION_CLEARED, h.Device, state.ConnIn(model.Gone, h.Device).GetSwitchDevice(), own)
		}
	}
	for _, y := range model.Connections {
		was := otherState(p, y.Device)
		// A party that was in the call first has no event on this stream.
		first := was == fsmpb.ConnectionState_NULL && (!change.caller || model.Merged)
		if y.Device == x.d.Id || !isOther(y.Device) || was == y.State || first {
			continue
		}
		for _, e := range callmodel.StepsBetween(was, y.State, false) {
			x.step(c, change, e.Type, y.Device, y.SwitchDevice, own)
		}
	}
}

// changeTemplate is what the reconstructed events of one call have in common.
type changeTemplate struct {
	calling, called, lastRedirection *fsmpb.Party
	linkage                          string
	data                             *fsmpb.CallData // for a call that is new to the stream
	caller                           bool            // the stream's device has made the call
}

// changeOf takes a call's details from a snapshot or a real event, and else from the model.
func (x repair) changeOf(c *fsmpb.RelayedCall, s *fsmpb.SnapshotCall) changeTemplate {
	model := x.Calls.At(c.Model)
	t := changeTemplate{
		calling: cmp.Or(s.Calling, callmodel.CallingOf(model)), called: cmp.Or(s.Called, model.GetCalled()),
		lastRedirection: model.GetLastRedirection(), linkage: cmp.Or(s.Linkage, c.Linkage),
	}
	t.caller = state.IsParty(model.GetCalling(), x.d.Id) || state.IsParty(t.calling, x.d.Id)
	isNew := !state.Present(state.PartIn(x.RelayedCalls.At(c.Id), x.d.Id))
	if data := model.GetData(); isNew && (data.GetCorrelator() != nil || data.GetUserData() != nil) {
		t.data = &fsmpb.CallData{Correlator: data.Correlator, UserData: data.UserData}
	}
	return t
}

// step synthesises one event about a device, which the switch writes as written. own is the state
// of the stream's device after it.
func (x repair) step(c *fsmpb.RelayedCall, t changeTemplate, typ fsmpb.EventType, device, written string, own fsmpb.ConnectionState) {
	ch := &fsmpb.CallChange{
		Type: typ, Call: c.Id, Device: cmp.Or(written, device), Subject: state.DeviceParty(device), State: own, Cause: callmodel.CauseOf(typ),
		Calling: t.calling, Called: t.called, LastRedirection: t.lastRedirection, Linkage: t.linkage,
		Data: t.data, DataPresent: t.data != nil, Reconstructed: true,
	}
	if typ == fsmpb.EventType_CONNECTION_CLEARED {
		ch.Cause = callmodel.CauseTerminated
	}
	x.synthesise(c, x.d.Id, ch)
}

// stepOwn synthesises the events that take the stream's device to a state. It reports whether any were needed.
func (x repair) stepOwn(c *fsmpb.RelayedCall, t changeTemplate, to fsmpb.ConnectionState) bool {
	p := state.PartIn(x.RelayedCalls.At(c.Id), x.d.Id)
	if p.GetState() == to || p.GetState() == fsmpb.ConnectionState_STATE_UNKNOWN {
		return false
	}
	for _, e := range callmodel.StepsBetween(p.GetState(), to, t.caller) {
		x.step(c, t, e.Type, x.d.Id, p.GetWritten(), e.To)
	}
	return true
}

// moveOwn takes the stream's device to a state that a real event presupposes.
func (x repair) moveOwn(c *fsmpb.RelayedCall, details *fsmpb.SnapshotCall, to fsmpb.ConnectionState) {
	if to != fsmpb.ConnectionState_NULL && x.stepOwn(c, x.changeOf(c, details), to) {
		x.set(c, func(p *fsmpb.RelayedPart) { p.State, p.AfterGap = to, true })
	}
}

// moveOther is moveOwn for another party. The real event then records that party's state.
func (x repair) moveOther(c *fsmpb.RelayedCall, details *fsmpb.SnapshotCall, device, written string, from, to fsmpb.ConnectionState) {
	if from == to || from == fsmpb.ConnectionState_STATE_UNKNOWN {
		return
	}
	t, own := x.changeOf(c, details), state.PartIn(x.RelayedCalls.At(c.Id), x.d.Id).GetState()
	for _, e := range callmodel.StepsBetween(from, to, false) {
		x.step(c, t, e.Type, device, written, own)
	}
}

func (t *Relay) synthesiseAgent(sw string, ch *fsmpb.AgentChange) {
	t.Counters.Repairs++
	t.emitEvent(sw, &eventRecord{Device: ch.Device, Type: ch.Type, Agent: ch}, nil)
}

func (t *Relay) synthesise(c *fsmpb.RelayedCall, device string, ch *fsmpb.CallChange) {
	t.Counters.Repairs++
	sw := c.GetSwitch()
	if c == nil { // only in a repair, which is part of a fact
		sw = t.src.Switch
	}
	callmodel.Respell(t.Data, sw, ch)
	t.emitEvent(sw, &eventRecord{Device: device, Type: ch.Type, Rebuilt: ch}, c)
}

// clear synthesises the end of a stream's own connection.
func (t *Relay) clear(c *fsmpb.RelayedCall, p *fsmpb.RelayedPart) {
	t.synthesise(c, p.Device, &fsmpb.CallChange{
		Type: fsmpb.EventType_CONNECTION_CLEARED, Call: c.Id, Device: cmp.Or(p.Written, p.Device), Subject: state.DeviceParty(p.Device),
		Cause: callmodel.CauseTerminated, Linkage: c.Linkage, Reconstructed: true,
	})
	t.edit(t.RelayedCalls.At(c.Id), func(c *fsmpb.RelayedCall) {
		p := editPart(c, p.Device)
		p.State, p.Others = fsmpb.ConnectionState_NULL, nil
	})
}

// ClearStuck ends a stuck call of the model on a device's stream.
func (t *Relay) ClearStuck(d *fsmpb.Device, call uint64) {
	for _, c := range t.callsOf(d) {
		if p := state.PartIn(c, d.Id); c.Model == call && state.Present(p) {
			t.clear(c, p)
		}
	}
}

// Abandon ends a call on all streams because no link came back in time. If the switch still has
// it, it gets a new ID.
func (t *Relay) Abandon(c *fsmpb.RelayedCall) {
	if !state.Ongoing(c) {
		return
	}
	for _, p := range c.Parts {
		if state.Present(p) {
			t.clear(c, p)
		}
	}
	t.edit(t.RelayedCalls.At(c.Id), func(c *fsmpb.RelayedCall) { c.Name = nil })
}

// hasEnded reports whether a snapshot after a gap lists the ID of a call that has ended, and the model
// has not taken it for a later one.
func (x repair) hasEnded(name string) bool {
	c := x.byCallID(name)
	return x.d.EventsLost && x.current(c) && len(c.Parts) > 0 && !state.Ongoing(c) && !x.modelHas(name)
}

// Repair compares a device's stream with a snapshot that the model has just applied, and synthesises
// the events that the stream lacks.
func (t *Relay) Repair(r callmodel.Comparison) {
	key := state.DeviceKey(t.src.Switch, r.Device)
	s, d := r.Snapshot, t.Devices.At(key)
	t.queried = r.Device
	final := !r.Conflict || d.Tries+1 >= t.Settings.SnapshotTries
	if len(d.HeldEvents) > 0 {
		if !t.release(d, final) {
			return
		}
		t.ClearDeadline(fsmpb.DeadlineKind_STREAM, key)
	}
	if !s.UnknownDevice && (!s.CallsKnown || s.Error != "") {
		return
	}
	x := repair{Relay: t, d: t.Devices.At(key), began: s.Began, persists: r.Persists}
	var there []uint64
	told := make(map[uint64]*fsmpb.SnapshotCall) // only looked up
	ambiguous := false
	for _, c := range s.Calls {
		switch {
		case c.GetState() == fsmpb.ConnectionState_NULL || !state.ValidName(c.Call) || r.Outdated[c.Call]:
		case x.hasEnded(c.Call): // the model's next comparison decides
			ambiguous = true
		case t.knows(c.Call):
			if id := t.resolve(c.Call, nil).Id; told[id] == nil {
				there, told[id] = append(there, id), c
			}
		default:
			ambiguous = true
		}
	}
	for _, c := range retiredFirst(t.callsOf(d)) {
		c = t.RelayedCalls.At(c.Id)
		identifiable := t.current(c) || !r.Ambiguous[c.Model] && (!ambiguous || final)
		if told[c.Id] == nil && identifiable && !r.Outdated[c.Name.GetCall()] && x.comparable(c) {
			x.clearAbsent(c, told)
		}
	}
	for _, id := range there {
		x.reconcile(t.RelayedCalls.At(id), told[id], !r.Conflict)
	}
	if x.d.Gap && final {
		for _, ch := range x.d.Owed {
			t.synthesiseAgent(d.Switch, ch)
		}
		t.devices.Edit(t.Devices.At(key), func(d *fsmpb.Device) { d.Gap, d.Owed = false, nil })
	}
}

// resyncWithin schedules a device's resync, unless one is due earlier.
func (t *Relay) resyncWithin(d *fsmpb.Device, ms int64) {
	key := state.DeviceKey(d.Switch, d.Id)
	if was := t.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_STREAM, key)); was == nil || was.DueMs > t.TimeMS+ms {
		t.SetDeadline(fsmpb.DeadlineKind_STREAM, key, t.TimeMS+ms)
	}
}

// ResyncDue requests the snapshot that resyncWithin scheduled, and stops holding events for it.
func (t *Relay) ResyncDue(key string) {
	switch d, ok := t.Devices.Get(key); {
	case !ok || !t.Relayed(d.Switch):
	case t.StillVerified(d) && len(d.HeldEvents) == 0:
		t.devices.Recheck(key)
	case d.EventsLost && d.VerifiedEpoch == 0: // its snapshots are under way, and must run out of tries
		t.release(d, true)
	default:
		t.release(t.devices.Edit(d, callmodel.MarkForResync), true)
	}
}
