package callgraph

import (
	"slices"
	"strings"
	"time"
)

// timers run on the timestamps of the PBX's events, so they fire at the same place in the stream
// on every connection. They are ordered by time.
type timers []timer

// timer is data rather than a function, so that it can be replicated.
type timer struct {
	at      time.Time
	kind    string
	subject string // the ID of a channel or a bridge
	device  string
}

// The kinds of timer.
const (
	answerTimer = "answer" // the application device has answered the channel
	exitTimer   = "exit"   // no event has said why the channel left its queue
	freeTimer   = "free"   // the agent at device is no longer busy with the channel
	wrapUpTimer = "wrapUp" // a wrap-up time of the agent at device is over
	overTimer   = "over"   // no event names the ended channel any more

	allOverTimer   = "allOver"   // overTimer for several channels
	restTimer      = "rest"      // the delay of the member with the interface in subject is over
	callLimitTimer = "callLimit" // the members at device have followed their phone below its call limit

	retrieveTimer   = "retrieve"   // no hang-up has followed the end of the channel's hold
	mailboxTimer    = "mailbox"    // the channel's mailbox script has not ended
	recoveryTimer   = "recovery"   // the PBX has not brought the channel back after its restart
	registerTimer   = "register"   // the endpoint in device has stayed registered
	unregisterTimer = "unregister" // it has stayed unregistered

	// meetTimer occurs only in stored checkpoints of old releases. The channel meets the others in its bridge.
	meetTimer = "meet"
)

// meetingWait is the wait for an event of the same moment that may never come. The design of links gives
// the reason for each timer.
const meetingWait = 250 * time.Millisecond

// queueOf returns the queue of a timer. Housekeeping can wait for the next event. The other timers
// may produce facts, so on a quiet PBX the leader sets a barrier for them.
func (g *Graph) queueOf(t timer) *timers {
	if t.kind == overTimer || t.kind == allOverTimer {
		return &g.stale
	}
	return &g.due
}

// later starts a timer.
func (g *Graph) later(d time.Duration, t timer) {
	t.at = g.Now.Add(d)
	g.schedule(t)
}

// schedule queues a timer, and begins the condition that the timer ends.
func (g *Graph) schedule(t timer) {
	q := g.queueOf(t)
	i := len(*q)
	for i > 0 && (*q)[i-1].at.After(t.at) {
		i--
	}
	*q = slices.Insert(*q, i, t)
	g.changed.timer(t, true)
	switch a := g.Agents[t.device]; {
	case t.kind == overTimer, t.kind == allOverTimer:
		for id := range strings.SplitSeq(t.subject, idSeparator) {
			g.over[id] = true
		}
	case t.kind == wrapUpTimer && a != nil:
		a.wrapsUp++
	case t.kind == freeTimer && a != nil:
		a.busy[t.subject] = true
	}
}

// runs reports whether a timer of t's kind runs for its subject and device.
func (g *Graph) runs(t timer) bool {
	return slices.ContainsFunc(g.due, func(x timer) bool { return x.kind == t.kind && x.subject == t.subject && x.device == t.device })
}

// cancel stops the timers of a kind for a device and a subject.
func (g *Graph) cancel(kind, device, subject string) {
	g.due = slices.DeleteFunc(g.due, func(t timer) bool {
		stops := t.kind == kind && t.device == device && t.subject == subject
		if stops {
			g.changed.timer(t, false)
		}
		return stops
	})
}

func (g *Graph) runTimers(q *timers) {
	for len(*q) > 0 && !g.Now.Before((*q)[0].at) {
		t := (*q)[0]
		*q = (*q)[1:]
		g.changed.timer(t, false)
		g.fire(t)
	}
}

func (g *Graph) fire(t timer) {
	c := g.Channels[t.subject]
	g.changed.channel(c)
	switch a := g.Agents[t.device]; {
	case t.kind == meetTimer && c != nil:
		g.meet(c)
	case t.kind == answerTimer && c != nil:
		g.answeredByDialplan(c, t.device)
	case t.kind == exitTimer && c != nil:
		g.settleExit(c)
	case t.kind == retrieveTimer && c != nil:
		g.Hold(c, false, "")
	case t.kind == mailboxTimer && c.InCall():
		g.Voicemail(c)
	case t.kind == recoveryTimer && c != nil:
		g.giveUpRecovery(c)
	case t.kind == registerTimer || t.kind == unregisterTimer:
		g.SetEndpoint(t.device, t.device, t.kind == registerTimer)
	case t.kind == restTimer || t.kind == callLimitTimer:
		g.reviewAgent(t.device)
	case t.kind == freeTimer:
		g.agentFree(t.device, t.subject)
	case t.kind == wrapUpTimer && a != nil:
		a.wrapsUp--
		g.agentChanged(t.device)
	case t.kind == overTimer, t.kind == allOverTimer:
		for id := range strings.SplitSeq(t.subject, idSeparator) {
			delete(g.over, id)
		}
	}
}

// disorder bounds how far an event's timestamp is behind its predecessors': 4 ms was recorded.
const disorder = time.Second

// goTo advances to the time of an event. If the PBX's clock was set back, timers move with it.
func (g *Graph) goTo(t time.Time) {
	if step := t.Sub(g.Now); step < -disorder {
		for _, q := range []timers{g.due, g.stale} {
			for i := range q {
				q[i].at = q[i].at.Add(step)
			}
		}
		g.changed = nil
	}
	g.Now = t
}

// NextDue returns when the next timer that can produce facts is due, and how long after the last event
// that is. The time is zero if there is none.
func (g *Graph) NextDue() (at time.Time, after time.Duration) {
	if len(g.due) == 0 {
		return time.Time{}, 0
	}
	return g.due[0].at, g.due[0].at.Sub(g.Now)
}
