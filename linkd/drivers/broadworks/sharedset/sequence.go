package sharedset

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
)

const (
	// maxEarly bounds the events of a subscription that wait for older ones.
	maxEarly = 1024
	// maxSkipped bounds the lost events that are remembered, in case they arrive after all.
	maxSkipped = 256
)

// sequence follows the sequence numbers of one subscription.
type sequence struct {
	stream       xsiviews.Stream
	subscription string
	// inherited is true if it is from the notes, and this link has had no event of it.
	inherited bool

	// last is the number of the last event that the Intake has received.
	last uint32
	// early has the events that wait for older ones, by number. It never has the next one for long.
	early map[uint32]*arrival
	// lower has the events behind last, which may belong to a new count or have been given up by an earlier leader.
	lower map[uint32]*arrival
	// skipped has the numbers that were given up.
	skipped map[uint32]bool
	// timed is true while a goroutine limits the wait of early and lower.
	timed bool

	// former is what last was when the count restarted; 0: unknown.
	former uint32
	// droppedAt is when a snapshot outside the count was last dropped, and droppedAfter what last was then.
	droppedAt    time.Time
	droppedAfter uint32
}

func newCount(s xsiviews.Stream, p xsiviews.Position) *sequence {
	c := &sequence{
		stream: s, subscription: p.Subscription, last: p.Last, former: p.Former,
		early: make(map[uint32]*arrival), lower: make(map[uint32]*arrival), skipped: make(map[uint32]bool),
	}
	for _, n := range p.Skipped {
		c.skipped[n] = true
	}
	return c
}

func (c *sequence) position() xsiviews.Position {
	return xsiviews.Position{Subscription: c.subscription, Last: c.last, Former: c.former, Skipped: slices.Sorted(maps.Keys(c.skipped))}
}

// keepEarly adds an early event. It replaces any other with the same number, which the server will send again.
func (c *sequence) keepEarly(a *arrival) {
	if other := c.early[a.Number]; other != nil {
		other.Discard()
	}
	c.early[a.Number] = a
}

// takeNext removes and returns the event whose turn it is, or nil.
func (c *sequence) takeNext() *arrival {
	next := xsiviews.NumberAfter(c.last)
	a := c.early[next]
	if a != nil {
		delete(c.early, next)
		c.last = next
	}
	return a
}

// skipHole gives up the numbers before the first early event, which must exist. It returns that event, and how many
// are missing.
func (c *sequence) skipHole() (first *arrival, missing int) {
	first = slices.MinFunc(slices.Collect(maps.Values(c.early)), func(a, b *arrival) int {
		return cmp.Compare(fsm.Ahead(c.last, a.Number), fsm.Ahead(c.last, b.Number))
	})
	missing = fsm.Ahead(c.last, first.Number) - 1
	for i := range min(missing, maxSkipped-len(c.skipped)) {
		c.skipped[first.Number-uint32(i)-1] = true
	}
	c.last = xsiviews.NumberBefore(first.Number)
	return first, missing
}

// restart begins a new count at a number.
func (c *sequence) restart(n uint32) {
	c.former, c.last = c.last, n
	c.droppedAfter = 0
	clear(c.skipped)
}

// isProbing reports whether an event waits for the snapshot of a probe.
func (c *sequence) isProbing() bool {
	for _, a := range c.early {
		if a.probed {
			return true
		}
	}
	return false
}

// fitsFormer reports whether an early event's number is nearer to the count before the restart than to the present
// one. None is once the present count has caught up.
func (c *sequence) fitsFormer(n uint32) bool {
	distance := fsm.Ahead(c.former, n)
	return c.former != 0 && max(distance, -distance) < fsm.Ahead(c.last, n)
}
