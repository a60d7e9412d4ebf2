package ownset

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Kind is the kind of an Item.
type Kind int

const (
	// Event is the device's next event.
	Event Kind = iota
	// Start precedes events that do not continue the Raft log, because the device had no cover.
	Start
	// Gap means that events are missing here.
	Gap
	// SequenceReset is a gap at which the server has restarted its count of the user's call events.
	SequenceReset
	// End means that the server has ended one of the device's subscriptions. Nothing follows until Subscribe.
	End
	// Barrier is the place of a FenceFact.
	Barrier
	// Early is the place at which a snapshot has arrived that must wait for older events.
	Early
)

// Mark is shared by an Early item and the snapshots that have waited since. Its content belongs to the reader.
type Mark struct {
	// Ordinal is that of the last fact before the Early item.
	Ordinal uint64
}

// Item is an element of a Feed.
type Item struct {
	Kind         Kind
	Device, User string

	Event  *xsi.SubscriptionEvent // of an Event; the reader must not change it
	At     time.Time              // when the Event's turn came
	Mark   *Mark                  // of an Early item, and of a snapshot that has waited
	Reason string                 // of a Gap
	Round  uint64                 // of a Fence
}

// Feed gives the active link the events that the Raft log lacks, and lets it change the subscriptions.
type Feed struct {
	set   *Set
	ready work.Signal
	// items is guarded by the Set's lock.
	items []Item
}

// Claim opens the Feed of a link whose claim has just been applied, and closes any earlier one.
//
// It begins with the backlog of each device whose position is known, and whose target the link accepts. The
// other devices need Subscribe, and have a gap. unconfirmed lists the devices in the Feed that may have lost
// events in an interruption. Their next barrier reveals any loss.
func (s *Set) Claim(accepts func(device string, t Target) bool) (f *Feed, unconfirmed []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed = &Feed{set: s, ready: work.NewSignal()}
	s.pace.setHasFeed(true)
	var backlog []pairing.Event[counted]
	for _, d := range s.devices {
		d.entry = nil
		if !d.continues() || !accepts(d.name, d.target()) {
			continue
		}
		d.entry = &entry{debt: d.pairs.Debt(), resumed: d.partial}
		backlog = append(backlog, d.pairs.Backlog()...)
		if !s.isConfirmed(d) {
			unconfirmed = append(unconfirmed, d.name)
		}
	}
	slices.SortFunc(backlog, func(a, b pairing.Event[counted]) int { return cmp.Compare(a.Value.arrival, b.Value.arrival) })
	for _, e := range backlog {
		if sub := s.byID[e.Value.event.SubscriptionID]; sub != nil {
			s.forwardCounted(sub.device, e)
		}
	}
	return s.feed, unconfirmed
}

func (f *Feed) add(item Item) {
	f.items = append(f.items, item)
	f.ready.Raise()
}

// Ready receives a value when Take may return something.
func (f *Feed) Ready() <-chan struct{} { return f.ready }

// Take removes and returns the waiting items, oldest first.
func (f *Feed) Take() []Item {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	items := f.items
	f.items = nil
	return items
}

// Close makes the Set a standby again. Events that were fed but not committed stay in its backlog.
func (f *Feed) Close() {
	s := f.set
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.feed != f {
		return
	}
	s.feed = nil
	s.pace.setHasFeed(false)
	for _, d := range s.devices {
		d.entry = nil
	}
}

// Targets returns the subscriptions of the devices that the Feed has.
func (f *Feed) Targets() map[string]Target {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	targets := make(map[string]Target)
	for name, d := range f.set.devices {
		if d.feedPhase() != unfed {
			targets[name] = d.target()
		}
	}
	return targets
}

// Target is Targets for one device.
func (f *Feed) Target(name string) Target {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if d := f.set.devices[name]; d != nil && d.feedPhase() != unfed {
		return d.target()
	}
	return Target{}
}

// UserWith returns any user with a subscription to a package, or "".
func (f *Feed) UserWith(p xsi.Package) string {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	for _, sub := range f.set.byID {
		if sub.event == p {
			return sub.device.user
		}
	}
	return ""
}
