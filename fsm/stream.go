package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A device's stream is the sequence of events that its clients receive. Its parts record what
// those events said, so that a resync can compare the switch with each client's view: the model
// is no guide to that, because one monitor's copy may be committed and another's lost.

type relayedPart = fsmpb.RelayedPart

func partIn(c *relayedCall, device string) *relayedPart {
	for _, p := range c.GetParts() {
		if p.Device == device {
			return p
		}
	}
	return nil
}

// present reports whether a stream's device has a connection.
func present(p *relayedPart) bool { return p.GetState() != fsmpb.ConnectionState_NULL }

func ongoing(c *relayedCall) bool { return slices.ContainsFunc(c.GetParts(), present) }

// editPart replaces a device's part by a copy, which it returns. The caller owns c.
func editPart(c *relayedCall, device string) *relayedPart {
	p := &relayedPart{Device: device}
	parts := append(make([]*relayedPart, 0, len(c.Parts)+1), c.Parts...)
	if i := slices.IndexFunc(parts, func(o *relayedPart) bool { return o.Device == device }); i >= 0 {
		o := parts[i]
		p.Written, p.State, p.Others, p.Epoch, p.Ordinal, p.TimeMs, p.Type, p.Subject = o.Written, o.State, o.Others, o.Epoch, o.Ordinal, o.TimeMs, o.Type, o.Subject
		parts = slices.Delete(parts, i, i+1)
	} else if i := slices.IndexFunc(parts, func(o *relayedPart) bool { return !present(o) }); i >= 0 && len(parts) >= maxParties+maxGone {
		parts = slices.Delete(parts, i, i+1)
	}
	c.Parts = append(parts, p)
	return p
}

// setOther notes the state of another party.
func setOther(p *relayedPart, device string, state fsmpb.ConnectionState) {
	p.Others = slices.DeleteFunc(slices.Clone(p.Others), func(h *fsmpb.Hearer) bool { return h.Device == device })
	if state != fsmpb.ConnectionState_NULL && goodName(device) && len(p.Others) < maxParties {
		p.Others = append(p.Others, &fsmpb.Hearer{Device: device, State: state})
	}
}

// othersIn lists the other parties of the model's call.
func othersIn(c *Call, device string) (others []*fsmpb.Hearer) {
	for _, x := range c.GetConnections() {
		if x.Device != device {
			others = append(others, &fsmpb.Hearer{Device: x.Device, State: x.State})
		}
	}
	return others
}

// Stream yields the calls in which a device has a connection according to its relayed stream,
// with that connection.
func (s *State) Stream(sw, device string) iter.Seq2[*fsmpb.RelayedCall, *fsmpb.RelayedPart] {
	return func(yield func(*relayedCall, *relayedPart) bool) {
		for _, id := range under(&s.streams, deviceKey(sw, device)+sep) {
			if c := s.relayed.at(id); !yield(c, partIn(c, device)) {
				return
			}
		}
	}
}

// callsOf is Stream for a caller that changes the calls.
func (t relay) callsOf(d *Device) (list []*relayedCall) {
	for c := range t.Stream(d.Switch, d.Id) {
		list = append(list, c)
	}
	return list
}

// hasUnnamed reports whether a device is in a call whose ID in this epoch is not known yet.
func (t relay) hasUnnamed(d *Device) bool {
	return slices.ContainsFunc(t.callsOf(d), func(c *relayedCall) bool { return !t.current(c) })
}

// adopt starts the streams' record of a call from the model.
func (t relay) adopt(m *Call) {
	if !t.on(m.Switch) || len(m.Names) == 0 {
		return
	}
	if o, ok := t.get(t.bound.at(boundKey(m.Names[0].Link, m.Names[0].Call))); ok {
		t.edit(o, func(o *relayedCall) { o.Name = nil })
	}
	t.edit(&relayedCall{Id: m.Id, Switch: m.Switch, Name: m.Names[0], Model: m.Id, Linkage: m.Linkage, Sites: m.Sites}, func(c *relayedCall) {
		for _, x := range m.Connections {
			if t.devices.watched(m.Switch, x.Device) {
				c.Parts = append(c.Parts, &relayedPart{Device: x.Device, Written: x.SwitchDevice, State: x.State, Others: othersIn(m, x.Device)})
			}
		}
	})
}

// unwatched ends the stream of a device that is no longer monitored.
func (t relay) unwatched(d *Device) {
	for _, c := range t.callsOf(d) {
		t.edit(c, func(c *relayedCall) { editPart(c, d.Id).State = fsmpb.ConnectionState_NULL })
	}
	if len(d.HeldEvents)+len(d.Owed)+len(d.MonitorData) > 0 {
		t.devices.edit(d, func(d *Device) { d.HeldEvents, d.Owed, d.MonitorData = nil, nil, nil })
	}
}

// subjectOf is the model's name for the device that an event is about.
func (src *source) subjectOf(e *fsmpb.CallEvent) string {
	e, ok := src.resolveEvent(e)
	if !ok {
		return ""
	}
	c, ok := src.calls.get(src.named(src.link.Name, e.Subject.Call))
	if !ok {
		return src.subjectDevice(nil, e)
	}
	e = src.ofCaller(c, e)
	return src.meantOutside(c, e, src.subjectDevice(c, e))
}

// carry records an event in the stream of the present fact's device.
func (t relay) carry(f *fsmpb.Fact, subject string) {
	e := f.GetCall()
	if !goodName(e.GetSubject().GetCall()) {
		return
	}
	if e.Type == fsmpb.EventType_TRANSFERRED || e.Type == fsmpb.EventType_CONFERENCED {
		t.carryMerger(e, subject)
		return
	}
	c := t.resolve(e.Subject.Call, e)
	to, moves := target(e, subject)
	if !moves && e.Type != fsmpb.EventType_CALL_CLEARED {
		return
	}
	t.edit(c, func(c *relayedCall) {
		known := partIn(c, t.src.via) != nil
		p := t.touch(c, e, subject)
		switch {
		case e.Type == fsmpb.EventType_CALL_CLEARED:
			p.State = fsmpb.ConnectionState_NULL
		case t.isOwn(p, e, subject, to):
			if p.State = to; subject != p.Device || t.DeviceID(c.Switch, e.Subject.Device) == p.Device || t.outside(c.Switch, e.Subject.Device) && !isParty(e.Calling, e.Subject.Device) {
				p.Written = e.Subject.Device
			}
		default:
			setOther(p, subject, to)
			if present(p) || !known || !clears(e.Type) {
				p.State = ownState(p, e, to)
			}
			if !present(p) && !clears(e.Type) {
				t.follow(c)
			}
		}
		if !present(p) {
			p.Others = nil
		}
		if e.Type != fsmpb.EventType_DIVERTED && clears(e.Type) {
			c.KeepMs = min(c.KeepMs, t.timeMS+leavingMS)
		}
	})
}

// touch notes an event as the last one of the present stream in a call, which the caller owns.
func (t relay) touch(c *relayedCall, e *fsmpb.CallEvent, subject string) *relayedPart {
	p := editPart(c, t.src.via)
	p.Epoch, p.Ordinal, p.TimeMs, p.Type, p.Subject = t.src.epoch, t.src.ordinal, t.timeMS, e.Type, subject
	if len(e.Linkage) <= maxName {
		c.Linkage = cmp.Or(e.Linkage, c.Linkage)
	}
	if t.sited > 0 {
		if m, ok := t.calls.get(c.Model); ok {
			c.Sites = m.Sites
		}
	}
	return p
}

// isOwn reports whether an event is about the monitored device itself. A switch may spell the
// device differently in events: then the local state of the event that brings the call shows it.
func (t relay) isOwn(p *relayedPart, e *fsmpb.CallEvent, subject string, to fsmpb.ConnectionState) bool {
	if subject == p.Device || p.Written != "" && e.Subject.Device == p.Written && t.outside(t.src.sw, p.Written) && !namesCaller(e, subject) {
		return true
	}
	return !present(p) && begins(e.Type) && e.HasLocal && e.Local == to && t.outside(t.src.sw, subject)
}

// namesCaller reports whether an event names the caller's connection although it is about
// another device, as some switches do.
func namesCaller(e *fsmpb.CallEvent, subject string) bool {
	return subject != e.Subject.Device && isParty(e.Calling, e.Subject.Device)
}

// ownState is the monitored device's state after an event about another party, who reached to.
// Some switches fill localConnectionInfo with that party's state.
func ownState(p *relayedPart, e *fsmpb.CallEvent, to fsmpb.ConnectionState) fsmpb.ConnectionState {
	switch {
	case !e.HasLocal || e.Local == fsmpb.ConnectionState_STATE_UNKNOWN:
		if begins(e.Type) && (p.State == fsmpb.ConnectionState_INITIATED || !present(p) && isParty(e.Calling, p.Device)) {
			return fsmpb.ConnectionState_CONNECTED
		}
		return p.State
	case !present(p) || e.Local != to || to == fsmpb.ConnectionState_CONNECTED:
		return e.Local
	case e.Type == fsmpb.EventType_CONNECTION_CLEARED && len(p.Others) == 0:
		return fsmpb.ConnectionState_NULL // the switch clears both ends with one event
	}
	return p.State
}

// carryMerger records a transfer or conference in the present stream.
func (t relay) carryMerger(e *fsmpb.CallEvent, subject string) {
	via := t.src.via
	controller := subject
	if isDevice(e.Device) {
		controller = t.DeviceID(t.src.sw, e.Device.Id)
	}
	old := []uint64{t.resolve(e.Subject.Call, nil).Id}
	if name := e.GetSecondaryOld().GetCall(); goodName(name) && name != e.Subject.Call {
		old = append(old, t.resolve(name, nil).Id)
	}
	result := t.resolve((&joining{e: e}).resultName(), nil).Id
	state, written, follows := partIn(t.at(result), via).GetState(), "", false
	for _, id := range old {
		c := t.at(id)
		p := partIn(c, via)
		state, written = cmp.Or(state, p.GetState()), cmp.Or(written, p.GetWritten())
		follows = follows || c.KeepMs > t.timeMS+leavingMS
	}
	switch own := controller == via || written != "" && controller == written; {
	case own && e.Type == fsmpb.EventType_TRANSFERRED:
		state = fsmpb.ConnectionState_NULL
	case e.HasLocal && e.Local != fsmpb.ConnectionState_STATE_UNKNOWN && (e.Local != fsmpb.ConnectionState_NULL || state == fsmpb.ConnectionState_NULL):
		state = e.Local
	case own:
		state = fsmpb.ConnectionState_CONNECTED
	}
	merger := &fsmpb.CallChange{Type: e.Type, Call: old[0], Device: controller, Other: e.Other, Cause: e.Cause, ResultCall: result}
	if len(old) > 1 {
		merger.SecondaryCall = old[1]
	}
	for _, id := range old {
		if id != result {
			t.edit(t.at(id), func(c *relayedCall) {
				p := t.touch(c, &fsmpb.CallEvent{Type: e.Type}, controller)
				p.State, p.Others, c.Merger, c.KeepMs = fsmpb.ConnectionState_NULL, nil, merger, t.timeMS+lagMS
			})
		}
	}
	t.edit(t.at(result), func(c *relayedCall) {
		p := t.touch(c, e, controller)
		p.State, p.Written, p.Others = state, cmp.Or(p.Written, written), nil
		if present(p) {
			p.Others = othersIn(t.calls.at(c.Model), via)
		}
		if follows {
			t.follow(c)
		}
	})
}
