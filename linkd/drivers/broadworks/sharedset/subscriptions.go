package sharedset

import (
	"context"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// This file implements xsisubs.Source.

// Subscribe requests all of a device's packages as one list. If that is refused, it subscribes only to the calls.
func (s *Set) Subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error) {
	packages := s.o.Users.Packages(device)
	made, err := s.conn.Subscribe(ctx, user, packages...)
	if xsp.Refused(err) && len(packages) > 1 {
		s.conn.Log.Debug("event package list refused: subscribing to each package", "device", device, "user", user, "error", err)
		return s.conn.Subscribe(ctx, user, packages[0])
	}
	return made, err
}

// Refresh renews a subscription.
func (s *Set) Refresh(ctx context.Context, id string) (*xsi.Subscription, error) {
	return s.conn.Refresh(ctx, id)
}

// Unsubscribe deletes a subscription.
func (s *Set) Unsubscribe(ctx context.Context, id string) error { return s.conn.Unsubscribe(ctx, id) }

// Inherited adopts the listed extra subscriptions, and returns the others.
func (s *Set) Inherited(user string) ([]xsi.Subscription, error) {
	others, extras, err := s.list(user)
	for subject, x := range extras {
		s.extras.put(subject, &x)
	}
	return others, err
}

// Continues is true for the subscription of a device's last committed event.
func (s *Set) Continues(device, id string) bool { return !isReplacement(s.o.State, device, id) }

// Audit compares the extra subscriptions with the server's list, and returns the others.
func (s *Set) Audit() ([]xsi.Subscription, error) {
	before := s.extras.active()
	others, extras, err := s.list("")
	if err == nil {
		s.extras.audit(before, extras)
	}
	return others, err
}

// list returns the application's subscriptions to a user, or to all if it is empty.
func (s *Set) list(user string) (others []xsi.Subscription, extras map[xsisubs.Subject]xsi.Subscription, err error) {
	query := xsi.SubscriptionQuery{ApplicationID: s.conn.Options().ApplicationID, TargetID: user}
	all, err := s.conn.Client.Subscriptions(s.conn.Context(), query)
	if err != nil {
		return nil, nil, err
	}
	extras = make(map[xsisubs.Subject]xsi.Subscription)
	for _, x := range all {
		if device := s.o.Users.Device(x.TargetID); s.isExtraOf(device, x) {
			extras[xsisubs.Subject{Device: device, Package: x.Event}] = x
		} else {
			others = append(others, x)
		}
	}
	return others, extras, nil
}

func (s *Set) isExtraOf(device string, x xsi.Subscription) bool {
	if !s.o.Subs.IsOurs(x) || x.ChannelSetID != s.conn.Options().SetID {
		return false
	}
	return s.o.Users.IsTarget(device, x.TargetID) && slices.Contains(s.o.Users.Packages(device)[1:], x.Event)
}

// AddPackages makes the extra subscriptions that a device lacks.
func (s *Set) AddPackages(device string) { s.extras.complete(device) }

// RefreshPackage refreshes a device's extra subscription to a package, if it has one.
func (s *Set) RefreshPackage(device string, p xsi.Package) {
	s.extras.refresh(xsisubs.Subject{Device: device, Package: p})
}

// DropPackages deletes a device's extra subscriptions.
func (s *Set) DropPackages(ctx context.Context, device string) { s.extras.deleteAll(ctx, device) }

// NeedsPackages reports whether a device needs extra subscriptions.
func (s *Set) NeedsPackages(device string) bool { return s.extras.areNeeded(device) }

// RetryRefused repeats refused extra subscriptions.
func (s *Set) RetryRefused() { s.extras.retryRefused() }

// Packages lists those for which a monitored device has a subscription, calls first.
func (s *Set) Packages(device string) (packages []xsi.Package) {
	for i, p := range s.o.Users.Packages(device) {
		if i == 0 || s.o.Subs.IsCombined(device) || s.extras.get(xsisubs.Subject{Device: device, Package: p}).phase == active {
			packages = append(packages, p)
		}
	}
	return packages
}
