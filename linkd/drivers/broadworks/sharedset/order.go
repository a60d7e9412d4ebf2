package sharedset

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// BroadWorks numbers the events of each subscription. After a channel's loss, it redelivers events on other
// channels, and newer ones can overtake them. Those wait here until the older ones have arrived or are given up.

// restartGap is the distance behind the last number from which a number begins a new count. So does 1.
const restartGap = 64

// sequencer passes each subscription's events to the Intake, once and in order. It needs the connection's event lock.
type sequencer struct {
	conn      *xsp.Conn
	users     *xsiusers.Directory
	state     driver.State
	subs      *xsisubs.Table
	intake    *xsiintake.Intake
	responses *responses
	extras    *extras

	counts map[xsiviews.Stream]*sequence
}

func newSequencer(o Options, r *responses, e *extras) *sequencer {
	return &sequencer{
		conn: o.Conn, users: o.Users, state: o.State, subs: o.Subs, intake: o.Intake, responses: r, extras: e,
		counts: make(map[xsiviews.Stream]*sequence),
	}
}

// restore takes the positions of the last leader.
func (s *sequencer) restore(positions map[xsiviews.Stream]xsiviews.Position) {
	for stream, p := range positions {
		s.counts[stream] = newCount(stream, p)
		s.counts[stream].inherited = true
	}
}

// enter takes an event while the connection has a sink.
func (s *sequencer) enter(a *arrival) {
	if s.responses.takeCopy(a) {
		return
	}
	stream, wanted := s.streamOf(a)
	if !wanted {
		s.responses.dismiss(a)
		return
	}
	a.Stream = stream
	c := s.countOf(a)
	switch {
	case a.Number == 0:
		s.intake.Force(s.release(c, a))
	case fsm.Ahead(c.last, a.Number) > 0:
		s.enterAhead(c, a)
	default:
		s.enterBehind(c, a)
	}
}

// enterAhead takes an event whose number has not had its turn.
func (s *sequencer) enterAhead(c *sequence, a *arrival) {
	isKnown, _ := s.state.Applied(a.ID)
	switch first := c.early[a.Number]; {
	case first != nil && first.ID == a.ID: // redelivered, and now to be answered on this channel
		first.channel = a.channel
	case a.IsSnapshot() && !isKnown && c.isProbing():
		s.closeGaps(c, a)
	case a.Number == xsiviews.NumberAfter(c.last):
		c.keepEarly(a)
		s.intake.Add(s.releaseNext(c)...)
	case len(c.early) < maxEarly:
		c.keepEarly(a)
		s.intake.Announce(&a.Event)
		s.limitWait(c)
	default:
		s.responses.finish(a, false)
	}
}

// enterBehind takes an event whose number has had its turn.
func (s *sequencer) enterBehind(c *sequence, a *arrival) {
	n := a.Number
	switch some, all := s.state.Applied(a.ID); {
	case c.skipped[n] && a.IsSnapshot() && !some: // it may refute the event that the count skipped to
		c.lower[n] = a
		s.limitWait(c)
	case c.skipped[n]: // a snapshot was requested in its place
		delete(c.skipped, n)
		s.responses.dismiss(a)
	case all:
		s.responses.dismiss(a)
	case some:
		s.responses.awaitCommit(a)
		s.intake.Repeat(&a.Event)
	case n != 1 && fsm.Ahead(n, c.last) < restartGap && len(c.lower) < maxEarly:
		c.lower[n] = a
		s.limitWait(c)
	default:
		s.restart(c, a)
	}
}

// release prepares the count's latest event for the Intake.
func (s *sequencer) release(c *sequence, a *arrival) *xsiintake.Event {
	a.Position = c.position()
	s.responses.awaitCommit(a)
	return &a.Event
}

// releaseNext releases the early events whose turn has come.
func (s *sequencer) releaseNext(c *sequence) (events []*xsiintake.Event) {
	for a := c.takeNext(); a != nil; a = c.takeNext() {
		events = append(events, s.release(c, a))
	}
	return events
}

// forceNext has those events mapped without a wait for their causes. They have already waited for a gap.
func (s *sequencer) forceNext(c *sequence) {
	for _, e := range s.releaseNext(c) {
		s.intake.Force(e)
	}
}
