package callgraph

import (
	"maps"
	"slices"
	"strconv"
)

// A predictive dialler keeps its agent in a conference room, and sends one customer after another
// there. Each customer is a call of its own, and between them the agent is in no call.

// isExternal reports whether a channel is a party's outside the PBX or the tenant.
func (c *Channel) isExternal() bool { return !c.IsWire() && !c.IsPhone() || c.IsForeign() }

// hosts returns the phones in the room of a channel, and all channels that are joined to it. There
// are no hosts while an external party is in the room.
func (g *Graph) hosts(in *Channel) (phones, all []*Channel) {
	for _, x := range g.sortedByAge(slices.Collect(maps.Keys(g.reaches(in)))) {
		switch {
		case x.Call != in.Call:
			continue
		case x.isExternal(), x.isAway():
			return nil, nil
		case x.IsPhone():
			phones = append(phones, x)
		}
		all = append(all, x)
	}
	return phones, all
}

// roomLeft ends a customer's call for a host that stays alone in the room. The last party of any other
// conference stays in its call.
func (g *Graph) roomLeft(bridge string) {
	rest := g.Bridges[bridge]
	if len(rest) == 0 || rest[0].Call == nil || !rest[0].Call.guest {
		return
	}
	if phones, all := g.hosts(rest[0]); len(phones) == 1 && phones[0].seat == hostSeat {
		g.dismiss(phones, all)
	}
}

// makeRoom prepares a room for an external party that enters it alone. The phones there leave their call
// if it was an earlier customer's, or if a lone phone's would displace one that clients already know.
func (g *Graph) makeRoom(c *Channel) {
	first := g.Bridges[c.Bridge][0]
	if !c.InRoom() || first.Call == nil || first.Call == c.Call || c.Call.Find((*Channel).isExternal) == nil {
		return
	}
	g.changed.call(first.Call)
	for _, x := range first.Call.Channels {
		x.seat = ordinarySeat
	}
	phones, all := g.hosts(first)
	if len(phones) == 0 || len(c.Call.Talking("")) > 1 {
		return
	}
	if first.Call.guest || len(phones) == 1 && c.Call.via != "" {
		g.dismiss(phones, all)
	}
	for _, x := range phones {
		x.seat = hostSeat
	}
}

// dismiss takes the channels of a room out of their call. Its phones are idle until a party joins them.
func (g *Graph) dismiss(phones, all []*Channel) {
	from := phones[0].Call
	g.releaseBefore(phones[0])
	for _, x := range all {
		g.leaveDialplan(x, nil)
	}
	for _, x := range phones {
		x.standBy()
		x.dropHold()
		x.attendance = idle
		g.update(from, x.Device, detail{})
	}
	to := g.newCall(phones[0].ID + "-" + strconv.FormatInt(g.Now.UnixMicro(), 10))
	for _, x := range all {
		g.enter(x, to)
	}
}

// wakeHosts connects the idle phones of a call that another party has joined.
func (g *Graph) wakeHosts(c *Call) {
	if c.Find(func(x *Channel) bool { return !x.isIdle() }) == nil {
		return
	}
	for _, x := range slices.Clone(c.Channels) {
		if x.isIdle() {
			g.answers(x)
		}
	}
}

// Gather moves channels of one call into a room together. Entering one by one, each would leave that call.
func (g *Graph) Gather(room string, members []*Channel) {
	for _, c := range members {
		g.changed.channel(c)
		g.addToBridge(c, room)
	}
	for _, c := range members {
		g.EnterBridge(c, Bridge{ID: room, Kind: RoomBridge})
	}
}
