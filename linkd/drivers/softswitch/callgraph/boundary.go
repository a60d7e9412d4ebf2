package callgraph

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The graph follows foreign parties like any others, but never reports them. One external party, the
// call's outer party, stands for them all. It rings, answers, fails and leaves as a party behind a
// trunk does, so their queues, holds, consultations and transfers do not show.

// unnamedOuter is the device of an outer party whose number is unknown, or is that of another party.
const unnamedOuter = "external"

// isHidden reports whether a call has had only foreign parties, and has not reached this switch.
func (c *Call) isHidden() bool {
	if c.Crosses() || len(c.Parts)+len(c.left) == 0 || c.hasOwnPart() {
		return false
	}
	return !slices.ContainsFunc(c.left, func(device string) bool { return !isForeign(device) })
}

func (c *Call) hasOwnPart() bool {
	return slices.ContainsFunc(c.Parts, func(x *Part) bool { return !isForeign(x.Device) })
}

// Crosses reports whether a call, which may be nil, has or had a connection to another tenant.
func (c *Call) Crosses() bool { return c != nil && c.outer.Device != "" }

// HasOuterParty reports whether a call, which may be nil, has a connection to another tenant.
func (c *Call) HasOuterParty() bool { return c != nil && c.outer.State != fsmpb.ConnectionState_NULL }

// Shown returns the device under which clients know a party of the call.
func (c *Call) Shown(device string) string {
	if isForeign(device) {
		return c.outer.Device
	}
	return device
}

// shownTarget returns the destination of a blind transfer as clients know it. If the transferee has reached
// another tenant first, the PBX shows only the extension there.
func (c *Call) shownTarget(exten string) string {
	arrived := !c.isHidden() && !c.HasOuterParty() && c.Find((*Channel).isAway) != nil
	if arrived && c.exit != "" || isForeign(exten) {
		return cmp.Or(c.exit, unnamedOuter)
	}
	return exten
}

// shownParts returns the connections that clients know. The outer party has the place of the first
// foreign one.
func (c *Call) shownParts() []*Part {
	foreign := func(x *Part) bool { return isForeign(x.Device) }
	place := slices.IndexFunc(c.Parts, foreign)
	if place < 0 && !c.HasOuterParty() {
		return c.Parts
	}
	parts := slices.DeleteFunc(slices.Clone(c.Parts), foreign)
	switch {
	case !c.HasOuterParty():
		return parts
	case place < 0:
		return append(parts, &c.outer)
	}
	return slices.Insert(parts, place, &c.outer)
}

// foreignState returns the state of the foreign party that has got furthest: null, failed, alerting or
// connected.
func (c *Call) foreignState() (state fsmpb.ConnectionState) {
	for _, x := range c.Parts {
		switch {
		case !isForeign(x.Device):
		case x.State == fsmpb.ConnectionState_NULL, x.State == fsmpb.ConnectionState_FAIL:
			state = cmp.Or(state, x.State)
		case x.State == fsmpb.ConnectionState_ALERTING, x.State == fsmpb.ConnectionState_INITIATED:
			state = fsmpb.ConnectionState_ALERTING
		default:
			return fsmpb.ConnectionState_CONNECTED
		}
	}
	return state
}

// nameOuter names the outer party after the foreign caller, or else after the number that was dialled.
func (g *Graph) nameOuter(c *Call) {
	name := cmp.Or(c.exit, c.Called)
	if isForeign(c.Calling) {
		name = plainDevice(c.Calling)
	} else if guest := c.Find(func(x *Channel) bool { return x.IsForeign() && x.dialplan == OwnSide }); guest != nil {
		name = plainDevice(guest.Device)
	}
	if name == "" || g.DN(name) != "" || c.Part(name) != nil {
		name = unnamedOuter
	}
	for c.Part(name) != nil {
		name += "'"
	}
	c.outer.Device = name
}

// admit makes a hidden call a new inbound one. called is empty if it keeps its called number.
func (g *Graph) admit(c *Call, called string) {
	if c.Part(c.Calling) == nil {
		return // the PBX has called for a party that has not joined yet
	}
	g.nameOuter(c)
	c.outer.State, c.Called = fsmpb.ConnectionState_CONNECTED, cmp.Or(called, c.Called)
	if x := c.Caller(); x != nil && x.IsListed() && x.isAway() { // a transfer may have brought it, unknown to this switch
		c.outer.Device, c.Called = unnamedOuter, called
	}
	c.left, c.clicked, c.direction = nil, false, 0
	c.tentative, c.sinceMS = true, g.Now.UnixMilli()
}

// Disown makes the external party of a channel foreign, once a late event has shown that. It continues as
// the outer party.
func (g *Graph) Disown(c *Channel) {
	x := c.Call.Part(c.Device)
	if x == nil || c.IsForeign() || c.Call.HasOuterParty() {
		return
	}
	c.Call.outer = *x
	g.setDevice(c, foreignDevice(c.Device))
	c.dialplan = NoSide
}

// reportForeign takes the place of an event about a foreign party, and reports its effect on the outer one.
func (g *Graph) reportForeign(c *Call, typ fsmpb.EventType, cause string) {
	if c.isHidden() {
		return
	}
	was, is := c.outer.State, c.foreignState()
	switch {
	case is == fsmpb.ConnectionState_NULL:
		if typ == fsmpb.EventType_CONNECTION_CLEARED { // after any other event the call goes on there
			g.setOuter(c, is, "")
		}
	case is == was, was == fsmpb.ConnectionState_CONNECTED:
	case is == fsmpb.ConnectionState_FAIL:
		g.setOuter(c, is, cause)
	default:
		if was == fsmpb.ConnectionState_FAIL {
			g.setOuter(c, fsmpb.ConnectionState_NULL, "")
		}
		if !isForeign(c.Calling) {
			g.setOuter(c, fsmpb.ConnectionState_ALERTING, "")
		}
		g.setOuter(c, is, "")
	}
}

// setOuter changes the outer party's state, and reports that.
func (g *Graph) setOuter(c *Call, is fsmpb.ConnectionState, cause string) {
	was := c.outer.State
	if was == is {
		return
	}
	calls := !c.Crosses() && isForeign(c.Calling)
	if was == fsmpb.ConnectionState_NULL {
		g.nameOuter(c)
	}
	c.outer.State = is
	g.changed.call(c)
	g.report(c, eventOf(was, is, false, calls), c.outer.Device, detail{cause: cause})
}

// settleLater has a call between tenants checked at the end of the present event.
func (g *Graph) settleLater(c *Call) {
	crosses := c.Crosses() || c.foreignState() != fsmpb.ConnectionState_NULL
	if crosses && !slices.Contains(g.unsettled, c) {
		g.unsettled = append(g.unsettled, c)
	}
}

// settleBoundaries reports the changes of outer parties that no single foreign party's event shows.
func (g *Graph) settleBoundaries() {
	for _, c := range g.unsettled {
		if slices.Contains(g.withheldIn(c), c.outer.Device) {
			c.withheldOuter = c.outer.Device
		}
		switch {
		case c.isHidden():
		case !c.hasOwnPart() && !slices.ContainsFunc(c.Channels, (*Channel).isGuest) && !g.owesExit(c):
			g.hide(c)
		case c.foreignState() != fsmpb.ConnectionState_NULL:
			g.reportForeign(c, fsmpb.EventType_EVENT_UNKNOWN, "")
		case !slices.ContainsFunc(c.Channels, (*Channel).isAway): // it has come back
			g.setOuter(c, fsmpb.ConnectionState_NULL, "")
		}
	}
	g.unsettled = nil
}

// hide ends a call for this switch. Its foreign parties continue under a new name, so that their return
// is a new call.
func (g *Graph) hide(c *Call) {
	g.setOuter(c, fsmpb.ConnectionState_NULL, "")
	if g.Calls[c.Name] != c || len(c.Channels) == 0 {
		return
	}
	ended := &Call{Name: c.Name, outer: c.outer, hangUps: c.hangUps, fate: c.fate}
	if c.followed {
		g.endings = append(g.endings, ending{call: ended})
	}
	g.changed.call(ended)
	g.changed.call(c)
	g.rename(c, c.Channels[0].ID+"-"+strconv.FormatInt(g.Now.UnixMicro(), 10))
	c.outer, c.left, c.via, c.followed = Part{}, nil, "", false
	c.Variables, c.unsent, c.hangUps = nil, nil, nil
	if len(c.Parts) > 0 {
		c.Calling = c.Parts[0].Device
	}
}

// mergeBeyond makes one call of two that another tenant has joined, and returns it. That shows only if
// this switch has parties in both.
func (g *Graph) mergeBeyond(first, second *Call) *Call {
	if first.isHidden() && !second.isHidden() || first.via == "" && second.via != "" {
		first, second = second, first
	}
	if parts := first.shownParts(); len(parts) > 0 && len(second.shownParts()) > 0 {
		g.confer(first, second, parts[0].Device)
	} else {
		g.merge(first, second)
	}
	return first
}

// mergeOuter moves the outer party of a call into the one that is about to absorb it. The party is
// cleared if that call has its own, or another party with its name.
func (g *Graph) mergeOuter(into, from *Call) {
	if into.HasOuterParty() || into.Part(from.outer.Device) != nil {
		g.setOuter(from, fsmpb.ConnectionState_NULL, "")
	} else if from.HasOuterParty() {
		into.outer, into.withheldOuter = from.outer, from.withheldOuter
	}
}

// ChannelsToOuter returns the channels whose hang-up disconnects a call from its outer party, if that has
// a device. The call may be nil.
func (c *Call) ChannelsToOuter(device string) []*Channel {
	if !c.HasOuterParty() || c.outer.Device != device {
		return nil
	}
	for _, cuts := range []func(*Channel) bool{
		func(x *Channel) bool { return x.IsForeign() && c.MayClear(x) },
		func(x *Channel) bool { return x.IsWire() && !x.isAway() && x.Pair != nil && x.Pair.isAway() },
		func(x *Channel) bool { return !x.isBeyond() && !x.IsConsulting() && len(c.shownParts()) == 2 },
	} {
		if list := slices.DeleteFunc(slices.Clone(c.Channels), func(x *Channel) bool { return !cuts(x) }); len(list) > 0 {
			return list
		}
	}
	return nil
}
