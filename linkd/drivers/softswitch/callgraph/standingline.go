package callgraph

// An agent can stay off hook, so that a queue connects one caller after another to the same channel. Each
// caller is a call of its own, and between them the channel is in no call.

// KeepLine notes that a channel is such an agent's.
func (g *Graph) KeepLine(c *Channel) {
	c.line = standingLine
}

// levelLoginLines is the feature level from which a checkpoint marks the channel of a logged-in agent.
const levelLoginLines = 19

// markLoginLine records that a channel waits for callers in the PBX's holding bridge for agents.
func (g *Graph) markLoginLine(c *Channel) {
	if g.at(levelLoginLines) {
		c.line = loginLine
	}
}

// OutlivesCall reports whether a channel goes back to waiting for callers when the other parties of its call
// hang up.
func (c *Channel) OutlivesCall() bool {
	switch {
	case c.IsConsulting():
		return false
	case c.seat == hostSeat: // two hosts would stay in the call together
		return c.Call.Find(func(x *Channel) bool { return x != c && x.seat == hostSeat }) == nil
	}
	return (c.line == standingLine || c.line == loginLine) && !c.InRoom()
}

// OfferToLine takes a queue's choice of an agent's channel for a caller. A channel that stays off hook
// leaves its last call, and alerts until the two are bridged.
func (g *Graph) OfferToLine(caller, c *Channel) {
	if c.line != standingLine || c.Call == caller.Call {
		return
	}
	g.FreeLine(c)
	g.cancel(freeTimer, c.agent, c.ID)
	g.enter(c, caller.Call)
	c.alerting, c.Dialler = ringing, caller
	g.update(c.Call, c.Device, c.Call.delivered())
}

// levelDiallerLines is the feature level from which each customer of a dialler's agent is a call of its own.
const levelDiallerLines = 19

// Parking is a channel's setting to outlive its bridges.
type Parking uint8

// The values of Parking.
const (
	NotParked   Parking = iota
	MayBeParked         // its peer has started their bridge, whose event shows only the peer's settings
	Parked
)

// ConnectToLine precedes the bridge of two channels. A dialler bridges one customer after another to an agent who
// stays off hook, so the agent's channel leaves its last call and joins the customer's.
func (g *Graph) ConnectToLine(c, customer *Channel, parking Parking) {
	if !g.at(levelDiallerLines) || !c.IsPhone() || !customer.isExternal() || !customer.waitsAlone() {
		return
	}
	switch {
	case !c.InCall():
	case !c.waitsAlone():
		return
	case c.Peers > 0 && c.Call.guest: // it has outlived an external party
		c.line = standingLine
	case c.App != "" && (customer.WasDialled() || parking != NotParked): // it has dialled in
		c.line = standingLine
	case parking == Parked: // a program has called both, so their calls merge
		c.line = standingLine
		return
	}
	if c.line == standingLine {
		g.FreeLine(c)
		g.enter(c, customer.Call)
	}
}

// waitsAlone reports whether a channel is the only one of its call, and has no other call and no queue.
func (c *Channel) waitsAlone() bool {
	return c.InCall() && len(c.Call.Channels) == 1 && !c.Call.Crosses() && !c.IsConsulting() && c.Queue == ""
}

// FreeLine takes a channel out of its call, if it stays off hook.
func (g *Graph) FreeLine(c *Channel) {
	if c.line != standingLine {
		return
	}
	g.removeFromBridge(c)
	g.agentWaits(c)
	c.alerting, c.offer, c.Dialler = silent, noOpenOffer, nil
}

// freeLastLine ends a call whose only party stays off hook.
func (g *Graph) freeLastLine(call *Call) {
	last := call.Find(func(x *Channel) bool { return x.line == standingLine && !x.IsConsulting() })
	if last != nil && call.Find(func(x *Channel) bool { return x != last }) == nil {
		g.FreeLine(last)
	}
}
