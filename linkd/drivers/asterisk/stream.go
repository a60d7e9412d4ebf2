package asterisk

import (
	"slices"

	"github.com/holdline/holdline/transport/ami"
)

// stream has a server's messages until they are delivered, in order. It belongs to the reading goroutine.
type stream struct {
	waiting []*arrival
	callers callers
}

// arrival is an event or a callback. It does not change once it is delivered.
type arrival struct {
	event        *ami.Message
	summary      *summary
	presentation *presentation // of the event's channel; nil if no link needs it
	steps        *steps        // that follow the event; nil if it is no dialplan step

	to  *Conn // nil: all links
	run func(*Conn)
}

func (a *arrival) isFor(c *Conn) bool { return a.to == nil || a.to == c }

// receive has one link, or with nil each link, run a callback after the messages before it.
func (s *server) receive(to *Conn, run func(*Conn)) {
	s.stream.waiting = append(s.stream.waiting, &arrival{to: to, run: run})
}

func (s *server) receiveEvent(m *ami.Message) {
	t, waiting := s.tenants.Load(), s.stream.waiting
	isStep := t.isStep(m)
	if isStep && len(waiting) > 0 {
		if last := waiting[len(waiting)-1].steps; last.continuesWith(m) {
			last.add(m)
			return
		}
	}
	a := &arrival{event: m, summary: summarise(m)}
	if isStep {
		a.steps = stepsAfter(m)
	} else {
		a.presentation = s.readPresentation(m, t.links)
	}
	s.stream.waiting = append(waiting, a)
}

// flush delivers the messages up to the first one that waits for a presentation.
func (s *server) flush() {
	batch := s.stream.waiting
	s.stream.waiting = nil
	if i := slices.IndexFunc(batch, func(a *arrival) bool { return a.presentation.isPending() }); i >= 0 {
		batch, s.stream.waiting = batch[:i], batch[i:]
	}
	t, size := s.tenants.Load(), len(batch)
	for _, a := range batch {
		if a.steps != nil {
			size += len(a.steps.events)
			a.steps.summarise()
		}
	}
	for _, c := range t.links {
		if slices.ContainsFunc(batch, func(a *arrival) bool { return a.isFor(c) }) {
			s.post(c, delivery{batch, size})
		}
	}
}

// takeAll handles the link's arrivals among some, until it ends. The caller must hold the event lock.
func (c *Conn) takeAll(arrivals []*arrival) {
	for _, a := range arrivals {
		if a.isFor(c) && c.Err() == nil {
			c.take(a)
		}
	}
}

// take handles an arrival. The caller must hold the event lock.
func (c *Conn) take(a *arrival) {
	c.Model.event = a.summary
	switch {
	case a.run != nil:
		a.run(c)
	case a.presentation != nil && slices.Contains(a.presentation.links, c):
		c.presentedEvent(a.event, a.presentation)
	case a.steps != nil:
		c.event(a.event)
		c.takeSteps(a.steps)
	default:
		c.event(a.event)
	}
}
