package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// resolveParty replaces a party's alias by its device's ID.
func (src *Source) resolveParty(sw string, p *fsmpb.Party) {
	if p.GetKind() == fsmpb.Party_DEVICE {
		p.Id = src.DeviceID(sw, p.Id)
	}
}

// resolveEvent returns a call event with aliases resolved, or false if it lacks a call ID or a field
// is too long. It changes a copy, because a hot standby compares the original with its own.
func (src *Source) resolveEvent(e *fsmpb.CallEvent) (*fsmpb.CallEvent, bool) {
	second := e.GetSecondaryOld()
	longest := max(len(e.GetSubject().GetDevice()), len(e.GetVia()), len(second.GetCall()), len(second.GetDevice()), len(e.GetLinkage()))
	if !state.ValidName(e.GetSubject().GetCall()) || longest > state.MaxName {
		return e, false
	}
	alias := func(p *fsmpb.Party) bool {
		return p.GetKind() == fsmpb.Party_DEVICE && src.DeviceID(src.Switch, p.Id) != p.Id
	}
	if src.HasOtherNames() && (src.DeviceID(src.Switch, e.Via) != e.Via || slices.ContainsFunc(partiesOf(e), alias)) {
		e = proto.CloneOf(e)
		e.Via = src.DeviceID(src.Switch, e.Via)
		for _, p := range partiesOf(e) {
			src.resolveParty(src.Switch, p)
		}
	}
	if src.Level >= state.LevelCallerAsSubject && reachesCallee(e.Type) && state.IsDevice(e.Device) {
		// Some switches name the caller's connection although another device alerts or answers.
		if caller := src.DeviceID(src.Switch, e.Subject.Device); e.Device.Id != caller && state.IsParty(e.Calling, caller) {
			e = proto.CloneOf(e)
			e.Subject.Device = e.Device.Id
		}
	}
	return e, true
}

// correctSubject makes the correction of resolveEvent for an anonymous caller, whose connection only
// the call knows.
func (src *Source) correctSubject(c *fsmpb.Call, e *fsmpb.CallEvent) *fsmpb.CallEvent {
	aboutAnother := state.IsDevice(e.Device) && e.Device.Id != e.Subject.Device
	if src.Level < state.LevelAnonymousSubject || !reachesCallee(e.Type) || !aboutAnother || src.External(src.Switch, e.Device.Id) {
		return e
	}
	if id := src.deviceOf(c, e.Subject.Device, e.Device); id != e.Device.Id && src.External(src.Switch, id) {
		e = proto.CloneOf(e)
		e.Subject.Device = e.Device.Id
	}
	return e
}

// partiesOf lists the devices that an event names as parties.
func partiesOf(e *fsmpb.CallEvent) []*fsmpb.Party {
	list := []*fsmpb.Party{e.Device, e.Calling, e.Called, e.LastRedirection, e.NewDestination, e.Other,
		e.NetworkCalling, e.NetworkCalled, e.Originating, e.GetData().GetOriginalCalled()}
	for _, i := range e.Connections {
		list = append(list, i.GetEndpoint())
	}
	return list
}

// deviceOf resolves the device of a connection ID. The switch may spell it differently from the
// device's own ID (ECMA-269 allows dynamic identifiers), so the accompanying party in the message is
// the fallback.
func (src *Source) deviceOf(c *fsmpb.Call, written string, beside *fsmpb.Party) string {
	id := src.DeviceID(src.Switch, written)
	if written != "" {
		for _, x := range c.GetConnections() {
			if x.SwitchDevice == written {
				return x.Device
			}
		}
		if state.ConnOf(c, id) != nil {
			return id
		}
		if _, ok := src.DeviceByID(src.Switch, id); ok {
			return id
		}
	}
	if state.IsDevice(beside) {
		return beside.Id
	}
	if !state.ValidName(id) {
		return ""
	}
	return id
}

// subjectDevice is the device of an event's subject connection, or "" if it is unknown.
func (src *Source) subjectDevice(c *fsmpb.Call, e *fsmpb.CallEvent) string {
	switch {
	case e.Type == fsmpb.EventType_CALL_CLEARED:
		return ""
	case e.Type == fsmpb.EventType_CONNECTION_CLEARED && e.Subject.Device != "":
		return src.deviceOf(c, e.Subject.Device, nil) // the releasing device need not be the dropped one
	}
	return src.deviceOf(c, e.Subject.Device, e.Device)
}

// switchDevice is the spelling of a device to store in its connection: "" for the device's own ID,
// except for an external party, where "" means Unnamed.
func (d *draft) switchDevice(written, device string) string {
	if written == device && (d.Level < state.LevelExternalParties || !d.External(d.c.Switch, device)) {
		return ""
	}
	return written
}

// SubjectOf is the model's device for an event's subject.
func (src *Source) SubjectOf(e *fsmpb.CallEvent) string {
	e, ok := src.resolveEvent(e)
	if !ok {
		return ""
	}
	c, ok := src.Calls.Get(src.CallFor(src.Link.Name, e.Subject.Call))
	if !ok {
		return src.subjectDevice(nil, e)
	}
	e = src.correctSubject(c, e)
	return src.resolveExternal(c, e, src.subjectDevice(c, e))
}

// differentDevices reports whether two parties are known, and not the same.
func differentDevices(p, q *fsmpb.Party) bool { return state.BothKnown(p, q) && p.Id != q.Id }
