package callgraph

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// The PBX's lists hold less than its events did: no dial strings of finished dials, no early media,
// no transfer under way. A resync therefore replaces only the calls that the lists contradict. Where
// a call has no valid checkpoint, it takes what the lists lack from the state's calls.

// AgreesWith reports whether the graph that was loaded from lists, o, confirms g. A loaded PBX sends
// Hangup well after the channel has left its lists, so a channel that is ending may be absent once.
func (g *Graph) AgreesWith(o *Graph) bool {
	for id, c := range g.Channels {
		switch d := o.Channels[id]; {
		case g.mayBeUnlisted(c), d == nil && c.presence == dormant:
		case d == nil && c.absence == neverMissed && (c.IsHangingUp() || c.IsAbandoned() || c.Call == nil || c.Call.ending):
			c.absence = overdue
		case d == nil || !c.confirmedBy(d):
			return false
		}
	}
	for id, d := range o.Channels {
		if !d.parsed.Helper && !d.isBeyond() && g.Channels[id] == nil {
			return false
		}
	}
	return true
}

// confirmedBy accepts a connection state that the lists derive differently from the same raw state.
func (c *Channel) confirmedBy(d *Channel) bool {
	return c.Bridge == d.Bridge && c.Queue == d.Queue && (c.shown() == d.shown() || c.Phase == d.Phase && (c.IsHeld() == d.IsHeld() || c.IsConsulting() || c.hold == resuming))
}

// mayBeUnlisted also covers a transferer that may be recalled: it has left the lists, and its Hangup
// comes only when the transfer is settled.
func (g *Graph) mayBeUnlisted(c *Channel) bool {
	return c.parsed.Helper || g.Calls[c.recalls] != nil
}

// shown is state, also of a channel that has left its call.
func (c *Channel) shown() fsmpb.ConnectionState {
	if c.Call == nil {
		return fsmpb.ConnectionState_NULL
	}
	return c.state()
}

// HoldsAs takes the state's holds for the channels that only lists have shown.
func (g *Graph) HoldsAs(known Known) {
	state := known.indexed()
	for _, c := range g.Channels {
		if c.ownHold == holdKnown || c.Call == nil || c.IsConsulting() {
			continue
		}
		for _, part := range state.at(c.Device).parts {
			if part.Holds && slices.Contains(part.Tracking, c.Call.Name) {
				c.hold = holdsCall // the state has the hold, so no client needs an event
				g.update(c.Call, c.Device, detail{})
			}
		}
	}
}

// KeepHolds takes the holds of an earlier graph. Lists lack those of a channel in a room or alone.
func (g *Graph) KeepHolds(old *Graph) {
	for id, c := range g.Channels {
		if o := old.Channels[id]; o != nil && c.Call != nil && !c.IsConsulting() && !g.Dialect.ListsHolds {
			if o.IsHeld() {
				c.hold = holdsCall
			}
			if o.ownHold == holdKnown {
				c.ownHold = holdKnown
			}
			g.update(c.Call, c.Device, detail{})
		}
	}
}

// Adopt completes the calls that came from lists with the parties that the state has for them. It
// produces no facts, because the state has these parties already.
func (g *Graph) Adopt(known Known) {
	state := known.indexed()
	for _, c := range g.Calls {
		if !slices.ContainsFunc(c.Channels, func(x *Channel) bool { return x.IsListed() }) {
			continue
		}
		if part := c.partIn(state, func(*Channel) []string { return []string{c.Name} }); part != nil {
			g.Silently(func() { g.adoptParties(c, part.Connections) })
			c.Calling, c.Called = cmp.Or(c.Calling, part.Calling), cmp.Or(c.Called, part.Called)
		}
	}
}

// adoptOuter gives the outer party the name that it has in the state.
func (g *Graph) adoptOuter(c *Call, parties []driver.Connection) {
	others := slices.DeleteFunc(slices.Clone(parties), func(x driver.Connection) bool { return c.Part(x.Device) != nil || g.DN(x.Device) != "" })
	if len(others) == 1 {
		c.outer.Device = others[0].Device
	}
}

func (g *Graph) adoptParties(c *Call, parties []driver.Connection) {
	if c.HasOuterParty() {
		g.adoptOuter(c, parties)
		return
	}
	stateOf := make(map[string]fsmpb.ConnectionState)
	for _, x := range parties {
		stateOf[x.Device] = x.State
	}
	var strays []*Channel // external parties under a number that the state does not have
	for _, x := range c.Channels {
		if !x.IsListed() || x.IsWire() || g.DN(x.Endpoint) != "" {
			continue
		}
		if _, ok := stateOf[x.distinct()]; ok {
			g.setDevice(x, x.distinct())
		} else if _, ok := stateOf[x.Device]; !ok && (x.Talks() || x.isRinging()) {
			strays = append(strays, x)
		}
	}
	var missing []driver.Connection // parties of the state without a channel
	for _, x := range parties {
		switch {
		case c.Part(x.Device) != nil || c.Find(func(y *Channel) bool { return y.Device == x.Device }) != nil:
		case x.State == fsmpb.ConnectionState_FAIL:
			if !slices.Contains(c.left, x.Device) && len(c.Talking("")) == 1 {
				g.addPart(c, &Part{Device: x.Device, State: x.State, kept: true})
			}
		case !slices.Contains(c.left, x.Device) && x.State != fsmpb.ConnectionState_QUEUED_STATE:
			missing = append(missing, x)
		}
	}
	switch {
	case len(missing) != 1:
	case len(strays) == 1 && g.DN(missing[0].Device) == "":
		g.setDevice(strays[0], missing[0].Device)
	case len(strays) == 0 && missing[0].State == fsmpb.ConnectionState_CONNECTED && g.DialStrings[g.Endpoint(missing[0].Device)] == "":
		for _, x := range c.Channels {
			if x.source == listedInApplication && x.Phase == PhaseUp && g.inDialplan(x) {
				x.App = missing[0].Device
				g.update(c, x.App, detail{})
			}
		}
	}
	for _, x := range c.Channels {
		if x.IsListed() && x.WasDialled() && x.Phase != PhaseUp && stateOf[x.Device] == fsmpb.ConnectionState_ALERTING {
			x.alerting = ringing // early media
			g.update(c, x.Device, detail{})
		}
	}
}
