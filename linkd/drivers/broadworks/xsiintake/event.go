package xsiintake

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/transport/xsi"
)

// Follows says what precedes an event in its stream.
type Follows int

const (
	// Predecessor means that no event is missing.
	Predecessor Follows = iota
	// Gap means that events were lost. The event's own fact reports that, or a new leader could find the count complete.
	Gap
	// FormerCount means that the server has restarted its count with the event.
	FormerCount
)

// Event is one event of a source.
type Event struct {
	xsiviews.Stream
	ID, Subscription string
	// Number is its number in the Stream; 0: it has none. With hot standby, Holdline assigns it.
	Number uint32
	Data   xsi.EventData

	// At is the time of its arrival, or with hot standby that of its turn. A snapshot's Ordinal is that of the last
	// fact before its arrival.
	At      time.Time
	Ordinal uint64
	// Undisturbed is true for an event of a backlog that arrived at least CauseWait before the claim, so that the
	// failover has not changed its order among the other users' events.
	Undisturbed bool

	// Follows and Position are set once it is the event's turn. Position includes the event.
	Follows  Follows
	Position xsiviews.Position
	// Settled receives the result of the commit, on any goroutine. It is nil if the server does not wait for that.
	Settled func(applied bool)

	phase phase
	// blockedAt is where the wait for its cause began; nil: it has not waited.
	blockedAt *commitMark
	// queuedAt is where it was added; nil: it was mapped at once, or the server does not wait for commits.
	queuedAt *commitMark
	// causes are those that were missing when it was last examined.
	causes []xsiviews.Cause
	// lostCauseAt is a device whose gap may hide one of its causes, or "".
	lostCauseAt string
	// recheckAt is when a timer next checks that wait.
	recheckAt time.Time
}

// phase is the progress of an Event.
type phase int

const (
	// unseen is an event that only its source knows.
	unseen phase = iota
	// waiting is one that waits for older events at its source, or for its cause.
	waiting
	// finished is one that has been mapped or discarded.
	finished
)

// Discard takes back an announced event that will never be added.
func (e *Event) Discard() { e.phase = finished }

// IsSnapshot reports whether the event is a snapshot.
func (e *Event) IsSnapshot() bool { return e.Data.EventType().IsSnapshot() }
