package ownset

import (
	"iter"
	"time"
)

// differsFor is how long after a difference a device does not count as covered. A round restores its
// position at once, but its next events may differ again.
const differsFor = time.Minute

// Difference is an event that only the Raft log or only this node had.
type Difference struct {
	Device string
	At     time.Time // zero: there has been none
}

// Status is what a Set knows without looking at its devices.
type Status struct {
	// IntactSince is since when all of the set's events come to this node; zero: some may be lost.
	IntactSince time.Time
	// LastEvent is when the last counted event arrived; zero: none has.
	LastEvent time.Time
	// Limited is true if the server refuses subscriptions that the active link has.
	Limited    bool
	Difference Difference
}

// Status returns the present status.
func (s *Set) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Status{IntactSince: s.intactSince, LastEvent: s.arrivals.last, Limited: s.limited, Difference: s.difference}
}

// Cover is what a claim would achieve.
type Cover struct {
	// Covered counts the devices that would have no gap, and Gaps the others.
	Covered, Gaps int
	// Oldest is the arrival of the oldest event that it would commit; zero: there is none.
	Oldest time.Time
}

// Cover judges some devices.
func (s *Set) Cover(devices iter.Seq[string]) (c Cover) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range devices {
		d := s.devices[name]
		if d == nil || !d.continues() || !s.isConfirmed(d) {
			c.Gaps++
			continue
		}
		c.Covered++
		backlog := d.pairs.Backlog()
		if len(backlog) > 0 && (c.Oldest.IsZero() || backlog[0].Value.at.Before(c.Oldest)) {
			c.Oldest = backlog[0].Value.at
		}
	}
	return c
}
