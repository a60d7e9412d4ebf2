package callgraph

import (
	"maps"
	"slices"
	"time"
)

// Some PBXs can bring answered channels back after a crash, under their old IDs. Until then those are
// dormant: their calls go on, although no list has them.

// AwaitRecovery prepares a restored graph for a PBX that has restarted since. listed is loaded from its
// new lists. Answered parties stay for wait, unless the state has cleared their call. It does nothing
// if wait is 0.
func (g *Graph) AwaitRecovery(listed *Graph, wait time.Duration, known Known) {
	if wait == 0 {
		return
	}
	g.Now = listed.Now
	cleared := make(map[*Call]bool)
	state := known.indexed()
	for _, c := range g.Calls {
		cleared[c] = g.watched(c, "") != "" && c.partIn(state, func(*Channel) []string { return []string{c.Name} }) == nil
	}
	for _, c := range g.sortedByAge(slices.Collect(maps.Values(g.Channels))) {
		c.HoldEvent, c.MoveEvent = 0, 0 // the numbers start again
		g.wake(c)
		switch {
		case listed.Channels[c.ID] != nil:
		case g.isRecoverable(c) && !cleared[c.Call]:
			c.presence = dormant
			g.later(wait, timer{kind: recoveryTimer, subject: c.ID})
		default:
			g.Hangup(c, 0)
		}
	}
	g.stale = nil // the PBX may bring back a channel that was cleared here
	clear(g.over)
}

// isRecoverable reports whether a channel is an answered party. A caller's own answer follows the called
// party's and causes no fact, so the last checkpoint can lack it.
func (g *Graph) isRecoverable(c *Channel) bool {
	if !c.Talks() || c.Call == nil {
		return false
	}
	isAnswered := func(x *Channel) bool { return x.Phase == PhaseUp && x.Talks() }
	if c.Phase == PhaseCalling {
		return c.Call.Find(isAnswered) != nil
	}
	return isAnswered(c)
}

// Recover takes the return of a channel after a restart. The PBX has forgotten its hold.
func (g *Graph) Recover(c *Channel) {
	if c.presence == dormant {
		g.wake(c)
		g.Hold(c, false, "")
	}
}

func (g *Graph) wake(c *Channel) {
	c.presence = onPBX
	g.cancel(recoveryTimer, "", c.ID)
}

// fate is the way in which a call ends. Checkpoints contain these values.
type fate int32

const (
	endsByEvents  fate = iota
	lostInRestart      // the PBX has brought none of its channels back
)

// giveUpRecovery ends a dormant channel.
func (g *Graph) giveUpRecovery(c *Channel) {
	isBack := func(x *Channel) bool { return x.presence == onPBX }
	for _, call := range []*Call{c.Call, g.HeldCall(c)} {
		if call != nil && call.Find(isBack) == nil {
			call.fate = lostInRestart
		}
	}
	g.RequestHangup(c, 0, true)
	g.Hangup(c, 0)
}
