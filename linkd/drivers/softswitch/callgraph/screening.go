package callgraph

import "slices"

// Follow-me calls a phone through a local channel, and asks whoever picks up to confirm. The phone has
// answered only when that channel joins the caller; until then it is reported as alerting.

// screener returns the local channel through which c was called, if that has not joined its caller yet.
func (c *Channel) screener() *Channel {
	x := c
	for range c.Call.Members() { // bounds the walk
		if x.Dialler == nil || !x.Dialler.IsSecondHalf() {
			break
		}
		if x = x.Dialler.Pair; x.Dialler != nil && !x.HasAnswered() {
			return x
		}
	}
	return nil
}

// confirm connects the parties that have picked up behind a local channel.
func (g *Graph) confirm(local *Channel) {
	for _, x := range slices.Clone(local.Call.Members()) {
		if x.awaits == local {
			x.awaits = nil
			g.answers(x)
		}
	}
}
