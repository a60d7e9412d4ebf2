package callgraph

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// In a queue's call back, the PBX originates a local pair. One half waits in the queue in the customer's
// place, and the other dials the customer once an agent has answered. That agent is the caller.

// noteOriginatedWire takes the creation of wire that no channel has caused. Its other half can reach a
// queue before the PBX reports the dial.
func (g *Graph) noteOriginatedWire(c *Channel) {
	if !c.parsed.Helper {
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
	return slices.ContainsFunc(c.Channels, (*Channel).waitsForCustomer)
}

// beginCallBack follows a channel's entry into a queue.
func (g *Graph) beginCallBack(call *Call) {
	if call.requested || !g.seeksAgent(call) {
		return
	}
	call.clicked, call.direction, call.Called = true, fsmpb.Course_OUTBOUND, ""
	if call.Find((*Channel).WasDialled) != nil {
		call.callCustomerFirst()
	}
}

// callCustomerFirst handles a dialplan that answers before its queue. The customer is then dialled at once,
// and calls the queue as a dialler's does.
func (c *Call) callCustomerFirst() {
	for _, x := range c.Channels {
		if x.isQueued() && !isForeign(x.Queue) {
			c.Called = cmp.Or(c.Called, x.Queue)
		}
	}
}

// awaitsCustomer reports whether an agent has answered such a call, and the customer has not.
func (g *Graph) awaitsCustomer(c *Call) bool {
	customer := c.Find(func(x *Channel) bool { return !x.Talks() && x.Dialler.isOriginatedWire() && x.Dialler.Queue == "" })
	return customer != nil && c.direction == fsmpb.Course_OUTBOUND && len(c.Talking("")) < 2
}

// dialForCallBack precedes any dial.
func (g *Graph) dialForCallBack(from, to *Channel, exten string) {
	switch call := from.Call; {
	case to.Call == call:
	case g.seeksAgent(call) && from.isOriginatedWire():
		call.callCustomerFirst()
	case g.seeksAgent(call):
		to.Call.offerToAgent()
	case call.lacksCustomer() && g.DN(exten) != "":
		call.direction = fsmpb.Course_INTERNAL // a colleague is called back
	}
}

// lacksCustomer reports whether an agent has answered a call back that has dialled no number yet.
func (c *Call) lacksCustomer() bool {
	agent := c.Caller()
	return c.direction == fsmpb.Course_OUTBOUND && c.Called == "" && agent != nil && agent.IsPhone()
}

// offerToAgent prepares the channels that a call back's queue has dialled. The phone alerts as for a
// customer, and its number is not the called one.
func (c *Call) offerToAgent() {
	c.Called = ""
	for _, x := range c.Channels {
		if !x.IsWire() {
			x.MarkAlerted()
		}
	}
}

// endsWithQueue reports whether the queue that a call leaves is its only party, as in a call back that no agent
// has taken. No hang-up would follow a Diverted, so clients would wait for the call at its next device.
func (g *Graph) endsWithQueue(c *Call) bool {
	return len(c.Parts) == 1 && c.Caller() == nil
}
