package xsiviews

import (
	"maps"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Stream names events with a common count: one subscription's, or with hot standby all of a device's.
type Stream struct {
	Device string
	// Package is empty for the subscription that brings the device's calls. Any other subscription is an extra one.
	Package xsi.Package
}

// IsExtra is false for the stream of a device's calls.
func (s Stream) IsExtra() bool { return s.Package != "" }

// Position is a stream's place in its count. It is part of the notes: never rename a field.
type Position struct {
	Subscription string `json:"id"`
	// Last is the number of the last event.
	Last uint32 `json:"last"`
	// Former is what Last was when the count restarted; 0: unknown.
	Former uint32 `json:"former,omitempty"`
	// Skipped has the numbers of events that were given up, in ascending order.
	Skipped []uint32 `json:"skipped,omitempty"`
}

// lastNumber is the highest number of an event; 1 follows it.
const lastNumber = 1<<31 - 1

// NumberAfter returns the sequence number that follows n.
func NumberAfter(n uint32) uint32 { return n%lastNumber + 1 }

// NumberBefore returns the sequence number that precedes n.
func NumberBefore(n uint32) uint32 {
	if n <= 1 {
		return lastNumber
	}
	return n - 1
}

// SetPosition stores the position of a stream's last mapped event, for the device's next notes.
func (vs *Views) SetPosition(s Stream, p Position) { vs.positions[s] = p }

// Positions returns those of all streams. After Restore, they are where the last leader left off.
func (vs *Views) Positions() map[Stream]Position { return maps.Clone(vs.positions) }

// isAt reports whether the position is that of the last event that the state has. It may also be that of the one
// before, if the state has only the first facts of the last. That event is then mapped again.
func (p Position) isAt(last driver.EventPosition) bool {
	return p.Subscription == last.Subscription && (p.Last == last.Sequence || p.Last == NumberBefore(last.Sequence))
}
