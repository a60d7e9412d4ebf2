package callmodel

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// External parties appear only in the events of the switch's own devices. An external caller joins
// under its calling number. Its connection has another name, often the trunk's, which first appears
// when an event is about that connection.

// soleUnnamedExternal returns the only external party whose connection has no name yet, or "" if
// there is none or several.
func (t *Calls) soleUnnamedExternal(c *fsmpb.Call) string {
	device := ""
	for _, x := range c.GetConnections() {
		switch {
		case !Unnamed(t.Data, c, x.Device):
		case device != "":
			return ""
		default:
			device = x.Device
		}
	}
	return device
}

// isAnonymousCaller reports whether a device that is not in a call is its unidentified caller, who
// was there from the start without an event.
func (t *Calls) isAnonymousCaller(c *fsmpb.Call, device string) bool {
	anonymous := c.Calling != nil && !state.IsDevice(c.Calling)
	if t.Level < state.LevelExternalParties || !anonymous || !state.ValidName(device) || !t.External(c.Switch, device) {
		return false
	}
	other := func(x *fsmpb.Connection) bool { // this party may be the caller
		return x.State != fsmpb.ConnectionState_ALERTING && t.External(c.Switch, x.Device) && !state.IsParty(c.Called, x.Device)
	}
	return !slices.ContainsFunc(c.Connections, other) && !slices.ContainsFunc(c.Gone, other)
}

// resolveExternal returns the party that an event is about, when dev may be an external party's
// connection name.
func (src *Source) resolveExternal(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) string {
	if src.Level < state.LevelExternalParties || !requiresConnection(e.Type) || state.ConnOf(c, dev) != nil || !src.External(c.Switch, dev) {
		return dev
	}
	for _, x := range c.Gone {
		if x.SwitchDevice == e.Subject.Device && x.SwitchDevice != "" {
			return x.Device
		}
	}
	if device := src.calls.soleUnnamedExternal(c); device != "" && state.ConnIn(c.Gone, dev) == nil {
		return device
	}
	return dev
}

// resolveExternalParties matches the connection names that a merger mentions first with the calls'
// external parties, and sets their endpoints in the list.
func (j *merger) resolveExternalParties() {
	if j.Level < state.LevelExternalParties {
		return
	}
	e := proto.CloneOf(j.e)
	for _, old := range []struct {
		call *fsmpb.Call
		name string
	}{{j.primary, e.Subject.Call}, {j.secondary, e.GetSecondaryOld().GetCall()}} {
		device := j.calls.soleUnnamedExternal(old.call)
		if device == j.controller && j.hidesCall() { // it leaves, so no name in the list is its own
			device = ""
		}
		var unknown []*fsmpb.ListItem
		for _, i := range e.Connections {
			if j.cameFrom(i, old.name) == "" {
				continue
			}
			written := cmp.Or(i.GetOldConnection().GetDevice(), i.GetNewConnection().GetDevice())
			switch id := j.deviceOf(old.call, written, i.Endpoint); {
			case !j.External(j.Switch, id):
			case state.ConnOf(old.call, id) == nil:
				unknown = append(unknown, i)
			default:
				i.Endpoint = state.DeviceParty(id)
				if id == device {
					device = "" // it has another name
				}
			}
		}
		if device != "" && len(unknown) == 1 {
			unknown[0].Endpoint = state.DeviceParty(device)
		}
	}
	j.e = e
}

// resolveExternalParty matches a snapshot's unknown connection name with the call's unnamed external
// party. The snapshot's calling or called number is no such name: it is a different party. So
// is another public number after a gap, in which the parties may have changed.
func (r *resync) resolveExternalParty(c *fsmpb.Call, s *snapshotCall, list []partyState) {
	device, at := "", -1
	if r.Level >= state.LevelExternalParties {
		device = r.calls.soleUnnamedExternal(c)
	}
	for i, p := range list {
		switch {
		case device == "" || p.device == device || at >= 0 && state.ConnOf(c, p.device) == nil:
			return
		case r.Level >= state.LevelCisco && (state.IsParty(s.Calling, p.device) || state.IsParty(s.Called, p.device)):
		case r.Level >= state.LevelPublicNumbers && !r.StillVerified(r.current()) && isE164(device) && isE164(p.device):
		case state.ConnOf(c, p.device) == nil && p.device == p.written && r.External(c.Switch, p.device):
			at = i
		}
	}
	if at >= 0 {
		list[at].device = device
	}
}

func isE164(device string) bool { return strings.HasPrefix(device, "+") }

// Unnamed reports whether a device is an external party of a call, and the switch has not yet named
// its connection.
func Unnamed(s *state.Data, c *fsmpb.Call, device string) bool {
	x := state.ConnOf(c, device)
	return x != nil && x.SwitchDevice == "" && s.External(c.Switch, device)
}

// setSwitchDevice stores the switch's name for a party's connection. The device's own ID never
// replaces another name.
func (d *draft) setSwitchDevice(device, written string) {
	i := slices.IndexFunc(d.c.Connections, func(x *fsmpb.Connection) bool { return x.Device == device })
	if d.Level < state.LevelExternalParties || written == "" || i < 0 {
		return
	}
	x, name := d.c.Connections[i], d.switchDevice(written, device)
	if x.SwitchDevice == name || x.SwitchDevice != "" && written == device {
		return
	}
	x = proto.CloneOf(x)
	x.SwitchDevice = name
	d.c.Connections = slices.Clone(d.c.Connections)
	d.c.Connections[i] = x
}
