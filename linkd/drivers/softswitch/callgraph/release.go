package callgraph

import (
	"slices"
	"time"
)

// An agent's channel can leave a call before the queue reports the start of the wrap-up time. The agent stays
// busy in between, or it would be ready for a moment.

// Release is the occasion on which a queue reports that a member's call is over.
type Release int

// The occasions.
const (
	ByActivity Release = iota // the member is Engaged until then, so no timer has to wait
	AtClearing                // the call is cleared; a transfer may go unreported
	AtIdle                    // as AtClearing, and when the member's phone becomes idle
)

const (
	// completeWait is the wait for a queue's report that may never come.
	completeWait = 250 * time.Millisecond
	// completeLimit is the wait for a report that is due. Asterisk omits it for a channel that has the variables
	// of an earlier transfer.
	completeLimit = 10 * time.Second
)

// agentLeaves frees the agent whose channel leaves a queue's call, unless the queue's report does so first.
func (g *Graph) agentLeaves(c *Channel) {
	if c.agent == "" {
		return
	}
	wait := completeWait
	if g.expectsWrapUp(c) {
		wait = completeLimit
	}
	g.later(wait, timer{kind: freeTimer, subject: c.ID, device: c.agent})
}

// expectsWrapUp reports whether a wrap-up time is about to be reported for the agent of a leaving channel.
func (g *Graph) expectsWrapUp(c *Channel) bool {
	if g.InWrapUpTime(c.agent) {
		return false
	}
	members := g.MembersAt(c.agent)
	if len(members) == 0 {
		return false
	}
	mayHaveNone := func(x *Member) bool { return g.wrapUpOf(x) == 0 || !x.Release.follows(c) }
	return !slices.ContainsFunc(members, mayHaveNone)
}

// follows reports whether the departure of an agent's channel is such an occasion.
func (r Release) follows(c *Channel) bool {
	isCleared := c.InCall() && c.Call.ending
	switch r {
	case AtClearing:
		return isCleared
	case AtIdle:
		return isCleared || c.Device == c.agent
	}
	return false
}

// releaseToWrapUp ends the wait of agentLeaves if the agent's wrap-up time has started.
func (g *Graph) releaseToWrapUp(device string) {
	if g.InWrapUpTime(device) {
		g.ReleaseAgent(device, nil)
	}
}

// WasReleased reports whether a queue has started the wrap-up time of a member, which may be nil, during a
// call that has lasted until now.
func (g *Graph) WasReleased(x *Member, talkTime time.Duration) bool {
	connected := g.Now.Add(-talkTime)
	return x != nil && !x.LastCall.Before(connected.Truncate(time.Second))
}
