package callgraph

import (
	"cmp"
	"slices"
	"strings"
)

// A call from one tenant to another needs no trunk: the caller's channel runs the other tenant's
// dialplan. This file decides which parties of such a call are foreign, and boundary.go hides them.
//
// A phone or a queue belongs to one tenant. An external party belongs to the tenant whose dialplan has
// first received it, or has dialled it.

// Side is the tenant that owns something. Checkpoints contain these values.
type Side int32

// The sides.
const (
	NoSide      Side = iota // it is shared, or the owner is unknown
	OwnSide                 // this switch
	ForeignSide             // any other tenant
)

// foreignPrefix starts the device of a foreign party, which therefore equals no DN. A caller cannot
// claim it, because an Address has no space.
const foreignPrefix = "foreign "

func isForeign(device string) bool       { return strings.HasPrefix(device, foreignPrefix) }
func plainDevice(device string) string   { return strings.TrimPrefix(device, foreignPrefix) }
func foreignDevice(device string) string { return foreignPrefix + plainDevice(device) }

// IsForeign reports whether a channel is another tenant's party.
func (c *Channel) IsForeign() bool { return isForeign(c.Device) }

// isAway reports whether another tenant's dialplan controls a channel.
func (c *Channel) isAway() bool { return c.dialplan == ForeignSide }

// IsShared reports whether another tenant can read a channel's variables.
func (c *Channel) IsShared() bool { return c.IsForeign() || c.isAway() }

// HasForeignData reports whether another tenant may have set a channel's variables since it was last
// located in this switch's dialplan.
func (c *Channel) HasForeignData() bool {
	return c.InCall() && (c.isAway() || c.dialplan == NoSide && c.Call.Crosses())
}

// isBeyond reports whether a channel is a foreign party or another tenant's wire.
func (c *Channel) isBeyond() bool { return c.IsForeign() || c.IsWire() && c.isAway() }

// owner returns the side of a party.
func (c *Channel) owner() Side {
	if c.IsForeign() {
		return ForeignSide
	}
	return OwnSide
}

// ownerOf returns the side of a phone, queue or route point with a name in the PBX.
func (g *Graph) ownerOf(name string) Side {
	if g.Owner == nil {
		return NoSide
	}
	return g.Owner(name)
}

// findOwner sets the side of a new channel. origin is as in its Sighting.
func (g *Graph) findOwner(c *Channel, origin Side) {
	switch side := g.ownerOf(c.Endpoint); {
	case side == ForeignSide:
		c.naming = namedByEndpoint
		g.assign(c, side)
	case c.IsPhone():
		c.dialplan = side
	default:
		g.assign(c, origin)
	}
}

// QueueDevice returns the device of a queue or route point that a channel has reached.
func (g *Graph) QueueDevice(c *Channel, name string) string {
	if side := g.ownerOf(name); side == ForeignSide || side == NoSide && c.isAway() {
		return foreignDevice(name)
	}
	return g.Resolve(name)
}

// Locate takes the side of the dialplan that a channel runs. number is the public number by which it
// has entered that dialplan; empty if it is unknown.
func (g *Graph) Locate(c *Channel, side Side, number string) {
	if !c.InCall() || side == NoSide || side == c.dialplan {
		return
	}
	unclaimed := c.dialplan == NoSide && c.Call.via == "" && !c.Call.followed
	if c.IsWire() && c.dialplan != NoSide { // one tenant has dialled it, with the other's number
		number = cmp.Or(number, c.exten)
	}
	c.dialplan = side
	g.changed.channel(c)
	switch {
	case side == ForeignSide && unclaimed && c.IsCaller() && !c.IsPhone():
		g.setDevice(c, foreignDevice(c.Device))
		c.Call.disownVariables()
	case side == ForeignSide:
		c.Call.exit = Address(number)
	case c.Call.isHidden() && c.isGuest():
		g.admit(c.Call, Address(number))
	}
	g.settleLater(c.Call)
}

// isGuest reports whether a channel brings a foreign caller into this switch's dialplan. A party in a
// conversation of other tenants does not, whichever dialplan it has last run.
func (c *Channel) isGuest() bool {
	if c.IsSecondHalf() {
		return c.dialplan == OwnSide
	}
	return !c.isAway() && c.Talks() && !c.IsConsulting() && len(c.Call.Talking(c.Device)) == 0
}

// locateDial takes the sides that a dial shows. A consulting party dials for its own tenant, whichever
// dialplan its first call has reached.
func (g *Graph) locateDial(from, to *Channel) {
	switch {
	case to.IsPhone() && !from.IsConsulting():
		g.Locate(from, to.dialplan, "")
	case to.IsPhone():
	case from.IsConsulting():
		g.assign(to, from.owner())
	case from.dialplan != NoSide:
		g.assign(to, from.dialplan)
	}
}

// assign gives a trunk's channel or wire to the tenant that has dialled it.
func (g *Graph) assign(c *Channel, side Side) {
	c.dialplan = side
	device := plainDevice(c.Device)
	if side == ForeignSide {
		device = foreignDevice(device)
	}
	if !c.IsWire() && device != c.Device {
		g.setDevice(c, device)
	}
}

// locateTransferees moves the parties of a call between tenants into the dialplan of their transferer.
func (g *Graph) locateTransferees(c *Call, transferer *Channel) {
	if !c.Crosses() {
		return
	}
	for _, x := range c.Channels {
		switch {
		case !x.Talks():
		case transferer.IsForeign():
			x.dialplan = ForeignSide
		case x.isAway():
			x.dialplan = NoSide // until Locate reports its arrival
		}
	}
}

// MayClear reports whether this switch's clients may hang up a channel of a call. They may end their
// own part in it, but no conversation that continues beyond the boundary.
func (c *Call) MayClear(x *Channel) bool {
	if !x.isBeyond() {
		return true
	}
	return !slices.ContainsFunc(c.Parts, func(p *Part) bool { return isForeign(p.Device) && p.Device != x.Device })
}
