package ownset

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/xsi"
)

// place is where an event's number puts it in its subscription.
type place int

const (
	withEventLock place = iota
	// early means that older events are missing. That is normal while a channel is being replaced.
	early
	// newCount means that the numbers start again, as after the failover of an Application Server.
	newCount
	// outside means that it is either very late, or of another count than the last event. A snapshot decides.
	outside
)

// counter follows the sequence numbers of one subscription.
type counter struct {
	// last is the number of the last event that was taken; 0: any number may follow.
	last  uint32
	early map[uint32]*xsi.SubscriptionEvent
	// mark is set from the arrival of an early snapshot until no event is early.
	mark *Mark
}

func numberOf(e *xsi.SubscriptionEvent) uint32 { return uint32(max(e.SequenceNumber, 0)) }

// add takes an event that is no duplicate, and keeps it if it is early.
func (c *counter) add(e *xsi.SubscriptionEvent) place {
	n := numberOf(e)
	switch ahead := fsm.Ahead(c.last, n); {
	case n == 0:
		return withEventLock
	case c.last == 0, ahead == 1:
		c.last = n
		return withEventLock
	case ahead > 1:
		if c.early == nil {
			c.early = make(map[uint32]*xsi.SubscriptionEvent)
		}
		c.early[n] = e
		return early
	case n == 1, e.Data.EventType().IsSnapshot():
		*c = counter{last: n}
		return newCount
	}
	return outside
}

// next removes and returns the early event whose turn has come, or nil.
func (c *counter) next() *xsi.SubscriptionEvent {
	const highest = 1<<31 - 1
	n := c.last%highest + 1
	e := c.early[n]
	if e != nil {
		delete(c.early, n)
		c.last = n
	}
	return e
}

// skipHole gives up the numbers before the first early event. There must be one.
func (c *counter) skipHole() {
	first := slices.MinFunc(slices.Collect(maps.Keys(c.early)), func(a, b uint32) int { return fsm.Ahead(b, a) })
	c.last = first - 1
}
