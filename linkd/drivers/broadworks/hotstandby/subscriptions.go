package hotstandby

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// This file implements xsisubs.Source. It presents a node's own subscriptions to each user as one, which has all
// packages and never expires.

func (s *Source) combined(device, user string) *xsi.Subscription {
	names := s.conn.Options().Names
	return &xsi.Subscription{
		SubscriptionID: SubscriptionOf(user), TargetID: user, Packages: s.o.Users.Packages(device),
		ChannelSetID: names.SetID, ApplicationID: names.ApplicationID,
	}
}

// Subscribe subscribes to the packages that a device lacks.
func (s *Source) Subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error) {
	t := ownset.Target{User: user, Packages: s.o.Users.Packages(device)}
	err := s.feed.Subscribe(ctx, device, t, func(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
		made, err := s.evictor.subscribe(ctx, user, p)
		if p != t.Packages[0] {
			s.o.Subs.NoteResult(xsisubs.Subject{Device: device, Package: p}, err)
		}
		return made, err
	})
	if err != nil {
		return nil, err
	}
	return s.combined(device, user), nil
}

// Refresh requests the snapshots of a user's calls and agent.
func (s *Source) Refresh(ctx context.Context, id string) (*xsi.Subscription, error) {
	err := s.conn.Observe(time.Now(), s.feed.Refresh(ctx, strings.TrimPrefix(id, ownPrefix)))
	return new(xsi.Subscription), err
}

// Unsubscribe deletes all of a user's subscriptions.
func (s *Source) Unsubscribe(ctx context.Context, id string) error {
	user := strings.TrimPrefix(id, ownPrefix)
	defer s.o.Subs.Changed.Add(s.o.Users.Device(user))
	return s.conn.Observe(time.Now(), s.feed.Unsubscribe(ctx, user))
}

// Inherited has only the devices whose events continue the Raft log. The others are subscribed again, which reports their gap.
func (s *Source) Inherited(string) (all []xsi.Subscription, err error) {
	for device, t := range s.feed.Targets() {
		all = append(all, *s.combined(device, t.User))
	}
	return all, nil
}

// Continues is true for every inherited subscription.
func (*Source) Continues(string, string) bool { return true }

// Audit needs no request, because package ownset audits the server's subscriptions.
func (s *Source) Audit() ([]xsi.Subscription, error) { return s.Inherited("") }

// AddPackages does nothing, because Subscribe includes all packages.
func (*Source) AddPackages(string) {}

// RefreshPackage does nothing, because package ownset refreshes a package whenever it may have lost an event.
func (*Source) RefreshPackage(string, xsi.Package) {}

// DropPackages does nothing, because Unsubscribe includes all packages.
func (*Source) DropPackages(context.Context, string) {}

// NeedsPackages is true for every wanted device, because its packages are refused before it is monitored.
func (s *Source) NeedsPackages(device string) bool { return s.o.State.Wanted(device) }

// RetryRefused takes the devices in random order. It goes on while the server accepts, so a raised limit is used up
// within one audit.
func (s *Source) RetryRefused() {
	lacking := s.feed.Targets()
	maps.DeleteFunc(lacking, func(device string, t ownset.Target) bool { return len(t.Packages) == len(s.o.Users.Packages(device)) })
	devices := slices.Collect(maps.Keys(lacking))
	refusals := 0
	for _, i := range rand.Perm(len(devices)) {
		device, before := devices[i], lacking[devices[i]]
		if refusals >= xsisubs.RetriesPerAudit || !s.o.Subs.Is(device, SubscriptionOf(before.User)) {
			continue
		}
		_, _ = s.Subscribe(s.conn.Context(), device, before.User) // the target shows what it has achieved
		if s.target(device).Equal(before) {
			refusals++
			continue
		}
		s.o.Subs.Changed.Add(device)
		s.conn.WithEventLock(func() {
			s.conn.Emit(driver.GapFact(device, "a subscription of device "+device+" was refused for a time"))
		})
	}
}
