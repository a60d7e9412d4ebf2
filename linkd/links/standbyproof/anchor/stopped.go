package anchor

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A switch can stop the active link's events, and go on responding to its probes. Rounds then agree on offsets
// by which the missing events count as committed.

// activeLinkIsBehind reports whether the active link may have stopped its events.
func (b *Buffer) activeLinkIsBehind() bool {
	return slices.ContainsFunc(b.withBacklog(), func(s *stream) bool { return !b.aheadSince(s).IsZero() })
}

// noteLackedEvents measures for how long it had lacked such an event when a round began.
func (b *Buffer) noteLackedEvents(v *fsm.State, r *Round) {
	for _, s := range b.withBacklog() {
		since := b.aheadSince(s)
		if since.IsZero() || r.began.Sub(since) <= b.activeLacked {
			continue
		}
		if d, _ := v.Device(b.sw, s.monitor.GetMonitor().Device); v.Reported(d) {
			b.activeLacked = r.began.Sub(since)
		}
	}
}

// aheadSince returns when a stream first received a call's event long after the Raft log's last event; zero: never.
func (b *Buffer) aheadSince(s *stream) time.Time {
	first := 0
	if q := s.search; q != nil {
		if q.first == nil {
			return time.Time{}
		}
		first = max(q.first.own, len(s.logged)) // earlier events may predate the search, or be late copies
	}
	horizon := b.lastLogged.Add(b.lag + undeclaredLag)
	for i := first; i < len(s.own); i++ {
		if e := &s.own[i]; e.At.After(horizon) && e.parse().GetCall() != nil {
			return e.At
		}
	}
	return time.Time{}
}

// witness keeps the result of a stream's previous round if the active link has had an event since. That link
// had then not stopped yet.
func (b *Buffer) witness(s *stream, now time.Time) {
	q := s.search
	if q.lastRound.Before(b.lastLogged) {
		q.witnessed = nil
		if s.covered(b.lag) {
			q.witnessed = new(s.guess(b.callIDs()))
		}
	}
	q.lastRound = now
}

// AssumeStopped restores the cover that rounds have refuted since the active link's last event. Until its next
// event, later rounds refute none.
func (b *Buffer) AssumeStopped() {
	b.assumesStopped = true
	for device, s := range b.searching {
		if s.search.disputed {
			b.restoreWitnessed(device, s)
		}
	}
}

// restoreWitnessed makes the witnessed offset final, and reports whether it did. The later rounds have refuted it
// only because the active link has stopped.
func (b *Buffer) restoreWitnessed(device string, s *stream) bool {
	offset := s.search.witnessed
	if offset == nil || !s.consistent(*offset, b.callIDs()) {
		return false
	}
	b.settle(device, s, *offset)
	return true
}

// markUnobserved gives a gap to the streams that began after a stopped link's last event, and adds them to differ.
// Even a silent one may have had events in between, which neither connection has received. Their anchors rest
// only on probes, so one probe that has overtaken an event by more than the lag is enough.
func (b *Buffer) markUnobserved(v *fsm.State, differ map[string]bool) {
	if b.activeLacked < b.lag && !b.followsLastResort(v) {
		return
	}
	for device, s := range b.streams {
		if s.started.After(b.lastLogged) {
			s.gap = true
			differ[device] = true
		}
	}
}

// followsLastResort reports whether the last active link was claimed despite its mark, and has sent no event since.
func (b *Buffer) followsLastResort(v *fsm.State) bool {
	previous, _ := v.Link(b.stamps.link)
	mark := previous.GetEventless()
	return v.Level() >= fsm.LevelStoppedLinks && mark != nil && mark.Epoch < b.stamps.epoch
}
