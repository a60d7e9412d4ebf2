package streams

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A device's stream is the sequence of events that its clients receive. Its parts record what
// those events said, so that a resync can compare the switch with each client's view: the model
// is no guide to that, because one monitor's copy may be committed and another's lost.

// editPart replaces a device's part by a copy, which it returns. The caller owns c.
func editPart(c *fsmpb.RelayedCall, device string) *fsmpb.RelayedPart {
	p := &fsmpb.RelayedPart{Device: device}
	parts := append(make([]*fsmpb.RelayedPart, 0, len(c.Parts)+1), c.Parts...)
	if i := slices.IndexFunc(parts, func(o *fsmpb.RelayedPart) bool { return o.Device == device }); i >= 0 {
		o := parts[i]
		p.Written, p.State, p.Others, p.Epoch, p.Ordinal, p.TimeMs, p.Type, p.Subject = o.Written, o.State, o.Others, o.Epoch, o.Ordinal, o.TimeMs, o.Type, o.Subject
		p.AfterGap, p.Reconstructed, p.Stale, p.MovedOn = o.AfterGap, o.Reconstructed, o.Stale, o.MovedOn
		parts = slices.Delete(parts, i, i+1)
	} else if i := slices.IndexFunc(parts, func(o *fsmpb.RelayedPart) bool { return !state.Present(o) }); i >= 0 && len(parts) >= state.MaxParties+state.MaxGone {
		parts = slices.Delete(parts, i, i+1)
	}
	c.Parts = append(parts, p)
	return p
}

// setOther notes the state of another party.
func setOther(p *fsmpb.RelayedPart, device string, st fsmpb.ConnectionState) {
	p.Others = slices.DeleteFunc(slices.Clone(p.Others), func(h *fsmpb.Hearer) bool { return h.Device == device })
	if st != fsmpb.ConnectionState_NULL && state.ValidName(device) && len(p.Others) < state.MaxParties {
		p.Others = append(p.Others, &fsmpb.Hearer{Device: device, State: st})
	}
}

// otherState returns another party's state according to a stream.
func otherState(p *fsmpb.RelayedPart, device string) fsmpb.ConnectionState {
	if i := slices.IndexFunc(p.GetOthers(), func(h *fsmpb.Hearer) bool { return h.Device == device }); i >= 0 {
		return p.Others[i].State
	}
	return fsmpb.ConnectionState_NULL
}

// othersIn lists the other parties of the model's call.
func othersIn(c *fsmpb.Call, device string) (others []*fsmpb.Hearer) {
	for _, x := range c.GetConnections() {
		if x.Device != device {
			others = append(others, &fsmpb.Hearer{Device: x.Device, State: x.State})
		}
	}
	return others
}

// callsOf is Stream for a caller that changes the calls.
func (t *Relay) callsOf(d *fsmpb.Device) (list []*fsmpb.RelayedCall) {
	for c := range t.Stream(d.Switch, d.Id) {
		list = append(list, c)
	}
	return list
}

// Adopt starts the streams' record of a call from the model.
func (t *Relay) Adopt(m *fsmpb.Call) {
	if !t.Relayed(m.Switch) || len(m.Names) == 0 {
		return
	}
	if o := t.BindingFor(m.Names[0].Link, m.Names[0].Call); o != nil {
		t.edit(o, func(o *fsmpb.RelayedCall) { o.Name = nil })
	}
	t.edit(&fsmpb.RelayedCall{Id: m.Id, Switch: m.Switch, Name: m.Names[0], Model: m.Id, Linkage: m.Linkage, Sites: m.Sites}, func(c *fsmpb.RelayedCall) {
		for _, x := range m.Connections {
			if t.Watched(m.Switch, x.Device) {
				c.Parts = append(c.Parts, &fsmpb.RelayedPart{Device: x.Device, Written: x.SwitchDevice, State: x.State, Others: othersIn(m, x.Device)})
			}
		}
	})
}

// PartyRenamed corrects the streams of a call once the switch's spelling of a device is known.
func (t *Relay) PartyRenamed(call uint64, name, device string) {
	for _, was := range t.RelayedCalls.At(call).GetParts() {
		st := otherState(was, name)
		if was.Device == device && was.Subject == name && !state.Present(was) { // its events had no local state
			st = state.ConnOf(t.Calls.At(call), device).GetState()
		}
		if st == fsmpb.ConnectionState_NULL {
			continue
		}
		t.edit(t.RelayedCalls.At(call), func(c *fsmpb.RelayedCall) {
			p := editPart(c, was.Device)
			if setOther(p, name, fsmpb.ConnectionState_NULL); p.Device == device {
				p.State, p.Written = st, name
			} else {
				setOther(p, device, st)
			}
		})
	}
}

// Unwatched ends the stream of a device that is no longer monitored.
func (t *Relay) Unwatched(d *fsmpb.Device) {
	for _, c := range t.callsOf(d) {
		t.edit(c, func(c *fsmpb.RelayedCall) { editPart(c, d.Id).State = fsmpb.ConnectionState_NULL })
	}
	if len(d.HeldEvents)+len(d.Owed)+len(d.MonitorData) > 0 {
		t.devices.Edit(d, func(d *fsmpb.Device) { d.HeldEvents, d.Owed, d.MonitorData, d.MonitorDataAdds = nil, nil, nil, false })
	}
}

// carry records an event in the stream of d, the present fact's device. It reports whether the
// event is to be delivered.
func (t *Relay) carry(d *fsmpb.Device, f *fsmpb.Fact, subject string) bool {
	e := f.GetCall()
	if !state.ValidName(e.GetSubject().GetCall()) {
		return true
	}
	if callmodel.IsMerger(e.Type) {
		t.carryMerger(d, e, subject)
		return true
	}
	c := t.resolve(e.Subject.Call, e)
	to, moves := callmodel.TargetState(e, subject)
	if moves && !t.precede(d, c, e, subject, to) {
		return false
	}
	if moves || e.Type == fsmpb.EventType_CALL_CLEARED {
		t.carryChange(d, t.RelayedCalls.At(c.Id), e, subject, to)
		t.discardEmptyModel(t.RelayedCalls.At(c.Id), e)
	}
	return true
}

// discardEmptyModel removes the model's call if it has had no event, and the streams have carried the
// call to its end. It would otherwise take the events of the next call with its ID.
func (t *Relay) discardEmptyModel(c *fsmpb.RelayedCall, e *fsmpb.CallEvent) {
	m, ok := t.Calls.Get(c.Model)
	if ok && t.src.TracksGaps() && callmodel.Clears(e.Type) && !state.Ongoing(c) && len(m.Connections)+len(m.Gone) == 0 {
		t.calls.Discard(m)
		t.edit(c, func(c *fsmpb.RelayedCall) { c.Model = 0 })
	}
}

// carryChange records an event that moves subject to a state, or clears the call.
func (t *Relay) carryChange(d *fsmpb.Device, c *fsmpb.RelayedCall, e *fsmpb.CallEvent, subject string, to fsmpb.ConnectionState) {
	t.edit(c, func(c *fsmpb.RelayedCall) {
		known := state.PartIn(c, t.via) != nil
		p := t.touch(c, e, subject)
		p.AfterGap = p.AfterGap || d.EventsLost
		switch {
		case e.Type == fsmpb.EventType_CALL_CLEARED:
			p.State = fsmpb.ConnectionState_NULL
		case t.isOwn(p, e, subject, to):
			if p.State = to; subject != p.Device || t.PartyID(c.Switch, e.Subject.Device) == p.Device || t.External(c.Switch, e.Subject.Device) && !state.IsParty(e.Calling, e.Subject.Device) {
				p.Written = e.Subject.Device
			}
		default:
			setOther(p, subject, to)
			switch own, exit := ownState(p, e, to), callmodel.Clears(e.Type); {
			case exit && state.Present(p) && own != fsmpb.ConnectionState_NULL && d.EventsLost: // the snapshot reconstructs a change
			case state.Present(p) || !known || !exit:
				p.State = own
			}
			if !state.Present(p) && !callmodel.Clears(e.Type) {
				t.extendBinding(c)
			}
		}
		if !state.Present(p) {
			p.Others = nil
		}
		t.noteParties(c, e, subject, to)
		if e.Type != fsmpb.EventType_DIVERTED && callmodel.Clears(e.Type) {
			c.KeepMs = min(c.KeepMs, t.TimeMS+leavingMS)
		}
	})
}

// touch notes an event as the last one of the present stream in a call, which the caller owns.
func (t *Relay) touch(c *fsmpb.RelayedCall, e *fsmpb.CallEvent, subject string) *fsmpb.RelayedPart {
	before, p := state.PartIn(c, t.via), editPart(c, t.via)
	follows := before != nil && !state.Present(before) && !hasHungUp(before)
	p.MovedOn = t.src.RanksCalls && e.Type == fsmpb.EventType_CONNECTION_CLEARED && (follows || movesCall(e.Cause))
	p.Epoch, p.Ordinal, p.TimeMs, p.Type, p.Subject = t.src.Epoch, t.src.Ordinal, t.TimeMS, e.Type, subject
	p.Reconstructed, p.Stale = false, false
	if len(e.Linkage) <= state.MaxName {
		c.Linkage = cmp.Or(e.Linkage, c.Linkage)
	}
	if t.src.TracksGaps() && state.IsDevice(e.Calling) && state.ValidName(e.Calling.Id) {
		c.Calling = t.DeviceID(c.Switch, e.Calling.Id)
	}
	if t.Sited > 0 {
		if m, ok := t.Calls.Get(c.Model); ok {
			c.Sites = m.Sites
		}
	}
	return p
}

// isOwn reports whether an event is about the monitored device itself. A switch may spell the
// device differently in events: then the local state of the event that brings the call shows it.
func (t *Relay) isOwn(p *fsmpb.RelayedPart, e *fsmpb.CallEvent, subject string, to fsmpb.ConnectionState) bool {
	sameSpelling := p.Written != "" && e.Subject.Device == p.Written
	if subject == p.Device || sameSpelling && t.External(t.src.Switch, p.Written) && !namesCaller(e, subject) {
		return true
	}
	bringsCall := !state.Present(p) && callmodel.CanStartCall(e.Type)
	return bringsCall && e.HasLocal && e.Local == to && t.External(t.src.Switch, subject)
}

// namesCaller reports whether an event names the caller's connection although it is about
// another device, as some switches do.
func namesCaller(e *fsmpb.CallEvent, subject string) bool {
	return subject != e.Subject.Device && state.IsParty(e.Calling, e.Subject.Device)
}

// ownState is the monitored device's state after an event about another party, who reached to.
// Some switches fill localConnectionInfo with that party's state.
func ownState(p *fsmpb.RelayedPart, e *fsmpb.CallEvent, to fsmpb.ConnectionState) fsmpb.ConnectionState {
	switch {
	case !e.HasLocal || e.Local == fsmpb.ConnectionState_STATE_UNKNOWN:
		if callmodel.CanStartCall(e.Type) && (p.State == fsmpb.ConnectionState_INITIATED || !state.Present(p) && state.IsParty(e.Calling, p.Device)) {
			return fsmpb.ConnectionState_CONNECTED
		}
		return p.State
	case !state.Present(p) || e.Local != to || to == fsmpb.ConnectionState_CONNECTED:
		return e.Local
	case e.Type == fsmpb.EventType_CONNECTION_CLEARED && len(p.Others) == 0:
		return fsmpb.ConnectionState_NULL // the switch clears both ends with one event
	}
	return p.State
}

// controllerOf returns the device that has made a transfer or conference.
func (t *Relay) controllerOf(e *fsmpb.CallEvent, subject string) string {
	if state.IsDevice(e.Device) {
		return t.PartyID(t.src.Switch, e.Device.Id)
	}
	return subject
}

// carryMerger records a transfer or conference in the present stream.
func (t *Relay) carryMerger(d *fsmpb.Device, e *fsmpb.CallEvent, subject string) {
	via, controller := t.via, t.controllerOf(e, subject)
	if !t.src.RanksCalls {
		t.unbindEnded(e.Subject.Call)
		t.unbindEnded(e.GetSecondaryOld().GetCall())
	}
	old := []uint64{t.resolve(e.Subject.Call, nil).Id}
	if name := e.GetSecondaryOld().GetCall(); state.ValidName(name) && name != e.Subject.Call {
		old = append(old, t.resolve(name, nil).Id)
	}
	t.precedeMerger(d, e, controller, old)
	result := t.resolve(callmodel.ResultCallID(e), nil).Id
	st, written, follows := state.PartIn(t.RelayedCalls.At(result), via).GetState(), "", false
	for _, id := range old {
		c := t.RelayedCalls.At(id)
		p := state.PartIn(c, via)
		st, written = cmp.Or(st, p.GetState()), cmp.Or(written, p.GetWritten())
		follows = follows || c.KeepMs > t.TimeMS+leavingMS
	}
	switch own := controller == via || written != "" && controller == written; {
	case own && e.Type == fsmpb.EventType_TRANSFERRED:
		st = fsmpb.ConnectionState_NULL
	case e.HasLocal && e.Local != fsmpb.ConnectionState_STATE_UNKNOWN && (e.Local != fsmpb.ConnectionState_NULL || st == fsmpb.ConnectionState_NULL):
		st = e.Local
	case own:
		st = fsmpb.ConnectionState_CONNECTED
	}
	merger := &fsmpb.CallChange{Type: e.Type, Call: old[0], Device: controller, Other: e.Other, Cause: e.Cause, ResultCall: result}
	if len(old) > 1 {
		merger.SecondaryCall = old[1]
	}
	for _, id := range old {
		if id != result {
			t.edit(t.RelayedCalls.At(id), func(c *fsmpb.RelayedCall) {
				p := t.touch(c, &fsmpb.CallEvent{Type: e.Type}, controller)
				p.State, p.Others, c.Merger, c.KeepMs = fsmpb.ConnectionState_NULL, nil, merger, t.TimeMS+lagMS
				t.awaitAll(c, append(t.src.PartiesFrom(e, c.Name.GetCall()), controller))
			})
		}
	}
	t.edit(t.RelayedCalls.At(result), func(c *fsmpb.RelayedCall) {
		p := t.touch(c, e, controller)
		p.AfterGap = p.AfterGap || d.EventsLost
		p.State, p.Written, p.Others = st, cmp.Or(p.Written, written), nil
		if state.Present(p) {
			p.Others = othersIn(t.Calls.At(c.Model), via)
			t.addListed(p, e, controller)
		}
		t.awaitAll(c, append(t.src.Listed(e), controller))
		if t.await(c, t.partyID(e.Other), fsmpb.ConnectionState_ALERTING); follows {
			t.extendBinding(c)
		}
	})
}

// addListed notes the monitored parties that a merger lists and the model lacks. If this stream lags,
// they may have left the model's call already.
func (t *Relay) addListed(p *fsmpb.RelayedPart, e *fsmpb.CallEvent, controller string) {
	if !t.src.TracksGaps() {
		return
	}
	for _, i := range e.Connections {
		id := t.PartyID(t.src.Switch, i.GetNewConnection().GetDevice())
		if id != p.Device && id != controller && t.Watched(t.src.Switch, id) && otherState(p, id) == fsmpb.ConnectionState_NULL {
			setOther(p, id, fsmpb.ConnectionState_STATE_UNKNOWN)
		}
	}
}
