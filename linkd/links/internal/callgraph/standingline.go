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
