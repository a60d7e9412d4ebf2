package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Parties outside. Nothing but the events of our own devices tells of them. The caller
// joins by the number that stands beside the called device, but its connection has a name
// of its own, often that of the trunk, which stands in a message only once something
// happens to it.

// soleUnnamedExternal is the only party outside whose connection the switch has not named yet; empty
// if there is none, or more than one.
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

// isAnonymousCaller tells whether a device that has no part in a call is its caller, whom the
// switch doesn't identify: he is there from the beginning, and no event said so.
func (t *Calls) isAnonymousCaller(c *fsmpb.Call, device string) bool {
	anonymous := c.Calling != nil && !state.IsDevice(c.Calling)
	if t.Level < state.LevelExternalParties || !anonymous || !state.ValidName(device) || !t.External(c.Switch, device) {
		return false
	}
	other := func(x *fsmpb.Connection) bool { // it may be he
		return x.State != fsmpb.ConnectionState_ALERTING && t.External(c.Switch, x.Device) && !state.IsParty(c.Called, x.Device)
	}
	return !slices.ContainsFunc(c.Connections, other) && !slices.ContainsFunc(c.Gone, other)
}

// resolveExternal is the party that an event is about, if nobody is known by the name dev
// that its connection has there.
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

// resolveExternalParties finds out whom a transfer or conference means by a connection that it
// names for the first time, and says so in the list.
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
		var strange []*fsmpb.ListItem
		for _, i := range e.Connections {
			if j.cameFrom(i, old.name) == "" {
				continue
			}
			written := cmp.Or(i.GetOldConnection().GetDevice(), i.GetNewConnection().GetDevice())
			switch id := j.deviceOf(old.call, written, i.Endpoint); {
			case !j.External(j.Switch, id):
			case state.ConnOf(old.call, id) == nil:
				strange = append(strange, i)
			default:
				i.Endpoint = state.DeviceParty(id)
				if id == device {
					device = "" // it is named otherwise
				}
			}
		}
		if device != "" && len(strange) == 1 {
			strange[0].Endpoint = state.DeviceParty(device)
		}
	}
	j.e = e
}

// resolveExternalParty finds out whom a snapshot means by the name of a connection, if it gives no
// other for a party outside and the connection had no name yet. A number that the snapshot has for who called,
// or was called, is no connection's name: somebody else is there by now.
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
		case state.ConnOf(c, p.device) == nil && p.device == p.written && r.External(c.Switch, p.device):
			at = i
		}
	}
	if at >= 0 {
		list[at].device = device
	}
}

// Unnamed tells whether a device is a party outside of a call whose connection the switch
// has not named yet.
func Unnamed(s *state.Data, c *fsmpb.Call, device string) bool {
	x := state.ConnOf(c, device)
	return x != nil && x.SwitchDevice == "" && s.External(c.Switch, device)
}

// setSwitchDevice remembers how the switch names a party's connection. The device itself is no news
// of one that has another name.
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
