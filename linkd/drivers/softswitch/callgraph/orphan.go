package callgraph

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A phone's answer can cross the cancellation of its dial. It then connects no party, so the phone alerts
// until its hang-up.

// isOrphan reports whether a party was dialled for a call that its caller and all other parties have left.
func (g *Graph) isOrphan(c *Channel) bool {
	if c.IsWire() || !c.WasDialled() || c.isConnected() || c.Device == c.Call.Calling {
		return false
	}
	deserted := slices.Contains(c.Call.left, c.Call.Calling) && len(c.Call.Talking("")) == 0
	return deserted && !slices.ContainsFunc(c.Call.Channels, (*Channel).seeksCaller)
}

// seeksCaller reports whether the PBX still tries phones through a channel, to make a call for one of them.
func (c *Channel) seeksCaller() bool { return c.isOriginatedWire() && !c.HasAnswered() }

// keepOrphansAlerting follows the end of a connection.
func (g *Graph) keepOrphansAlerting(c *Call) {
	for _, x := range c.Channels {
		if part := c.Part(x.Device); part != nil && part.State == fsmpb.ConnectionState_ALERTING && g.isOrphan(x) {
			x.MarkAlerted()
		}
	}
}
