package failover

import (
	"slices"
	"time"
)

// ContactInterval is how often a node reports its contact with the leader to Recorder.Contact.
const ContactInterval = 250 * time.Millisecond

// contactLimit is both the shortest silence that interrupts the contact with a leader, and the shortest
// contact that ends the interruption. A leader that resumes after a freeze sends a few heartbeats before it
// notices that it has lost its quorum, and those end no outage.
const contactLimit = time.Second

// contact is a node's contact with the leader of one term.
type contact struct {
	term    uint64
	last    time.Time // the latest contact
	resumed time.Time // the first contact after the latest interruption
	steady  time.Time // the latest contact that was not part of a brief return
}

func (c *contact) add(term uint64, at time.Time) {
	switch {
	case term != c.term: // an earlier outage belongs to this leader's own failover
		*c = contact{term: term}
	case !at.After(c.last):
		return
	case at.Sub(c.last) > contactLimit:
		c.resumed = at
	}
	c.last = at
	if at.Sub(c.resumed) >= contactLimit {
		c.steady = at
	}
}

// backdate begins the marks of an election with the last steady contact, if the leader had been lost before
// the first of them. That is so after a quorum loss, whose signs have expired or were missed by a frozen node.
func (c *contact) backdate(marks []Mark, elected time.Time) []Mark {
	began := elected
	if len(marks) > 0 {
		began = marks[0].At
	}
	if c.steady.IsZero() || began.Sub(c.steady) <= contactLimit {
		return marks
	}
	later := slices.DeleteFunc(marks, func(m Mark) bool { return m.Step == LastHeard })
	return append([]Mark{{Step: LastHeard, At: c.steady}}, later...)
}

// Contact notes when this node last received a message from the leader of a term, or was that leader itself.
func (r *Recorder) Contact(term uint64, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.contact.add(term, at)
}
