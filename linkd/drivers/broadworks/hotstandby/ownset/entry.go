package ownset

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
)

// feedPhase says which of a device's events go to the Feed.
type feedPhase int

const (
	// unfed means none: the node stands by, or its active link has not subscribed to the device.
	unfed feedPhase = iota
	// joining means those of some subscriptions. The others may still deliver events that the Raft log has, and wait
	// for a new snapshot.
	joining
	// flowing means all.
	flowing
)

// entry is a device's place in the Feed. The zero entry is flowing.
type entry struct {
	// held has the subscriptions that wait for a new snapshot.
	held []*subscription
	// debt has the copies of committed events that must be skipped.
	debt pairing.Debt[counted]
	// resumed is the device's partly committed event as of the claim, until the Feed has it; nil: there is none.
	resumed *fsmpb.Fact
}

// The caller of each method in this file holds the lock.

func (d *device) feedPhase() feedPhase {
	switch {
	case d.entry == nil:
		return unfed
	case len(d.entry.held) > 0:
		return joining
	}
	return flowing
}

// expectsCopies reports whether the Feed still has to skip events of the device.
func (d *device) expectsCopies() bool { return d.entry != nil && d.entry.debt.IsOpen() }

// flows reports whether a subscription's events go to the Feed.
func (sub *subscription) flows() bool {
	e := sub.device.entry
	return e != nil && !slices.Contains(e.held, sub)
}

// hold keeps an older subscription's events out of the Feed until its next snapshot, if it has snapshots.
func (sub *subscription) hold() {
	if e := sub.device.entry; e != nil && sub.hasSnapshots() {
		e.held = append(e.held, sub)
	}
}

// release ends a hold.
func (sub *subscription) release() {
	if e := sub.device.entry; e != nil {
		e.held = slices.DeleteFunc(e.held, func(other *subscription) bool { return other == sub })
	}
}

// forward adds an item to the Feed, unless its device is unfed.
func (s *Set) forward(d *device, item Item) {
	if d.feedPhase() != unfed && s.devices[d.name] == d {
		item.Device, item.User = d.name, d.user
		s.feed.add(item)
	}
}

// forwardCounted gives a partly committed event its ID, so that the state skips the facts that it has. The device
// must not be unfed.
func (s *Set) forwardCounted(d *device, e pairing.Event[counted]) {
	event := e.Value.event
	if resumed := d.entry.resumed; resumed.GetTextSum() == e.Sum {
		event = new(*event)
		event.EventID = resumed.Event
		d.entry.resumed = nil
	}
	s.forward(d, Item{Kind: Event, Event: event, At: e.Value.at})
}
