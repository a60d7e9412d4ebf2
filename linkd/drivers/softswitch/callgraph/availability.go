package callgraph

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An agent is ready if one of its queues would offer it a call now. All inputs of that decision are in
// the PBX's lists, and its delays end at times of the PBX's clock. So a connection derives the same
// state with or without a checkpoint.

// Availability is a queue's own state of a member, apart from its pause.
type Availability struct {
	Reach     fsmpb.Membership_Reach
	Activity  Activity
	Release   Release
	LastCall  time.Time // the end of its last call, from which its wrap-up time runs
	RestUntil time.Time // the end of the delay after a missed or rejected call
}

// Activity is a queue's view of a member's line.
type Activity int

// The activities.
const (
	Free     Activity = iota
	Engaged           // the queue has not released the member from its last call
	InUse             // it is in a call, which need not be a queue's
	Declines          // by do not disturb, or because its phone has reached its call limit
)

// The reasons for which a queue skips a member that is not paused.
const (
	doNotDisturbReason = "do-not-disturb"
	missedCallReason   = "missed-call"
)

// condition is the part of a member's Availability that applies now.
type condition struct {
	reach    fsmpb.Membership_Reach
	activity Activity
	obstacle string // one of the reasons above; empty: none
}

func (x *Member) isEngaged() bool { return x.condition.activity == Engaged }
func (x *Member) isSkipped() bool { return x.Paused || x.condition.obstacle != "" }

// IsBlocked reports whether a request for ready would leave a member without calls: it has do not disturb,
// or it is unreachable and has no pause to end.
func (x *Member) IsBlocked() bool {
	return x.condition.obstacle == doNotDisturbReason || x.condition.reach == fsmpb.Membership_UNREACHABLE && !x.Paused
}

// obstacle returns the reason for which all queues skip an agent; empty if one does not.
func (a *Agent) obstacle() (reason string) {
	for _, x := range a.Members {
		if !x.isSkipped() {
			return ""
		}
		reason = cmp.Or(reason, x.condition.obstacle)
	}
	return reason
}

// InWrapUpTime reports whether a queue's wrap-up time runs for the agent at a device. No request ends it.
func (g *Graph) InWrapUpTime(device string) bool {
	a := g.Agents[device]
	return a != nil && a.wrapsUp > 0
}

// ReviewAgents applies the delays of a graph from lists, once its events have shown the time.
func (g *Graph) ReviewAgents() {
	for _, device := range slices.Sorted(maps.Keys(g.Agents)) {
		g.review(device)
		g.agentChanged(device)
	}
}

// reviewAgent reports the changes of the agent at a device that time or its phone has caused.
func (g *Graph) reviewAgent(device string) { g.membersChanged(device, g.memberships(device)) }

// review derives the condition of a device's members, and starts the timers for their delays.
func (g *Graph) review(device string) {
	a := g.Agents[device]
	if a == nil {
		return
	}
	for _, x := range a.Members {
		x.condition = condition{reach: x.Reach, activity: x.Activity}
		switch {
		case x.Activity == Declines && !g.atCallLimit(device):
			x.condition.obstacle = doNotDisturbReason
		case g.rests(device, x):
			x.condition.obstacle = missedCallReason
			g.cancel(restTimer, device, x.Interface)
			g.schedule(timer{at: x.RestUntil, kind: restTimer, device: device, subject: x.Interface})
		}
		g.resumeWrapUp(device, x)
	}
}

// isAhead reports whether the PBX's clock is known to be before a time.
func (g *Graph) isAhead(t time.Time) bool { return !g.Now.IsZero() && g.Now.Before(t) }

// rests reports whether a member's delay runs. A queue retries an unregistered phone every few seconds,
// and that agent is unavailable throughout.
func (g *Graph) rests(device string, x *Member) bool {
	return g.isAhead(x.RestUntil) && (x.Reach != fsmpb.Membership_BY_PHONE || !g.outOfService(device))
}

// resumeWrapUp starts the remainder of a member's wrap-up time, unless a timer covers it.
func (g *Graph) resumeWrapUp(device string, x *Member) {
	if g.isAhead(x.LastCall) {
		return // it has not begun, or the clock was set back
	}
	end := x.LastCall.Add(g.wrapUpOf(x))
	covers := func(t timer) bool { return t.kind == wrapUpTimer && t.device == device && !t.at.Before(end) }
	if g.wrapUpOf(x) > 0 && g.isAhead(end) && !slices.ContainsFunc(g.due, covers) {
		g.schedule(timer{at: end, kind: wrapUpTimer, device: device})
	}
}

// SetCallLimit takes whether an endpoint has as many calls as it accepts. Its members follow in events of
// their own, so one that still declines after completeWait has do not disturb.
func (g *Graph) SetCallLimit(endpoint string, reached bool) {
	switch {
	case reached:
		g.fullEndpoints[strings.Clone(endpoint)] = true
		g.reviewAgent(strings.Clone(g.Resolve(endpoint)))
	case g.fullEndpoints[endpoint]:
		delete(g.fullEndpoints, endpoint)
		device := strings.Clone(g.Resolve(endpoint))
		if g.Agents[device] != nil {
			g.later(completeWait, timer{kind: callLimitTimer, device: device})
		}
	}
}

func (g *Graph) atCallLimit(device string) bool {
	isFull := func(endpoint string) bool { return g.fullEndpoints[endpoint] }
	return slices.ContainsFunc(g.Names(device), isFull) || g.runs(timer{kind: callLimitTimer, device: device})
}
