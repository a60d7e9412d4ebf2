package callgraph

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A visit's result is final, so applications receive a caller's exit from a queue only with its reason.
//
//	The caller                  Asterisk shows
//	has pressed a key           no report that the queue gives it up
//	was redirected              another step of the dialplan than at its entry
//	was dismissed by the queue  a later event with the reason
//	was hung up by a command    the end of its dialplan
//	has hung up                 a hangup request, and the end of its dialplan without any reason above

// maxExitWait bounds the wait for the reason. None comes for a redirected caller whose entry only a list has shown.
const maxExitWait = 30 * time.Second

// QueuedByStep notes the step of the dialplan that has put a channel, which may be nil, into its queue.
func (g *Graph) QueuedByStep(c *Channel, step string) {
	if c.InCall() {
		c.queueStep = step
	}
}

// LeftQueueForStep follows LeaveQueue with the step that the channel, which may be nil, is at.
func (g *Graph) LeftQueueForStep(c *Channel, step string) {
	if c == nil || c.queueStep == "" {
		return
	}
	if c.queueStep != step {
		g.settleExit(c)
	}
	c.queueStep = ""
}

// mayOvertakeExit reports whether a caller that has hung up may still leave its queue for another reason.
func (g *Graph) mayOvertakeExit(c *Channel) bool {
	return g.Dialect.HangupOvertakesExit && c.isReleasedCaller() && !c.isTaken()
}

// isReleasedCaller reports whether a queue's caller was cleared before the reason for its exit is known.
func (c *Channel) isReleasedCaller() bool { return c.connection == released }

// owesExit reports whether applications still lack the result of a call's visit to one of the switch's own queues.
func (g *Graph) owesExit(c *Call) bool {
	return slices.ContainsFunc(c.Channels, func(x *Channel) bool {
		return x.isReleasedCaller() && x.exited != "" && !isForeign(x.exited)
	})
}

// awaitExit waits for the reason for which a channel has left its queue, if an event can still give one.
func (g *Graph) awaitExit(c *Channel) {
	if c.isGivenUp() {
		g.later(maxExitWait, timer{kind: exitTimer, subject: c.ID})
	} else {
		g.settleExit(c)
	}
}

func withExit(exit fsmpb.QueueExit) func(*fsmpb.CallEvent) {
	return func(e *fsmpb.CallEvent) { e.QueueExit = exit }
}

// ExplainExit takes the reason for which a channel has just left a queue.
func (g *Graph) ExplainExit(c *Channel, exit fsmpb.QueueExit) {
	queue := c.exited
	if queue == "" || c.Call == nil {
		return
	}
	c.exited = ""
	g.cancel(exitTimer, "", c.ID)
	if c.isReleasedCaller() {
		g.supplement(c.Call, fsmpb.EventType_CONNECTION_CLEARED, queue, detail{more: withExit(exit)})
	} else {
		g.supplement(c.Call, fsmpb.EventType_DIVERTED, queue, detail{to: partyOr(""), more: withExit(exit)})
	}
}

// settleExit reports an exit from a queue that no event explains.
func (g *Graph) settleExit(c *Channel) {
	switch {
	case !c.isGivenUp():
		g.ExplainExit(c, fsmpb.QueueExit_EXIT_KEY)
	case c.isReleasedCaller():
		g.ExplainExit(c, fsmpb.QueueExit_EXIT_ABANDONED)
	default:
		g.ExplainExit(c, fsmpb.QueueExit_EXIT_DIVERTED) // another program has moved it
	}
}
