package ownset

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/pairing"
	"github.com/holdline/holdline/linkd/links/internal/work"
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
	// NewCount is a gap at which the server has restarted its count of the user's call events.
	NewCount
	// End means that the server has ended one of the device's subscriptions. Nothing follows until Subscribe.
	End
	// Fence is the place of a FenceFact.
	Fence
)

// Item is an element of a Feed.
type Item struct {
	Kind         Kind
	Device, User string

	Event  *xsi.SubscriptionEvent // of an Event; the reader must not change it
	At     time.Time              // of its arrival
	Reason string                 // of a Gap
	Round  uint64                 // of a Fence
}

var (
	errFeedClosed = errors.New("another link has become active")
	// errEnded is no refusal: the user may well exist, and the next attempt replaces the subscription.
	errEnded = errors.New("one of the user's subscriptions has ended")
)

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
// other devices need Subscribe, and have a gap. unconfirmed lists those whose last events may have been lost
// in an interruption; their next fence reveals that.
func (s *Set) Claim(accepts func(device string, t Target) bool) (f *Feed, unconfirmed []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed = &Feed{set: s, ready: work.NewSignal()}
	var backlog []pairing.Event[counted]
	for _, d := range s.devices {
		d.setFed(d.continues() && accepts(d.name, d.target()))
		if !d.fed {
			continue
		}
		d.debt = d.pairs.Debt()
		d.resumed = d.partial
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

func (d *device) setFed(fed bool) {
	d.fed = fed
	d.debt = pairing.Debt[counted]{}
	d.resumed = nil
	for _, sub := range d.subscriptions {
		sub.fed = fed
	}
}

// isWhollyFed reports whether no subscription of the device still waits for a snapshot.
func (d *device) isWhollyFed() bool {
	return d.fed && !slices.ContainsFunc(d.subscriptions, func(sub *subscription) bool { return !sub.fed })
}

// forward adds an item to the Feed, if that has the device. The caller holds the lock.
func (s *Set) forward(d *device, item Item) {
	if d.fed && s.devices[d.name] == d {
		item.Device, item.User = d.name, d.user
		s.feed.add(item)
	}
}

// forwardCounted gives a partly committed event its ID, so that the state skips the facts that it has.
func (s *Set) forwardCounted(d *device, e pairing.Event[counted]) {
	event := e.Value.event
	if d.resumed.GetTextSum() == e.Sum {
		event = new(*event)
		event.EventID = d.resumed.Event
		d.resumed = nil
	}
	s.forward(d, Item{Kind: Event, Event: event, At: e.Value.at})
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
	for _, d := range s.devices {
		d.setFed(false)
	}
}

// Targets returns the subscriptions of the devices that the Feed has.
func (f *Feed) Targets() map[string]Target {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	targets := make(map[string]Target)
	for name, d := range f.set.devices {
		if d.fed {
			targets[name] = d.target()
		}
	}
	return targets
}

// Target is Targets for one device.
func (f *Feed) Target(name string) Target {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if d := f.set.devices[name]; d != nil && d.fed {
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

// deviceOf returns the device of a user, or nil if the Feed does not have it.
func (f *Feed) deviceOf(user string) *device {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if d := f.set.byUser[user]; d != nil && d.fed && f.set.feed == f {
		return d
	}
	return nil
}

// Subscribe adds a device to the Feed, or further packages to a device. Their events begin with a snapshot. It
// omits any package but the first that the server refuses.
func (f *Feed) Subscribe(ctx context.Context, name string, t Target, subscribe Subscriber) error {
	s := f.set
	release, err := s.reserve(ctx, name)
	if err != nil {
		return err
	}
	defer release()
	d := s.trim(ctx, name, t)
	if _, err := f.admit(d); err != nil {
		return err
	}
	for i, p := range t.Packages {
		err := s.add(ctx, d, p, subscribe)
		if err != nil && (i == 0 || !s.o.Server.Refused(err)) {
			f.dismissIfEmpty(d)
			return err
		}
	}
	if f.deviceOf(t.User) != d {
		return errEnded
	}
	needsSnapshot, err := f.admit(d)
	if needsSnapshot {
		_, err = s.startFence(ctx, driver.Watching, d, f)
	}
	if s.o.Server.Refused(err) {
		return errEnded
	}
	return err
}

// admit has the Feed take a device. Older subscriptions may still deliver events that the Raft log has, so those
// with snapshots wait for a new one.
func (f *Feed) admit(d *device) (needsSnapshot bool, err error) {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if f.set.feed != f {
		return false, errFeedClosed
	}
	if !d.fed {
		d.fed = true
		f.set.forward(d, Item{Kind: Start})
	}
	for _, sub := range d.subscriptions {
		sub.fed = sub.fed || !sub.hasSnapshots()
	}
	return !d.isWhollyFed(), nil
}

// dismissIfEmpty leaves a device without a subscription to its calls to Set.mirror, which removes it.
func (f *Feed) dismissIfEmpty(d *device) {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if !slices.ContainsFunc(d.subscriptions, (*subscription).bringsCalls) {
		d.setFed(false)
	}
}

// Unsubscribe deletes the subscriptions to a user.
func (f *Feed) Unsubscribe(ctx context.Context, user string) error {
	d := f.deviceOf(user)
	if d == nil {
		return nil
	}
	release, err := f.set.reserve(ctx, d.name)
	if err != nil {
		return err
	}
	defer release()
	if f.deviceOf(user) == d {
		f.set.trim(ctx, d.name, Target{})
	}
	return nil
}

// Refresh requests the snapshots of a user's calls and agent, which then come as events.
func (f *Feed) Refresh(ctx context.Context, user string) error {
	d := f.deviceOf(user)
	if d == nil {
		return errGone
	}
	_, err := f.set.startFence(ctx, driver.Background, d, f)
	return err
}

// ServeRound adds a Fence for each device whose earlier events are all in the Feed, and then one without a device.
func (f *Feed) ServeRound(ctx context.Context, number uint64, devices []string) {
	s := f.set
	each(devices, func(name string) {
		d := f.deviceOf(f.Target(name).User)
		if d == nil || !s.passFence(ctx, driver.Idle, d) {
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case s.feed != f, !d.fed, s.changing[name] != nil, d.awaitsLateSnapshot():
		case d.isWhollyFed():
			s.forward(d, Item{Kind: Fence, Round: number})
		default:
			d.setFed(true)
			s.lose(d, "a subscription's first snapshot did not arrive")
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	f.add(Item{Kind: Fence, Round: number})
}
