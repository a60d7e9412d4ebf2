package callgraph

// An agent can stay off hook, so that a queue connects one caller after another to the same channel. Each
// caller is a call of its own, and between them the channel is in no call.

// KeepLine notes that a channel is such an agent's.
func (g *Graph) KeepLine(c *Channel) {
	if g.RecordsOnlyShown() {
		c.line = standingLine
	}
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

// ConnectToLine precedes the bridge of two channels. A dialler bridges one customer after another to an agent who
// stays off hook, so the agent's channel leaves its last call and joins the customer's. isParked means that the
// channel is set to outlive its bridges.
func (g *Graph) ConnectToLine(c, customer *Channel, isParked bool) {
	if !g.at(levelDiallerLines) || !c.IsPhone() || !customer.isExternal() || !customer.waitsAlone() {
		return
	}
	switch {
	case !c.InCall():
	case !c.waitsAlone():
		return
	case c.Peers > 0 && c.Call.guest: // it has outlived an external party
		c.line = standingLine
	case c.App != "" && customer.WasDialled(): // it has dialled in
		c.line = standingLine
	case isParked: // a program has called both, so their calls merge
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
