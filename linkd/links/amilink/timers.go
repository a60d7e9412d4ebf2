package amilink

import (
	"slices"
	"time"
)

// timers run on the timestamps of Asterisk's events, so they fire at the same place in the stream
// on every connection. They are ordered by time.
type timers []timer

type timer struct {
	at time.Time
	do func()
}

func (t *timers) add(at time.Time, do func()) {
	i := len(*t)
	for i > 0 && (*t)[i-1].at.After(at) {
		i--
	}
	*t = slices.Insert(*t, i, timer{at, do})
}

func (t *timers) run(now time.Time) {
	for len(*t) > 0 && !now.Before((*t)[0].at) {
		x := (*t)[0]
		*t = (*t)[1:]
		x.do()
	}
}

func (t timers) shift(by time.Duration) {
	for i := range t {
		t[i].at = t[i].at.Add(by)
	}
}

// later schedules work that may produce facts. On a quiet PBX the leader sets a fence for it.
func (p *picture) later(d time.Duration, do func()) { p.due.add(p.now.Add(d), do) }

// forgetLater schedules housekeeping, which can wait for the next event.
func (p *picture) forgetLater(d time.Duration, do func()) { p.stale.add(p.now.Add(d), do) }

// disorder bounds how far an event's timestamp is behind its predecessors': 4 ms was recorded.
const disorder = time.Second

// goTo advances to the time of an event. If the PBX's clock was set back, timers move with it.
func (p *picture) goTo(t time.Time) {
	if step := t.Sub(p.now); step < -disorder {
		p.due.shift(step)
		p.stale.shift(step)
	}
	p.now = t
}
