package amilink

import (
	"slices"
	"time"
)

// timers run on the timestamps of Asterisk's events, so they fire at the same place in the stream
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
	meetTimer   = "meet"   // no transfer has explained why the channel entered its bridge
	answerTimer = "answer" // the application device has answered the channel
	freeTimer   = "free"   // the agent at device is no longer busy with the channel
	wrapUpTimer = "wrapUp" // a wrap-up time of the agent at device is over
	overTimer   = "over"   // no event names the ended channel any more
	mergeTimer  = "merge"  // all channels of a merge have entered the bridge
)

// queueOf returns the queue of a timer. Housekeeping can wait for the next event. The other timers
// may produce facts, so on a quiet PBX the leader sets a fence for them.
func (p *picture) queueOf(t timer) *timers {
	if t.kind == overTimer || t.kind == mergeTimer {
		return &p.stale
	}
	return &p.due
}

// later starts a timer.
func (p *picture) later(d time.Duration, t timer) {
	t.at = p.now.Add(d)
	p.schedule(t)
}

// schedule queues a timer, and begins the condition that the timer ends.
func (p *picture) schedule(t timer) {
	q := p.queueOf(t)
	i := len(*q)
	for i > 0 && (*q)[i-1].at.After(t.at) {
		i--
	}
	*q = slices.Insert(*q, i, t)
	p.changed.timer(t, true)
	switch a := p.agents[t.device]; {
	case t.kind == overTimer:
		p.over[t.subject] = true
	case t.kind == mergeTimer:
		p.merging[t.subject]++
	case t.kind == wrapUpTimer && a != nil:
		a.wrapsUp++
	case t.kind == freeTimer && a != nil:
		a.busy[t.subject] = true
	}
}

// cancel stops the timers of a kind for a device and a subject.
func (p *picture) cancel(kind, device, subject string) {
	p.due = slices.DeleteFunc(p.due, func(t timer) bool {
		stops := t.kind == kind && t.device == device && t.subject == subject
		if stops {
			p.changed.timer(t, false)
		}
		return stops
	})
}

func (p *picture) runTimers(q *timers) {
	for len(*q) > 0 && !p.now.Before((*q)[0].at) {
		t := (*q)[0]
		*q = (*q)[1:]
		p.changed.timer(t, false)
		p.fire(t)
	}
}

func (p *picture) fire(t timer) {
	c := p.channels[t.subject]
	p.changed.channel(c)
	switch a := p.agents[t.device]; {
	case t.kind == meetTimer && c != nil:
		p.meet(c)
	case t.kind == answerTimer && c != nil:
		p.answeredByDialplan(c, t.device)
	case t.kind == freeTimer:
		p.agentFree(t.device, t.subject)
	case t.kind == wrapUpTimer && a != nil:
		a.wrapsUp--
		p.agentChanged(t.device)
	case t.kind == overTimer:
		delete(p.over, t.subject)
	case t.kind == mergeTimer:
		if p.merging[t.subject]--; p.merging[t.subject] == 0 {
			delete(p.merging, t.subject)
		}
	}
}

// disorder bounds how far an event's timestamp is behind its predecessors': 4 ms was recorded.
const disorder = time.Second

// goTo advances to the time of an event. If the PBX's clock was set back, timers move with it.
func (p *picture) goTo(t time.Time) {
	if step := t.Sub(p.now); step < -disorder {
		for _, q := range []timers{p.due, p.stale} {
			for i := range q {
				q[i].at = q[i].at.Add(step)
			}
		}
		p.changed = nil
	}
	p.now = t
}
