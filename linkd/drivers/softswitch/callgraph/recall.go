package callgraph

// If an attended transfer is completed while its target rings and the target does not answer, the PBX
// calls the transferer back. No event links that channel to the call. But the transferer's old channel
// lives until the transfer is settled, and the new one has its endpoint and its connected line.

// recall makes a channel that the PBX itself dials ring for the call that it recalls, and reports
// whether there is one.
func (g *Graph) recall(to *Channel, line string) bool {
	if to.Call.requested {
		return false
	}
	var transferers []*Channel
	for x := range g.consulted {
		if g.Calls[x.recalls] == nil {
			continue
		}
		if x.parsed.DialString == to.parsed.DialString && x.heldLine == line {
			transferers = append(transferers, x)
		}
	}
	if len(transferers) == 0 {
		return false
	}
	c := g.Calls[g.sortedByAge(transferers)[0].recalls]
	if c == to.Call {
		return false
	}
	g.absorb(c, to.Call)
	g.forgetFailed(c, detail{cause: "recall", to: partyOr(to.Device)})
	to.purpose, to.Dialler, c.ending = recallDial, c.Find((*Channel).Talks), false
	g.refresh(c, c.delivered())
	return true
}
