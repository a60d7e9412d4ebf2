package fsm

import (
	"cmp"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// After a failover the switch may use call IDs that only a snapshot can match with the calls
// that clients know. A device's events wait for it, in order and within these limits.
const (
	holdMS  = 3 * second
	maxHeld = 64
)

// hold keeps the present fact's event back.
func (t relay) hold(d *Device, f *fsmpb.Fact) {
	d = t.devices.edit(d, func(d *Device) { d.HeldEvents = append(slices.Clone(d.HeldEvents), proto.CloneOf(f)) })
	t.lookAgain(d, holdMS)
	if t.release(d, len(d.HeldEvents) >= maxHeld) {
		t.clearDeadline(fsmpb.DeadlineKind_STREAM, deviceKey(d.Switch, d.Id))
	}
}

// release delivers a device's held events as far as their calls are identified, or all of them.
// It reports whether none is left.
func (t relay) release(d *Device, all bool) bool {
	held, present := d.HeldEvents, t.src
	for ; len(held) > 0; held = held[1:] {
		f := held[0]
		link := cmp.Or(t.links.at(f.Link), &Link{Name: f.Link})
		t.src = source{txn: t.txn, link: link, sw: d.Switch, epoch: f.Epoch, inherited: t.switches.at(d.Switch).GetNameEpoch(), ordinal: f.Ordinal, verbatim: f.Verbatim, via: d.Id}
		if !t.identified(f) {
			if !all {
				break
			}
			t.guess(d, f.GetCall())
		}
		t.carry(f, t.src.subjectOf(f.GetCall()))
		t.deliver(f)
	}
	t.src = present
	if len(held) < len(d.HeldEvents) {
		t.devices.edit(t.devices.at(deviceKey(d.Switch, d.Id)), func(d *Device) { d.HeldEvents = held })
	}
	return len(held) == 0
}

// guess identifies the call of an event that no snapshot explained, because the call had ended
// by then: it is the device's only call that the model has lost too.
func (t relay) guess(d *Device, e *fsmpb.CallEvent) {
	lost := slices.DeleteFunc(t.callsOf(d), func(c *relayedCall) bool {
		return t.current(c) || connOf(t.calls.at(c.Model), d.Id) != nil || agree(c.Linkage, e.Linkage) < 0
	})
	if name := e.GetSubject().GetCall(); len(lost) == 1 && !begins(e.Type) && goodName(name) && !t.current(t.byName(name)) && !t.modelNames(name) {
		t.bind(lost[0], name, 0)
	}
}

// lookAgain has a device compared with the switch after some time, at the latest.
func (t relay) lookAgain(d *Device, ms int64) {
	key := deviceKey(d.Switch, d.Id)
	if was := t.deadlines.at(deadlineKey(fsmpb.DeadlineKind_STREAM, key)); was == nil || was.DueMs > t.timeMS+ms {
		t.setDeadline(fsmpb.DeadlineKind_STREAM, key, t.timeMS+ms)
	}
}

func (t relay) streamDue(key string) {
	if d, ok := t.devices.get(key); ok && t.on(d.Switch) {
		t.release(t.devices.edit(d, compareAgain), true)
	}
}

// Holding yields the devices of a switch whose events wait for a snapshot.
func (s *State) Holding(sw string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		for _, due := range under(&s.deadlines.tree, deadlineKey(fsmpb.DeadlineKind_STREAM, sw+sep)) {
			if d := s.devices.at(due.Key); len(d.GetHeldEvents()) > 0 && !yield(d) {
				return
			}
		}
	}
}

// repair compares a device's stream with a snapshot that the model has just applied, and
// synthesises the events that the stream lacks.
func (r *resync) repair(s *fsmpb.DeviceSnapshot) {
	t, d := r.relay, r.self()
	final := !r.conflict || d.Tries+1 >= r.settings.SnapshotTries
	if len(d.HeldEvents) > 0 {
		if !t.release(d, final) {
			return
		}
		t.clearDeadline(fsmpb.DeadlineKind_STREAM, deviceKey(d.Switch, d.Id))
	}
	if !s.UnknownDevice && (!s.CallsKnown || s.Error != "") {
		return
	}
	x := repairing{relay: t, d: r.self(), began: s.Began}
	var there []uint64
	told := make(map[uint64]*fsmpb.SnapshotCall) // only looked up
	ambiguous := false
	for _, c := range s.Calls {
		switch {
		case c.GetState() == fsmpb.ConnectionState_NULL || !goodName(c.Call):
		case t.current(t.byName(c.Call)) || t.modelNames(c.Call):
			if id := t.resolve(c.Call, nil).Id; told[id] == nil {
				there, told[id] = append(there, id), c
			}
		default:
			ambiguous = true
		}
	}
	for _, c := range retiredFirst(t.callsOf(d)) {
		if c = t.at(c.Id); told[c.Id] == nil && (t.current(c) || !r.unsure[c.Model] && (!ambiguous || final)) && x.comparable(c) {
			x.absent(c, told)
		}
	}
	for _, id := range there {
		x.reconcile(t.at(id), told[id], !r.conflict)
	}
	if x.d.Gap && final {
		for _, ch := range x.d.Owed {
			t.counters.Repairs++
			t.emitEvent(d.Switch, &fsmpb.RelayedEvent{Device: d.Id, Type: ch.Type, Agent: ch}, nil)
		}
		t.devices.edit(r.self(), func(d *Device) { d.Gap, d.Owed = false, nil })
	}
}

// retiredFirst puts the calls that a transfer or conference retired before the others: its event
// may also explain why the device has left the call that survived.
func retiredFirst(calls []*relayedCall) []*relayedCall {
	retired := slices.DeleteFunc(slices.Clone(calls), func(c *relayedCall) bool { return c.Merger == nil })
	return append(retired, slices.DeleteFunc(calls, func(c *relayedCall) bool { return c.Merger != nil })...)
}

// repairing is the repair of one device's stream.
type repairing struct {
	relay
	d     *Device
	began uint64 // of the snapshot
}

// comparable reports whether the snapshot can be compared with the stream's view of a call. It
// cannot if the stream carried an event of the call after the snapshot was requested, or if that
// event may be on its way: the stream has no known gap, and another one is ahead.
func (x repairing) comparable(c *relayedCall) bool {
	p := partIn(c, x.d.Id)
	if p.GetEpoch() == x.src.epoch && p.GetOrdinal() > x.began {
		return false
	}
	ahead := func(o *relayedPart) bool {
		return o != p && o.TimeMs > x.timeMS-lagMS && (p == nil || o.Type != fsmpb.EventType_DIVERTED && (o.Type != p.Type || o.Subject != p.Subject))
	}
	if !x.d.Gap && slices.ContainsFunc(c.Parts, ahead) {
		x.lookAgain(x.d, lagMS)
		return false
	}
	return true
}

// absent ends a connection that the switch no longer has: by the transfer or conference that
// another stream has carried, if that explains it.
func (x repairing) absent(c *relayedCall, told map[uint64]*fsmpb.SnapshotCall) {
	p, m := partIn(c, x.d.Id), c.Merger
	now, leaves := told[m.GetResultCall()], m.GetDevice() == p.GetDevice() && m.GetType() == fsmpb.EventType_TRANSFERRED
	switch {
	case !present(p): // the merger of its other call took it along
	case m == nil || now == nil && !leaves || x.carried(m):
		x.clear(c, p)
	default:
		x.merge(m, now.GetState())
	}
}

// carried reports whether the stream has had events of a merger's result since the merger, so
// that it is too late to announce it.
func (x repairing) carried(m *fsmpb.CallChange) bool {
	p := partIn(x.at(m.ResultCall), x.d.Id)
	return p != nil && (!present(p) || m.ResultCall != m.Call && m.ResultCall != m.SecondaryCall)
}

// merge synthesises a transfer or conference, after which the device's state is to.
func (x repairing) merge(m *fsmpb.CallChange, to fsmpb.ConnectionState) {
	own, result := x.d.Id, x.at(m.ResultCall)
	model := x.calls.at(result.GetModel())
	ch := &fsmpb.CallChange{
		Type: m.Type, Call: m.Call, Device: m.Device, Subject: deviceParty(m.Device), Other: m.Other, Cause: m.Cause,
		SecondaryCall: m.SecondaryCall, ResultCall: m.ResultCall, State: to, Reconstructed: true,
	}
	if m.SecondaryCall != 0 {
		ch.SecondaryDevice = m.Device
	}
	mine := &fsmpb.NewConnection{Call: m.ResultCall, Device: own, Endpoint: deviceParty(own)}
	for _, id := range []uint64{m.Call, m.SecondaryCall} {
		if p := partIn(x.at(id), own); present(p) {
			if mine.OldCall != 0 && own != m.Device { // a party of both calls needs an item for each
				ch.Connections = append(ch.Connections, proto.CloneOf(mine))
			}
			mine.Device = cmp.Or(p.Written, own)
			mine.OldCall, mine.OldDevice = id, mine.Device
			x.set(x.at(id), func(p *relayedPart) { p.State, p.Others = fsmpb.ConnectionState_NULL, nil })
		}
	}
	for _, y := range model.GetConnections() {
		if y.Device != own && !hidden(model, y.Device) {
			ch.Connections = append(ch.Connections, &fsmpb.NewConnection{Call: m.ResultCall, Device: cmp.Or(y.SwitchDevice, y.Device), Endpoint: deviceParty(y.Device)})
		}
	}
	if to != fsmpb.ConnectionState_NULL {
		ch.Connections = append(ch.Connections, mine)
		x.set(result, func(p *relayedPart) { p.State, p.Written, p.Others = to, mine.Device, othersIn(model, own) })
	}
	x.synthesise(x.at(m.Call), own, ch)
}

// hidden reports whether a device is a caller who withholds the number.
func hidden(model *Call, device string) bool {
	return model.GetWithheld() && isParty(model.Calling, device)
}

func (x repairing) set(c *relayedCall, change func(*relayedPart)) *relayedCall {
	return x.edit(x.at(c.Id), func(c *relayedCall) { change(editPart(c, x.d.Id)) })
}

// reconcile brings the stream's view of a call to what the snapshot says. The other parties are
// compared only after a gap, since switches differ in which of their events they send.
func (x repairing) reconcile(c *relayedCall, s *fsmpb.SnapshotCall, sure bool) {
	own, p, model := x.d.Id, partIn(c, x.d.Id), x.calls.at(c.Model)
	others := sure && model != nil && (x.d.Gap || !present(p))
	if s.State == fsmpb.ConnectionState_STATE_UNKNOWN || s.State == p.GetState() && !others || !x.comparable(c) {
		return
	}
	calling := cmp.Or(s.Calling, CallingOf(model))
	caller := isParty(model.GetCalling(), own) || isParty(calling, own)
	state := p.GetState()
	step := func(e missed, device, written string) {
		ch := &fsmpb.CallChange{
			Type: e.typ, Call: c.Id, Device: cmp.Or(written, device), Subject: deviceParty(device), State: state, Cause: causeOf(e.typ), Reconstructed: true,
			Calling: calling, Called: cmp.Or(s.Called, model.GetCalled()), LastRedirection: model.GetLastRedirection(), Linkage: cmp.Or(s.Linkage, c.Linkage),
		}
		if e.typ == fsmpb.EventType_CONNECTION_CLEARED {
			ch.Cause = causeTerminated
		}
		if data := model.GetData(); !present(p) && (data.GetCorrelator() != nil || data.GetUserData() != nil) {
			ch.Data, ch.DataPresent = &fsmpb.CallData{Correlator: data.Correlator, UserData: data.UserData}, true
		}
		x.synthesise(c, own, ch)
	}
	if state != s.State && state != fsmpb.ConnectionState_STATE_UNKNOWN {
		for _, e := range missing(state, s.State, caller) {
			state = e.to
			step(e, own, p.GetWritten())
		}
	}
	state = s.State
	view := p.GetOthers()
	if others {
		for _, h := range view {
			if connOf(model, h.Device) == nil && h.Device != p.Written && !hidden(model, h.Device) {
				step(missed{fsmpb.EventType_CONNECTION_CLEARED, fsmpb.ConnectionState_NULL}, h.Device, partOf(model.Gone, h.Device).GetSwitchDevice())
			}
		}
		for _, y := range model.Connections {
			was := fsmpb.ConnectionState_NULL
			if i := slices.IndexFunc(view, func(h *fsmpb.Hearer) bool { return h.Device == y.Device }); i >= 0 {
				was = view[i].State
			}
			if y.Device == own || y.Device == p.GetWritten() || was == y.State || hidden(model, y.Device) || was == fsmpb.ConnectionState_NULL && (!caller || model.Merged) {
				continue // a party that was there first has no event on this stream
			}
			for _, e := range missing(was, y.State, false) {
				step(e, y.Device, y.SwitchDevice)
			}
		}
		view = othersIn(model, own)
	}
	x.set(c, func(p *relayedPart) { p.State, p.Others = state, view })
}

func (t relay) synthesise(c *relayedCall, device string, ch *fsmpb.CallChange) {
	t.counters.Repairs++
	t.emitEvent(cmp.Or(c.GetSwitch(), t.src.sw), &fsmpb.RelayedEvent{Device: device, Type: ch.Type, Rebuilt: ch}, c)
}

// clear synthesises the end of a stream's own connection.
func (t relay) clear(c *relayedCall, p *relayedPart) {
	t.synthesise(c, p.Device, &fsmpb.CallChange{
		Type: fsmpb.EventType_CONNECTION_CLEARED, Call: c.Id, Device: cmp.Or(p.Written, p.Device), Subject: deviceParty(p.Device),
		Cause: causeTerminated, Linkage: c.Linkage, Reconstructed: true,
	})
	t.edit(t.at(c.Id), func(c *relayedCall) {
		p := editPart(c, p.Device)
		p.State, p.Others = fsmpb.ConnectionState_NULL, nil
	})
}

// abandon ends a call on all streams because no link came back in time. If the switch still has
// it, it gets a new ID.
func (t relay) abandon(c *relayedCall) {
	if !ongoing(c) {
		return
	}
	for _, p := range c.Parts {
		if present(p) {
			t.clear(c, p)
		}
	}
	t.edit(t.at(c.Id), func(c *relayedCall) { c.Name = nil })
}

// returnToModel prepares the clients for the model's events: it ends the calls that the model
// does not have under the same ID, and announces those that it has under another one.
func (t relay) returnToModel(sw string) {
	for _, d := range slices.Collect(t.Holding(sw)) {
		t.release(d, true)
	}
	for _, c := range ofSwitch(values(t.all()), sw) {
		for _, p := range c.Parts {
			if !present(p) || c.Model == c.Id && (connOf(t.calls.at(c.Id), p.Device) != nil || t.lately(t.goneFrom(c.Id, p.Device))) {
				continue
			}
			t.clear(c, p)
			m := t.calls.at(c.Model)
			for _, e := range missing(fsmpb.ConnectionState_NULL, connOf(m, p.Device).GetState(), isParty(m.GetCalling(), p.Device)) {
				t.synthesise(c, p.Device, &fsmpb.CallChange{
					Type: e.typ, Call: m.Id, Device: p.Device, State: e.to, Cause: causeOf(e.typ), Calling: CallingOf(m), Called: m.Called, Reconstructed: true,
				})
			}
		}
	}
	t.forget(sw)
}

// goneFrom is a device's former connection in the model's call, live or retired.
func (t relay) goneFrom(call uint64, device string) *Connection {
	return cmp.Or(partOf(t.calls.at(call).GetGone(), device), partOf(t.tombstones.at(call).GetGone(), device))
}
