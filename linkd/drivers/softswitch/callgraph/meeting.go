package callgraph

import "slices"

// Asterisk moves a transferred channel into its new bridge first, and reports the transfer afterwards. No
// time limit holds for that event, but it precedes the transferer's hang-up. So the two calls stay apart
// until a transfer or a hang-up in one of them.

// SwapIntoBridge is EnterBridge for a channel that takes the place of another. Either may be nil.
func (g *Graph) SwapIntoBridge(c *Channel, b Bridge, replaced *Channel) {
	switch {
	case !c.InCall(), !replaced.InCall(), b.holds():
	case replaced.IsWire(): // a local pair leaves the call, and no event follows
		if len(g.arrivalsIn(c.Call)) > 0 {
			g.postponeMeeting(c, b.ID, nil)
		}
	case c.Call == replaced.Call:
	case !c.IsWire() && len(c.Call.Channels) == 1: // an INVITE with Replaces, and no event follows
		g.leaveCall(replaced, detail{to: g.goesTo(replaced)})
	default:
		g.postponeMeeting(c, b.ID, replaced)
	}
	g.EnterBridge(c, b)
}

// MergeBridges announces that the channels of one bridge are about to enter another.
func (g *Graph) MergeBridges(from, into string) {
	for _, c := range g.Bridges[from] {
		g.postponeMeeting(c, into, nil)
	}
}

// postponeMeeting makes a channel an arrival if a bridge has another call. replaced may be nil.
func (g *Graph) postponeMeeting(c *Channel, bridge string, replaced *Channel) {
	for _, x := range append([]*Channel{replaced}, g.Bridges[bridge]...) {
		if x.InCall() && c.InCall() && x.Call != c.Call {
			g.setCounterpart(c, x)
			return
		}
	}
}

// arrivalsIn returns the channels whose postponed meetings involve a call, the oldest first.
func (g *Graph) arrivalsIn(call *Call) (list []*Channel) {
	for c := range g.arrivals {
		if call != nil && (c.Call == call || c.counterpart.Call == call) {
			list = append(list, c)
		}
	}
	return g.sortedByAge(list)
}

// arrivalsWith is arrivalsIn for the calls of some channels, which may be nil.
func (g *Graph) arrivalsWith(channels ...*Channel) (list []*Channel) {
	for _, c := range channels {
		if c != nil {
			list = append(list, g.arrivalsIn(c.Call)...)
		}
	}
	return list
}

// meetArrivals ends the wait of those channels that still wait.
func (g *Graph) meetArrivals(arrivals []*Channel) {
	for _, c := range arrivals {
		if g.arrivals[c] {
			g.setCounterpart(c, nil)
			g.meet(c)
		}
	}
}

// presumeTransfer precedes a party's exit from a call with a postponed meeting. The exit has overtaken the
// transfer's event, which then changes nothing.
func (g *Graph) presumeTransfer(leaves *Channel) {
	switch one, two := g.pendingTransferer(leaves.Call); {
	case one == nil:
	case one == two && one.Bridge != "":
		g.Conference(one, two)
	default:
		g.AttendedTransfer(one, two, nil)
	}
}

// isTransferring reports whether a channel is one of the two lines of a transfer whose event is still to come.
func (g *Graph) isTransferring(c *Channel) bool {
	one, two := g.pendingTransferer(c.Call)
	return one != two && (c == one || c == two)
}

// pendingTransferer returns the channels of the party that is in both calls of a postponed meeting, the
// older one first; nil if there is none.
func (g *Graph) pendingTransferer(in *Call) (one, two *Channel) {
	for _, c := range g.arrivalsIn(in) {
		own, other := c.Call, c.counterpart.Call
		if own == nil || other == nil || own == other {
			continue
		}
		for _, x := range g.Consulters(own) {
			if x.Call == other || g.HeldCall(x) == other {
				return x, x
			}
		}
		for _, x := range own.Channels {
			twin := other.Find(func(y *Channel) bool { return y.Device == x.Device && y.Talks() })
			if twin != nil && x.IsPhone() && x.Talks() {
				lines := g.sortedByAge([]*Channel{x, twin})
				return lines[0], lines[1]
			}
		}
	}
	return nil, nil
}

// ContinueDial precedes the end of a dial, of which either channel may be nil. If another line began it, a
// transfer has given that line's application to from.
func (g *Graph) ContinueDial(from, to *Channel) {
	if to != nil && to.Dialler != from {
		g.presumeSuccession(from, func(line *Channel) bool { return line == to.Dialler })
	}
}

// ContinueQueue is ContinueDial for an event of a queue that a channel has not joined itself.
func (g *Graph) ContinueQueue(c *Channel, queue string) {
	if c != nil && c.Queue == "" {
		g.presumeSuccession(c, func(line *Channel) bool { return line.isQueued() && line.Queue == g.QueueDevice(line, queue) })
	}
}

// presumeSuccession reports a transfer ahead of its event, if a phone in a transferee's call has another line
// that ran the application.
func (g *Graph) presumeSuccession(transferee *Channel, ran func(line *Channel) bool) {
	if !transferee.InCall() {
		return
	}
	for _, one := range transferee.Call.Channels {
		if one == transferee || !one.IsPhone() || !one.Talks() {
			continue
		}
		lines := g.ChannelsOf(one.Endpoint)
		if i := slices.IndexFunc(lines, ran); i >= 0 {
			g.AttendedTransfer(one, lines[i], transferee)
			return
		}
	}
}

// settleHangUps follows a transfer, which hang-ups can overtake. The transferer's own does not end the call.
func (g *Graph) settleHangUps(c, absorbed *Call) {
	c.ending = c.Find(func(x *Channel) bool { return x.Talks() && x.request != 0 }) != nil
	for _, device := range absorbed.hangUps {
		if c.Part(device) != nil {
			c.noteHangUp(device)
		}
	}
	g.endIfEmpty(c)
}
