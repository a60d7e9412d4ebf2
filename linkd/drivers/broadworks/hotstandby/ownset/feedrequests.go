package ownset

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// This file has the requests that the active link makes through its Feed.

var (
	errFeedClosed = errors.New("another link has become active")
	// errEnded is no refusal: the user may well exist, and the next attempt replaces the subscription.
	errEnded = errors.New("one of the user's subscriptions has ended")
)

// deviceOf returns the device of a user, or nil if the Feed does not have it.
func (f *Feed) deviceOf(user string) *device {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if d := f.set.byUser[user]; d != nil && d.feedPhase() != unfed && f.set.feed == f {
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
	phase, err := f.admit(d)
	if phase == joining {
		_, err = s.startBarrier(ctx, driver.PriorityMonitor, d, f)
	}
	if s.o.Server.Refused(err) {
		return errEnded
	}
	return err
}

// admit has the Feed take a device, unless it has it.
func (f *Feed) admit(d *device) (feedPhase, error) {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if f.set.feed != f {
		return unfed, errFeedClosed
	}
	if d.feedPhase() == unfed {
		d.entry = new(entry)
		for _, sub := range d.subscriptions {
			sub.hold()
		}
		f.set.forward(d, Item{Kind: Start})
	}
	return d.feedPhase(), nil
}

// dismissIfEmpty leaves a device without a subscription to its calls to Set.mirror, which removes it.
func (f *Feed) dismissIfEmpty(d *device) {
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	if !slices.ContainsFunc(d.subscriptions, (*subscription).bringsCalls) {
		d.entry = nil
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
	_, err := f.set.startBarrier(ctx, driver.PrioritySnapshot, d, f)
	return err
}

// ServeRound adds a Barrier for each device whose earlier events are all in the Feed, and then one without a device.
func (f *Feed) ServeRound(ctx context.Context, number uint64, devices []string) {
	each(devices, func(name string) {
		d := f.deviceOf(f.Target(name).User)
		if d != nil && f.set.passBarrier(ctx, driver.PriorityIdle, d) {
			f.addBarrier(number, d)
		}
	})
	f.set.mu.Lock()
	defer f.set.mu.Unlock()
	f.add(Item{Kind: Barrier, Round: number})
}

// addBarrier follows a device's barrier in a round.
func (f *Feed) addBarrier(number uint64, d *device) {
	s := f.set
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.feed != f || s.changing[d.name] != nil || d.snapshotPhase() != inStep {
		return
	}
	switch d.feedPhase() {
	case flowing:
		s.forward(d, Item{Kind: Barrier, Round: number})
	case joining:
		d.entry = new(entry)
		s.lose(d, "a subscription's first snapshot did not arrive")
	}
}
