package callgraph

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// IsNumber reports whether a text can be dialled on a keypad.
func IsNumber(s string) bool {
	for i := range len(s) {
		if (s[i] < '0' || s[i] > '9') && strings.IndexByte("*#+", s[i]) < 0 {
			return false
		}
	}
	return s != ""
}

// Address returns an extension or caller ID if it can identify a party, else "". Single letters
// are the dialplan's special extensions (s, i, t, h), which Dial also copies into caller IDs.
func Address(s string) string {
	if len(s) == 1 && !IsNumber(s) || len(s) > 64 || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return ""
	}
	return strings.Clone(s)
}

// identify sets the device of a new channel. An endpoint that is a DN or an alias is that DN. An
// endpoint with a numeric name is a phone if it presents that number or is in the phones' context.
// Any other endpoint, such as a trunk named after its account number, stands for an external party.
func (g *Graph) identify(c *Channel, number, context string) {
	if c.Endpoint = c.parsed.Endpoint; c.Endpoint == "" {
		return
	}
	c.firstNumber = stateIf(Address(number) != "", numberPreset)
	switch dn := g.DN(c.Endpoint); {
	case dn != "":
		c.Device, c.naming = dn, namedByEndpoint
	case IsNumber(c.Endpoint) && (number == c.Endpoint || context != "" && context == g.Context):
		c.Device, c.naming = c.Endpoint, namedByEndpoint
	default:
		c.Device = g.external(c, number)
	}
}

// external returns the device for an external party's number. Callers can claim any number, so one
// that belongs to the PBX counts as no number, and the party is known by its trunk's name.
func (g *Graph) external(c *Channel, number string) string {
	if number = Address(number); number == "" || g.DN(number) != "" || g.DialStrings[number] != "" {
		return c.Endpoint
	}
	return number
}

// DialledPhone makes a channel that was dialled by its numeric endpoint name that phone's.
func (g *Graph) DialledPhone(c *Channel) {
	if g.isUnidentified(c) {
		c.Device, c.naming = c.Endpoint, namedByEndpoint
	}
}

// DialledNumber makes a channel that was dialled with a number that external party's.
func (g *Graph) DialledNumber(c *Channel, number string) {
	if g.isUnidentified(c) {
		c.Device, c.naming = g.external(c, number), namedByNumber
	}
}

// isUnidentified reports whether a channel's device is only a guess that no event has used.
func (g *Graph) isUnidentified(c *Channel) bool {
	return !c.IsWire() && !c.IsForeign() && g.DN(c.Endpoint) == "" && c.Call.Part(c.Device) == nil
}

// distinct is the device of an external party whose number is already in its call, as with two
// anonymous callers. The suffix is the channel's counter, which is the same on every node.
func (c *Channel) distinct() string {
	return strings.TrimSuffix(c.Device, c.parsed.Suffix) + c.parsed.Suffix
}

// collides reports whether another party in a call has the device of the external party c.
func (c *Channel) collides(in *Call) bool {
	return !c.IsWire() && !c.IsPhone() && in.Find(func(x *Channel) bool { return x != c && x.Device == c.Device && x.Talks() }) != nil
}

// setDevice changes the device of a channel and of its connection, without an event.
func (g *Graph) setDevice(c *Channel, device string) {
	was := c.Device
	if c.Device = device; c.Call == nil || c.Call.Find(func(x *Channel) bool { return x.Device == was }) != nil {
		if c.Call != nil && c.Call.Part(device) == nil && c.state() != fsmpb.ConnectionState_NULL {
			g.addPart(c.Call, &Part{Device: device, State: c.state()})
		}
		return
	}
	if c.Call.Part(device) != nil {
		g.removeParts(c.Call, func(x *Part) bool { return x.Device == was })
	} else if x := c.Call.Part(was); x != nil {
		g.renamePart(c.Call, x, device)
	}
	if c.Call.Calling == was {
		c.Call.Calling = device
	}
}

// claim gives a DN the channels and queue entries that were first seen before it, or one of its
// aliases, was configured.
func (g *Graph) claim(dn string) {
	names := g.Names(dn)
	var channels []*Channel
	for _, name := range names {
		channels = slices.Concat(channels, g.ChannelsOf(name), g.QueuedAt(name))
	}
	for _, c := range channels {
		if c.Device != dn && !c.IsForeign() && slices.Contains(names, c.Endpoint) {
			c.naming = namedByEndpoint
			g.setDevice(c, dn)
			g.changed.channel(c)
		}
		if c.Queue != dn && slices.Contains(names, c.Queue) {
			if x := c.Call.Part(c.Queue); x != nil && c.Call.Part(dn) == nil {
				g.renamePart(c.Call, x, dn)
			}
			g.setQueue(c, dn)
			g.changed.channel(c)
		}
	}
	for _, alias := range names[1:] {
		if a := g.Agents[alias]; a != nil && g.Agents[dn] == nil {
			delete(g.Agents, alias)
			g.Agents[dn] = a
			for _, x := range a.Members {
				g.Members[x.MemberKey] = dn
			}
			for id := range a.busy {
				if c := g.Channels[id]; c != nil {
					c.agent = dn
				}
			}
			for i, t := range g.due {
				if t.device == alias {
					g.due[i].device = dn
				}
			}
			g.changed = nil
		}
	}
}

// ofOtherTenant reports whether a caller is another tenant's phone: it is no DN, and yet it presents
// an internal number, which external replaces by the endpoint's name.
func (c *Channel) ofOtherTenant() bool {
	return c.isExternal() && c.HasPresetNumber() && c.Device == c.Endpoint
}
