package callgraph

// Present takes the presentation that an event shows for a caller's channel. The dialplan can withhold the
// number at any time, and release it until the call is first reported.
func (g *Graph) Present(c *Channel, withheld bool) {
	if !g.mayWithhold(c) {
		return
	}
	unreported := c.Call.tentative || c.Call.via == "" && !c.Call.followed
	if c.shownID == replacedID && !unreported {
		return // it is that of an outbound route's caller ID
	}
	if withheld || unreported {
		c.SetWithheld(withheld)
	}
}

// KeepWithheld withholds a caller's number for good, whatever presentation the PBX shows later.
func (g *Graph) KeepWithheld(c *Channel) {
	if g.mayWithhold(c) {
		c.privacy = privacySaved
		c.SetWithheld(true)
	}
}

// mayWithhold reports whether a channel, which may be nil, has called in. One that is about to be dialled
// inherits its caller's variables, and is in neither phase.
func (g *Graph) mayWithhold(c *Channel) bool {
	if !c.InCall() || c.IsWire() || c.WasDialled() {
		return false
	}
	return c.IsCaller() || c.Phase == PhaseCalling || c.Phase == PhaseUp
}
