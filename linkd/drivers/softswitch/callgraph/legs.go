package callgraph

import (
	"github.com/holdline/holdline/fsm/fsmpb"
)

// On a switch with separate servers, any external channel may be a trunk to another server. The graph reports
// each as a leg of its call, and the state joins the calls whose legs have the same SIP dialog.
//
// Dialogs are not part of the graph, because most are queried. The connection adds them to the legs.

// Dialogs keeps the SIP dialogs of one server's channels.
type Dialogs interface {
	// Leg returns an ID that a channel has on every connection to its server, and no other channel has.
	Leg(channel string) uint64
	// Expect announces a channel whose dialog will be needed.
	Expect(channel string)
	// Learn takes a channel's Call-ID from an event.
	Learn(channel, callID string)
	// Declare notes that a channel leads to another server of the switch.
	Declare(channel string)
}

// reportsLegs reports whether the events of followed calls have legs.
func (g *Graph) reportsLegs() bool { return g.Dialogs != nil }

// isLeg reports whether a channel is an external party's, or that of a trunk that is provisioned as a DN.
func (g *Graph) isLeg(c *Channel) bool {
	if c.IsWire() || c.IsForeign() {
		return false
	}
	return c.isExternal() || g.DN(c.Device) != "" && g.Kind(c.Device) == fsmpb.DeviceKind_TRUNK
}

// expectLeg has the dialog of a new channel read at once, because a rejected call lasts only milliseconds.
// On a shared PBX the channel may be another tenant's, so the query waits for its first fact.
func (g *Graph) expectLeg(c *Channel) {
	if g.reportsLegs() && g.isLeg(c) && g.Follows() && g.Scope.ServerSharedWith() == "" {
		g.Dialogs.Expect(c.ID)
	}
}

// NoteCallID takes the SIP Call-ID that an event shows for a channel. It may be empty.
func (g *Graph) NoteCallID(c *Channel, callID string) {
	if callID != "" && g.reportsLegs() && g.isLeg(c) {
		g.Dialogs.Learn(c.ID, callID)
	}
}

// DeclareTrunk takes the dialplan's report that a channel with a Call-ID leads to another server of the switch.
func (g *Graph) DeclareTrunk(c *Channel, callID string) {
	if callID != "" && g.reportsLegs() && g.isLeg(c) {
		g.Dialogs.Declare(c.ID)
		g.Dialogs.Learn(c.ID, callID)
	}
}

// keepLegsApart renames a leg that enters a call in which another has its name. A colleague's call that
// returns over the trunk has two parties that are known only by the trunk's name.
func (g *Graph) keepLegsApart(c *Channel, in *Call) {
	if g.reportsLegs() && c.collides(in) && !c.IsForeign() {
		c.Device = c.distinct()
	}
}

// legsOf describes the legs of a call. An incoming channel is omitted until it is connected to the call.
func (g *Graph) legsOf(c *Call) (legs []*fsmpb.SipDialog) {
	if !g.reportsLegs() {
		return nil
	}
	for _, x := range c.Channels {
		if g.isLeg(x) && (x.WasDialled() || x.isConnected()) {
			legs = append(legs, g.legOf(x))
		}
	}
	return legs
}

func (g *Graph) legOf(c *Channel) *fsmpb.SipDialog {
	return &fsmpb.SipDialog{
		Channel: g.Dialogs.Leg(c.ID), Party: c.Device, Outgoing: c.WasDialled(),
		Connected: c.isConnected() && c.offer != announcing, Presumed: c.presentation == presentationUnread,
	}
}

// reportLeg reports a dialled leg. It has no event before it rings, and none at all if another has its name.
func (g *Graph) reportLeg(c *Channel) {
	if g.reportsLegs() && g.isLeg(c) && c.Call.hasRecord() {
		leg := g.legOf(c)
		leg.Call = c.Call.Name
		g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Dialog{Dialog: leg}})
	}
}

// RecordedLegs describes the legs of a call that has a record, each with the call's name.
func (g *Graph) RecordedLegs(c *Call) []*fsmpb.SipDialog {
	if !c.hasRecord() {
		return nil
	}
	legs := g.legsOf(c)
	for _, leg := range legs {
		leg.Call = c.Name
	}
	return legs
}

// hasRecord reports whether applications have received the start of a call, which may be nil.
func (c *Call) hasRecord() bool { return c != nil && c.followed && !c.tentative }
