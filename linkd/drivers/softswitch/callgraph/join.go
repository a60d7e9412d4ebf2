package callgraph

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// join makes one call of those of two channels that belong together.
func (g *Graph) join(c, with *Channel) {
	from, into := c.Call, with.Call
	switch {
	case from == into || from == nil || into == nil:
	case len(into.Parts) == 0:
		g.absorb(from, into)
	case len(from.Parts) == 0:
		g.absorb(into, from)
	case into.isHidden() && !from.isHidden(), from.isHidden() && !into.isHidden() && c.IsWire():
		g.mergeBeyond(into, from)
	case c.IsWire():
		g.absorb(into, from)
	case len(into.Talking(c.Device)) > 1 && len(from.Parts) == 1:
		g.confer(into, from, cmp.Or(g.watched(into, c.Device), into.Talking(c.Device)[0]))
	default: // c comes alone; whoever was with it says so for themselves
		if c.InRoom() && len(from.Parts) == 1 {
			into.inherit(from)
		}
		g.move(c, into, "")
	}
}

// move takes a channel from its call into another one.
func (g *Graph) move(c *Channel, into *Call, cause string) {
	g.take(c, into, cause)
	if c.collides(into) {
		c.Device = c.distinct()
	}
	c.standing = answeringParty
	g.update(into, c.Device, detail{cause: cause})
}

// take puts a channel into another call, and clears its connection in the old one.
func (g *Graph) take(c *Channel, into *Call, cause string) {
	g.leaveDialplan(c, nil)
	from := c.Call
	g.enter(c, into)
	g.update(from, c.Device, detail{cause: cause})
	g.continuesIn(from, into)
}

// depart gives a channel a call of its own that goes on without those who were in it. If it holds
// them, it is in both, as a phone with two calls is.
func (g *Graph) depart(c *Channel, to *Call) {
	from := c.Call
	if x := from.Part(c.Device); x != nil && c.IsHeld() {
		g.startConsulting(c)
		c.dropHold()
		x.kept = true
	}
	c.becomeCaller()
	c.exten = ""
	to.foreignData = slices.Clone(from.foreignData)
	g.take(c, to, "")
	if c.Queue != "" { // its queue goes with it
		g.update(from, c.Queue, detail{})
		g.refresh(to, detail{})
		g.update(to, c.Queue, detail{})
	}
}

// HeldCall is the call that a channel holds while it is in another one; nil: there is none.
func (g *Graph) HeldCall(c *Channel) *Call {
	if c.IsConsulting() {
		for _, o := range g.byParty[c.Device] {
			if x := o.Part(c.Device); o != c.Call && x.kept && x.State == fsmpb.ConnectionState_HOLD && !g.heldOnOtherLine(o, c) {
				return o
			}
		}
	}
	return nil
}

// heldOnOtherLine reports whether another channel of c's device consults from a call.
func (g *Graph) heldOnOtherLine(held *Call, c *Channel) bool {
	for x := range g.consulted {
		if x.IsConsulting() && x != c && x.Device == c.Device && x.Call != held && g.Channels[x.heldPeer] != nil && g.Channels[x.heldPeer].Call == held {
			return x.heldPeer != c.heldPeer
		}
	}
	return false
}

// comeBack takes a held call back. The other call ends for the channel, unless it holds that one now.
func (g *Graph) comeBack(c *Channel, first *Call) {
	first.Part(c.Device).kept = false
	if x := c.Call.Part(c.Device); x != nil && c.IsHeld() {
		x.kept = true
		c.alternate()
	} else {
		c.reconnect()
	}
	second := c.Call
	g.take(c, first, "")
	g.continuesIn(second, nil)
	g.update(first, c.Device, detail{})
}

// PickUp moves a channel into the call that rings at another.
func (g *Graph) PickUp(c, ringing *Channel) {
	g.takeOver(c, ringing, "callPickup")
	g.notePickup(c)
}

// Unpark moves a channel into the call of a parked one.
func (g *Graph) Unpark(c, parked *Channel) { g.takeOver(c, parked, "unpark") }

func (g *Graph) takeOver(c, of *Channel, cause string) {
	if !c.InCall() || !of.InCall() || c.Call == of.Call {
		return
	}
	g.take(c, of.Call, cause)
	g.keepLegsApart(c, c.Call)
	c.standing, c.Dialler = unconnected, of.Dialler
}

// Park notes the space in which a channel waits to be retrieved.
func (g *Graph) Park(c *Channel, space string) {
	switch {
	case !c.InCall():
	case c.isAway() && space != "":
		g.setParked(c.Call, foreignDevice(space))
	default:
		g.setParked(c.Call, strings.Clone(space))
	}
}

// Consulters returns the consulting channels that talk in a call or hold it.
func (g *Graph) Consulters(c *Call) (list []*Channel) {
	if c == nil {
		return nil
	}
	held := slices.ContainsFunc(c.Parts, func(x *Part) bool { return x.kept && x.State == fsmpb.ConnectionState_HOLD })
	candidates := c.Channels
	if held {
		candidates = slices.Collect(maps.Keys(g.consulted))
	}
	for _, x := range candidates {
		if other := g.HeldCall(x); other != nil && (other == c || x.Call == c) {
			list = append(list, x)
		}
	}
	return g.sortedByAge(list)
}

// ConsultsIn reports whether a call is a consulting channel's second one.
func (c *Channel) ConsultsIn(of *Call) bool { return (c.Call == of) != c.IsSwapped() }
