package ownset

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// A list of packages can replace the same login's earlier list (§4.2.4.6), and all nodes have one login.
// Each package therefore has its own subscription.

// errGone is the server's own response for a subscription that it does not have.
var errGone = &xsi.StatusError{Method: http.MethodPut, Path: "subscription", Status: http.StatusNotFound}

// subject is what one subscription is about.
type subject struct {
	user  string
	event xsi.Package
}

// subscription is a device's subscription to one package.
type subscription struct {
	id     string
	event  xsi.Package
	device *device

	counter   counter
	snapshots snapshots
	// refreshedAt is the time of the last request that made or refreshed it. That request's events can precede its
	// response. It is zero if the request preceded the node's restart, or the loss of another subscription.
	refreshedAt time.Time
	// restartReported is true if the count of the device's calls has restarted, and this one's has yet to.
	restartReported bool
}

func (sub *subscription) hasSnapshots() bool {
	switch sub.event {
	case xsi.PackageBasicCall, xsi.PackageStandardCall, xsi.PackageAdvancedCall:
		return true
	case xsi.PackageCallCenterAgent, xsi.PackageCallCenterQueue, xsi.PackageRoutePointQueue:
		return true
	}
	return false
}

// bringsCalls reports whether it is the first of its device's packages.
func (sub *subscription) bringsCalls() bool {
	return sub.hasSnapshots() && sub.event != xsi.PackageCallCenterAgent
}

// Subscriber makes one subscription, as Server.Subscribe does.
type Subscriber func(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error)

// reserve waits until the server's subscriptions are known, and no other goroutine changes those of a device.
func (s *Set) reserve(ctx context.Context, name string) (release func(), err error) {
	released := make(chan struct{})
	for awaited := s.listed; awaited != nil; {
		select {
		case <-awaited:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		s.mu.Lock()
		awaited = s.changing[name]
		if awaited == nil {
			s.changing[name] = released
		}
		s.mu.Unlock()
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.changing, name)
		close(released)
	}, nil
}

// trim deletes the subscriptions of a reserved device that are not part of a target. It returns the device,
// or nil for the zero Target.
func (s *Set) trim(ctx context.Context, name string, t Target) *device {
	s.mu.Lock()
	var ids []string
	for _, d := range []*device{s.devices[name], s.byUser[t.User]} {
		if d != nil && (d.name != name || d.user != t.User) {
			ids = append(ids, s.keepOnly(d, nil)...)
			delete(s.devices, d.name)
			delete(s.byUser, d.user)
		}
	}
	d := s.devices[name]
	switch {
	case d != nil:
		ids = append(ids, s.keepOnly(d, t.Packages)...)
	case t.User != "":
		d = &device{name: name, user: t.User}
		s.devices[name] = d
		s.byUser[t.User] = d
	}
	s.mu.Unlock()
	s.unsubscribe(ctx, ids)
	return d
}

// keepOnly detaches a device's subscriptions to other packages, and returns their IDs. The caller holds the lock.
func (s *Set) keepOnly(d *device, packages []xsi.Package) (ids []string) {
	for _, sub := range slices.Clone(d.subscriptions) {
		if !slices.Contains(packages, sub.event) {
			s.detach(sub)
			ids = append(ids, sub.id)
		}
	}
	return ids
}

func (s *Set) unsubscribe(ctx context.Context, ids []string) {
	each(ids, func(id string) {
		if err := s.o.Server.Unsubscribe(ctx, id); err != nil {
			s.o.Logger.Debug("cannot delete a subscription: an audit retries", "subscription", id, "error", err)
		}
	})
}

// add gives a reserved device a subscription to a package, unless it has one.
func (s *Set) add(ctx context.Context, d *device, p xsi.Package, subscribe Subscriber) error {
	if s.adopt(d, p) {
		return nil
	}
	requestedAt := time.Now()
	made, err := subscribe(ctx, d.user, p)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.devices[d.name] != d { // another device has taken its user, and an audit deletes the subscription
		return context.Canceled
	}
	sub := s.attach(d, p, made)
	sub.refreshedAt = requestedAt
	if sub.hasSnapshots() {
		first := ignoreSnapshot()
		if sub.flows() {
			first.feed = s.feed
		}
		sub.snapshots.open = append(sub.snapshots.open, first)
		s.limitWait(sub, first)
	}
	for _, e := range s.arrivals.takeUnknown(sub.id) {
		s.order(sub, e)
	}
	return nil
}

// adopt reports whether a device has a subscription to a package. It takes one from before the node's restart.
func (s *Set) adopt(d *device, p xsi.Package) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(d.target().Packages, p) {
		return true
	}
	listed := s.unused[subject{d.user, p}]
	if listed.inherited {
		delete(s.unused, subject{d.user, p})
		s.attach(d, p, &listed.Subscription).hold()
	}
	return listed.inherited
}

// The rest of this file runs under the lock.

func (s *Set) attach(d *device, p xsi.Package, granted *xsi.Subscription) *subscription {
	sub := &subscription{id: strings.Clone(granted.SubscriptionID), event: p, device: d}
	if sub.bringsCalls() {
		d.subscriptions = slices.Insert(d.subscriptions, 0, sub)
	} else {
		d.subscriptions = append(d.subscriptions, sub)
	}
	d.lacking = slices.DeleteFunc(d.lacking, func(other xsi.Package) bool { return other == p })
	s.byID[sub.id] = sub
	s.noteGrant(sub, granted)
	s.subscriptionsChanged(d)
	return sub
}

func (s *Set) detach(sub *subscription) {
	d := sub.device
	d.subscriptions = slices.DeleteFunc(d.subscriptions, func(other *subscription) bool { return other == sub })
	sub.release()
	delete(s.byID, sub.id)
	s.renewals.Forget(sub.id)
	s.subscriptionsChanged(d)
}

// ended takes the ID of a subscription that the server no longer has.
func (s *Set) ended(id string) {
	sub := s.byID[id]
	if sub == nil {
		return
	}
	s.detach(sub)
	s.forward(sub.device, Item{Kind: End})
	sub.device.entry = nil
}

// subscriptionsChanged ends a device's cover, after a change of its subscriptions on either side.
func (s *Set) subscriptionsChanged(d *device) {
	d.pairs.Break()
	d.barrierAt = time.Time{}
	d.retry = backOff{}
	d.mirrors = d.target().Equal(d.obtainable(s.targets[d.name]))
}

func (s *Set) noteGrant(sub *subscription, granted *xsi.Subscription) {
	if granted.Expires != nil && s.byID[sub.id] == sub {
		s.renewals.Granted(sub.id, *granted.Expires, time.Now())
	}
}
