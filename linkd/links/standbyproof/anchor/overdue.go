package anchor

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// An anchor shows where a connection was, but not that it still receives events. So each committed event
// is also a test: its copy must arrive. A copy is overdue if it has not arrived before the response to a
// probe that was sent long after the commit. A backlog on the connection delays that response too, so it
// makes nothing overdue.

const (
	// eventlessAfter is how many overdue copies in a row, of at least two devices, show that the whole
	// connection receives no events.
	eventlessAfter = 3
	// overdueFor is how long a single device stays without an anchor after its last missing copy. One lost
	// event of a phone that is seldom used must not block a failback for good.
	overdueFor = time.Minute
)

// position names a committed fact.
type position struct{ epoch, ordinal uint64 }

func (p position) after(o *fsmpb.FactPosition) bool {
	return p.epoch > o.Epoch || p.epoch == o.Epoch && p.ordinal > o.Ordinal
}

// delivery is the evidence of whether the connection receives events.
type delivery struct {
	// awaiting has every stream with a dueSince, and some that no longer have one.
	awaiting []*stream
	missed   missedRun
	// eventless is true from when those are overdue until the connection's next event.
	eventless bool
	// matched is the last committed event whose copy has arrived.
	matched position
}

// missedRun describes the copies that have become due since the connection's last event.
type missedRun struct {
	count int
	// after is the fact before the first of them, and first its stream.
	after   position
	first   *stream
	several bool // another stream is among them
	// enoughAt is when they became enough for eventlessAfter; zero: they are not.
	enoughAt time.Time
}

func (r *missedRun) add(s *stream, f *fsmpb.Fact, now time.Time) {
	if r.count == 0 {
		r.after, r.first = position{f.Epoch, f.Ordinal - 1}, s
	}
	r.count++
	r.several = r.several || s != r.first
	if r.count >= eventlessAfter && r.several && r.enoughAt.IsZero() {
		r.enoughAt = now
	}
}

// patience is the age from which a copy is overdue.
func (b *Buffer) patience() time.Duration { return max(MaxLag, b.lag+undeclaredLag) }

// expectCopy notes that an event has just been committed, before it is added to its stream.
func (b *Buffer) expectCopy(s *stream, f *fsmpb.Fact) {
	switch {
	case f.GetCall() == nil && f.GetAgent() == nil: // other events can be meant for one association
		return
	case len(s.own) > 0: // the copy may be among them
		return
	case s.search == nil, s.overdue:
	case s.search.first == nil, b.lastLogged.Sub(s.started) < b.patience(): // the event may predate the search
		return
	}
	d := &b.delivery
	d.missed.add(s, f, b.lastLogged)
	if s.overdue {
		s.missedAt = b.lastLogged
		s.search.refute()
		return
	}
	if s.dueSince.IsZero() {
		s.dueSince = b.lastLogged
	}
	if !s.awaited {
		s.awaited = true
		d.awaiting = append(d.awaiting, s)
	}
}

// noteArrival notes an event of the connection, before it is added to its stream.
func (b *Buffer) noteArrival(device string, s *stream) {
	d := &b.delivery
	d.missed = missedRun{}
	switch {
	case d.eventless: // that explains each device's missing copies
		d.eventless = false
		b.reordered, b.overtaken = Anomaly{}, Anomaly{}
		for _, other := range b.streams {
			other.overdue = false
		}
	case s.overdue:
		s.overdue = false
		b.noteReordered(device)
	}
	if s.search != nil || len(s.logged) <= 1 {
		s.dueSince = time.Time{}
	} else if !s.dueSince.IsZero() {
		s.dueSince = b.lastLogged // the next copy has been due since then at the latest
	}
}

// AwaitsCopy reports whether a probe that is sent now could show a copy to be overdue.
func (b *Buffer) AwaitsCopy() bool {
	d := &b.delivery
	d.awaiting = slices.DeleteFunc(d.awaiting, func(s *stream) bool {
		s.awaited = !s.dueSince.IsZero()
		return !s.awaited
	})
	now := time.Now()
	if !d.eventless && b.isOverdue(d.missed.enoughAt, now) {
		return true
	}
	return slices.ContainsFunc(d.awaiting, func(s *stream) bool { return b.isOverdue(s.dueSince, now) })
}

func (b *Buffer) isOverdue(due, at time.Time) bool {
	return !due.IsZero() && at.Sub(due) >= b.patience()
}

// DropOverdue removes the anchors of the devices with overdue copies, in the place of the response to a
// probe that was sent at some time. Their next event lets them anchor again.
func (b *Buffer) DropOverdue(sent time.Time) {
	d := &b.delivery
	for _, s := range d.awaiting {
		if b.isOverdue(s.dueSince, sent) {
			b.mismatches++
			b.markOverdue(s)
			s.search.refute() // the copies may yet arrive, and pass for new events
		}
	}
	if !d.eventless && b.isOverdue(d.missed.enoughAt, sent) {
		d.eventless = true
		for _, s := range b.streams {
			if !s.overdue {
				b.markOverdue(s)
			}
		}
	}
}

func (b *Buffer) markOverdue(s *stream) {
	b.recordOverdue(s)
	b.restart(s.monitor.GetMonitor().Device)
	s.overdue, s.missedAt = true, time.Now()
}

// expireOverdue lets single devices anchor again after overdueFor.
func (b *Buffer) expireOverdue() {
	if b.delivery.eventless {
		return
	}
	for _, s := range b.searching {
		if s.overdue && time.Since(s.missedAt) >= overdueFor {
			s.overdue = false
		}
	}
}

// EventlessSince returns the fact after which this connection has received none of the active link's
// events; nil unless its own evidence shows that.
func (b *Buffer) EventlessSince() *fsmpb.FactPosition {
	if d := &b.delivery; d.eventless {
		return &fsmpb.FactPosition{Epoch: d.missed.after.epoch, Ordinal: d.missed.after.ordinal}
	}
	return nil
}

// Refutes reports whether this connection has received the copy of a later event than a link's mark.
func (b *Buffer) Refutes(mark *fsmpb.FactPosition) bool {
	return !b.delivery.eventless && b.delivery.matched.after(mark)
}

// Eventless reports whether the connection must be assumed to receive no events. The mark of its link
// applies unless it has received some since, because a switch can also forget a single association.
func (b *Buffer) Eventless(v *fsm.State) bool {
	link, _ := v.Link(b.link)
	mark := link.GetEventless()
	return b.delivery.eventless || mark != nil && !b.Refutes(mark) && b.Oldest().IsZero()
}

// Missing lists the devices whose copies have yet to arrive after the claim. wholeLink is true if the
// connection had missed several events in a row before it.
func (b *Buffer) Missing() (devices []string, wholeLink bool) {
	for device, s := range b.streams {
		if len(s.logged) > 0 {
			devices = append(devices, device)
		}
	}
	slices.Sort(devices)
	return devices, len(devices) > 0 && !b.delivery.missed.enoughAt.IsZero()
}
