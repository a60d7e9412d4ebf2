package callgraph

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// In a queue's call back, the PBX originates a local pair. One half waits in the queue in the customer's
// place, and the other dials the customer once an agent has answered. That agent is the caller.

// levelCallBacks is the feature level from which such a call is an outbound one.
const levelCallBacks = 15

// noteOriginatedWire takes the creation of wire that no channel has caused. Its other half can reach a
// queue before the PBX reports the dial.
func (g *Graph) noteOriginatedWire(c *Channel) {
	if g.at(levelCallBacks) && !c.parsed.Helper {
		c.MarkDialled()
	}
}

// isOriginatedWire reports whether a channel, which may be nil, is wire that the PBX itself has dialled.
func (c *Channel) isOriginatedWire() bool {
	return c != nil && c.IsWire() && c.WasDialled() && c.Dialler == nil
}

// waitsForCustomer reports whether a channel is in a queue for a call that has no caller yet.
func (c *Channel) waitsForCustomer() bool {
	return c.isQueued() && c.Pair.isOriginatedWire() && len(c.Call.Talking("")) == 0
}

// seeksAgent reports whether a call is a call back that no party has answered.
func (g *Graph) seeksAgent(c *Call) bool {
	return slices.ContainsFunc(c.Channels, (*Channel).waitsForCustomer) && g.at(levelCallBacks)
}

// beginCallBack follows a channel's entry into a queue.
func (g *Graph) beginCallBack(c *Channel) {
	call := c.Call
	if call.requested || !g.seeksAgent(call) {
		return
	}
	call.clicked, call.direction, call.Called = true, fsmpb.Course_OUTBOUND, ""
	if call.Find((*Channel).WasDialled) != nil && !isForeign(c.Queue) {
		call.Called = c.Queue // the dialplan has answered first, so the customer is the caller, as with a dialler
	}
}

// dialForCallBack precedes any dial. A phone that a call back rings alerts as for a customer, and its
// number is not the called one.
func (g *Graph) dialForCallBack(from, to *Channel, exten string) {
	call := from.Call
	if g.seeksAgent(call) && to.Call != call {
		to.Call.Called = ""
		for _, x := range to.Call.Channels { // a local channel's own dial can come first
			if !x.IsWire() {
				x.MarkAlerted()
			}
		}
	}
	dialsCustomer := call.Called == "" && call.direction == fsmpb.Course_OUTBOUND && from.isOriginatedWire()
	if !dialsCustomer || to.isAway() || !g.at(levelCallBacks) {
		return
	}
	switch agent := call.Caller(); {
	case g.seeksAgent(call):
		call.Called = to.Device
	case agent != nil && agent.IsPhone() && (to.IsPhone() || g.DN(exten) != ""):
		call.direction = fsmpb.Course_INTERNAL
	}
}
