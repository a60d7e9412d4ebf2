package sharedset

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// An early event may follow lost ones, or be from before an Application Server restarted its count. So a gap is
// first probed with a refresh: its snapshot has a higher number than every event of the present count that arrived
// before the request.

// gapWait is how long an event waits for older ones. It is longer than a follower usually holds an event.
const gapWait = 1500 * time.Millisecond

// limitWait has a count checked after each gapWait, for as long as events wait in it.
func (s *sequencer) limitWait(c *sequence) {
	if c.timed {
		return
	}
	c.timed = true
	s.conn.After(gapWait, func() { s.conn.WithEventLock(func() { s.checkWait(c) }) })
}

// checkWait decides the events that have waited for gapWait.
func (s *sequencer) checkWait(c *sequence) {
	c.timed = false
	if s.conn.Sink == nil || s.counts[c.stream] != c {
		return
	}
	if hasOverdue(c.early) {
		s.dropFormerCount(c)
	}
	switch {
	case !hasOverdue(c.early):
	case s.canProbe(c):
		s.probe(c)
	default:
		s.skip(c)
	}
	if hasOverdue(c.lower) {
		s.giveUpLower(c)
	}
	if len(c.early)+len(c.lower) > 0 {
		s.limitWait(c)
	}
}

func hasOverdue(events map[uint32]*arrival) bool {
	for _, a := range events {
		if time.Since(a.At) >= gapWait {
			return true
		}
	}
	return false
}

// canProbe reports whether a refresh can decide a gap. An extra subscription has no snapshot. One that is still
// awaited is behind the gap, and the server may hold it until the early event is answered.
func (s *sequencer) canProbe(c *sequence) bool {
	return !c.stream.IsExtra() && !c.isProbing() && !s.subs.AwaitsSnapshot(c.stream.Device)
}

// probe requests the snapshot for closeGaps.
func (s *sequencer) probe(c *sequence) {
	for _, a := range c.early {
		a.probed = true
	}
	s.subs.Refresh(c.stream.Device, func(bool) {})
}

// closeGaps advances the count to the snapshot of a probe. It drops the events that arrived before the probe and yet
// do not precede the snapshot.
func (s *sequencer) closeGaps(c *sequence, snapshot *arrival) {
	n := snapshot.Number
	dropped := s.dropEarly(c, func(a *arrival) bool { return a.Number == n || a.probed && fsm.Ahead(n, a.Number) > 0 })
	c.keepEarly(snapshot)
	s.forceNext(c)
	for fsm.Ahead(c.last, n) > 0 {
		s.skip(c)
	}
	if dropped {
		s.reportDropped(c)
	}
}

// skip gives up the events that are missing before the first early one.
func (s *sequencer) skip(c *sequence) {
	device := c.stream.Device
	first, missing := c.skipHole()
	s.conn.CountAnomaly("gap")
	s.conn.Log.Warn("events are missing: requesting a snapshot", "device", device, "missing", missing)
	s.intake.Gap(c.stream)
	first.Follows = xsiintake.Gap
	s.forceNext(c)
	s.conn.Emit(driver.ResyncFact(device, "events of device "+device+" are missing"))
}

// restart begins a new count with an event.
func (s *sequencer) restart(c *sequence, first *arrival) {
	s.intake.Flush(c.stream)
	s.dropFormerCount(c)
	for len(c.early) > 0 {
		s.skip(c)
	}
	c.restart(first.Number)
	first.Follows = xsiintake.FormerCount
	s.intake.Force(s.release(c, first))
	c.early, c.lower = c.lower, c.early // the lower events may follow it, and no early one is left
	s.forceNext(c)
	if len(c.early) > 0 {
		s.limitWait(c)
	}
}

// dropFormerCount drops the early events that were numbered before the count restarted. They only seem to be ahead:
// later events have taken effect.
func (s *sequencer) dropFormerCount(c *sequence) {
	if s.refutingSnapshot(c, c.early) != nil {
		c.former = 0
	}
	if c.stream.IsExtra() { // it has no snapshot that could correct a wrong guess
		return
	}
	if s.dropEarly(c, func(a *arrival) bool { return c.fitsFormer(a.Number) || isCommitted(s.state, a) }) {
		s.reportDropped(c)
	}
}

// giveUpLower answers the lower events, which have begun no new count: an earlier leader gave them up, and later
// ones have taken effect. If a snapshot refutes that, the new count begins with it.
func (s *sequencer) giveUpLower(c *sequence) {
	refuting := s.refutingSnapshot(c, c.lower)
	isNewLoss := false
	for n, a := range c.lower {
		if refuting == nil || n < refuting.Number {
			isNewLoss = isNewLoss || !c.skipped[n]
			delete(c.lower, n)
			s.dropOutsider(c, a)
		}
	}
	switch {
	case refuting != nil:
		delete(c.lower, refuting.Number)
		s.restart(c, refuting)
		c.former = 0 // if the refutation was wrong, the former count goes on
	case isNewLoss:
		s.reportDropped(c)
	default: // their gap has been reported, and the next snapshot shows whether the count is right
		s.requestSnapshot(driver.ResyncFact(c.stream.Device, "a snapshot arrived after its gap"))
	}
}

// refutingSnapshot returns the newest snapshot among events outside the count that shows the count to be wrong, or
// nil. It must be the second: dropping the first has requested another, which would have advanced a correct count.
func (s *sequencer) refutingSnapshot(c *sequence, events map[uint32]*arrival) (newest *arrival) {
	if c.droppedAfter != c.last {
		return nil
	}
	for _, a := range events {
		refutes := a.IsSnapshot() && !a.At.Before(c.droppedAt) && !isCommitted(s.state, a)
		if refutes && (newest == nil || a.Number > newest.Number) {
			newest = a
		}
	}
	return newest
}

// dropEarly drops the early events that are outside the count, and reports whether there were any.
func (s *sequencer) dropEarly(c *sequence, isOutside func(*arrival) bool) (dropped bool) {
	for n, a := range c.early {
		if isOutside(a) {
			delete(c.early, n)
			s.dropOutsider(c, a)
			dropped = true
		}
	}
	return dropped
}

// dropOutsider drops an event whose number is outside the count. The state remembers its ID, or the next leader
// could take it for the event of that number.
func (s *sequencer) dropOutsider(c *sequence, a *arrival) {
	s.conn.Emit(&fsmpb.Fact{Event: a.ID, Part: 1, Last: true})
	if a.IsSnapshot() {
		c.droppedAt, c.droppedAfter = time.Now(), c.last
	}
	s.responses.dismiss(a)
}

// reportDropped reports the loss of events outside the count.
func (s *sequencer) reportDropped(c *sequence) {
	s.requestSnapshot(driver.GapFact(c.stream.Device, "events arrived too late"))
	s.intake.NoteLoss(c.stream.Device)
}

// requestSnapshot proposes the fact of dropped events, which requests a snapshot. No request is sent while another
// is open, though, and the dropped events may include its snapshot.
func (s *sequencer) requestSnapshot(lost *fsmpb.Fact) {
	device := lost.GetLost().GetDevice()
	s.conn.Emit(lost)
	if s.subs.HasOpenRequest(device) {
		s.subs.Refresh(device, func(bool) {})
	}
}
