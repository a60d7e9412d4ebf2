package callgraph

import (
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

// maxExitWait bounds the wait for the reason. None comes for a redirected caller whose entry only a list has shown.
const maxExitWait = 30 * time.Second

// QueuedByStep notes the step of the dialplan that has put a channel, which may be nil, into its queue.
func (g *Graph) QueuedByStep(c *Channel, step string) {
	if c.InCall() && g.at(levelDecidingEvents) {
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

// awaitExit waits for the reason for which a channel has left its queue, if an event can still give one.
func (g *Graph) awaitExit(c *Channel) {
	switch {
	case !g.at(levelDecidingEvents):
		g.legacyAwaitExit(c)
	case c.isGivenUp():
		g.later(maxExitWait, timer{kind: exitTimer, subject: c.ID})
	default:
		g.settleExit(c)
	}
}

func withExit(exit fsmpb.QueueExit) func(*fsmpb.CallEvent) {
	return func(e *fsmpb.CallEvent) { e.QueueExit = exit }
}

// ExplainExit takes the reason for which a channel has just left a queue.
func (g *Graph) ExplainExit(c *Channel, exit fsmpb.QueueExit) {
	if queue := c.exited; queue != "" && c.Call != nil {
		c.exited = ""
		g.cancel(exitTimer, "", c.ID)
		g.supplement(c.Call, fsmpb.EventType_DIVERTED, queue, detail{to: partyOr(""), more: withExit(exit)})
	}
}

// settleExit reports an exit from a queue that no event explains.
func (g *Graph) settleExit(c *Channel) {
	if c.isGivenUp() {
		g.ExplainExit(c, fsmpb.QueueExit_EXIT_DIVERTED) // another program has moved it
	} else {
		g.ExplainExit(c, fsmpb.QueueExit_EXIT_KEY)
	}
}
