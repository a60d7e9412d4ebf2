package callgraph

import (
	"strings"
	"time"
)

// Every tenant of an Asterisk replicates the ended channels of all others. With a timer for each, those
// would be most of the notes, so the ones that end within the same second share a timer.

// idSeparator joins the IDs in the subject of an allOverTimer. No channel's ID contains it.
const idSeparator = "\n"

// maxEndedBytes is the length of such a subject from which it takes no more IDs.
const maxEndedBytes = 256

// rememberEnded ignores the events that name an ended channel, for at least overFor.
func (g *Graph) rememberEnded(c *Channel) {
	if !c.isBeyond() {
		g.later(overFor, timer{kind: overTimer, subject: c.ID})
		return
	}
	at := g.Now.Truncate(time.Second).Add(time.Second + overFor)
	shared := g.stale.last()
	if shared == nil || !shared.takesEnded(at) {
		g.schedule(timer{at: at, kind: allOverTimer, subject: c.ID})
		return
	}
	shared.subject += idSeparator + c.ID
	g.over[c.ID] = true
	g.changed.timer(*shared, true)
}

func (t timer) takesEnded(at time.Time) bool {
	return t.kind == allOverTimer && t.at.Equal(at) && len(t.subject) < maxEndedBytes
}

// firstSubject identifies a timer while its subject grows.
func (t timer) firstSubject() string {
	first, _, _ := strings.Cut(t.subject, idSeparator)
	return first
}

func (t timer) isEarlierFormOf(grown timer) bool {
	return t.kind == allOverTimer && grown.kind == allOverTimer && t.at.Equal(grown.at) && t.firstSubject() == grown.firstSubject()
}

// last returns the timer that is due last, or nil.
func (q timers) last() *timer {
	if len(q) == 0 {
		return nil
	}
	return &q[len(q)-1]
}
