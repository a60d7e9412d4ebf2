package xsilink

import (
	"context"

	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/iolock"
	"github.com/holdline/holdline/transport/xsi"
)

// source is where the active link's subscriptions are: in the cluster's shared channel set, or in the node's own.
type source interface {
	// subscribe subscribes to a device under one user ID. A snapshot follows.
	subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error)
	refresh(ctx context.Context, id string) (*xsi.Subscription, error)
	unsubscribe(ctx context.Context, id string) error
	// list returns the subscriptions to a user, or to all if it is empty.
	list(user string) ([]xsi.Subscription, error)
	// continues reports whether a listed subscription has the events that follow the device's last committed one.
	continues(device, id string) bool
	// retryRefused subscribes again to some of the packages that the server has refused.
	retryRefused()

	// target describes a monitored device's subscriptions to the hot standbys.
	target(device string) ownset.Target
	// serveRound commits the fences of a hot standby's round.
	serveRound(number uint64, devices []string)
}

// sharedSource is the shared channel set. It has hot standbys only while the setting is being turned on.
type sharedSource struct {
	subs *subscriptions
	// round admits one round at a time, because two refreshes of a device would spoil each other's fences.
	round iolock.Mutex
}

func (s *sharedSource) subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error) {
	return s.subs.subscribeTo(ctx, device, user)
}

func (s *sharedSource) refresh(ctx context.Context, id string) (*xsi.Subscription, error) {
	return s.subs.client.RefreshSubscription(ctx, id, *s.subs.expires())
}

func (s *sharedSource) unsubscribe(ctx context.Context, id string) error {
	return s.subs.client.Unsubscribe(ctx, id)
}

func (s *sharedSource) list(user string) ([]xsi.Subscription, error) {
	return s.subs.client.Subscriptions(s.subs.Context(), xsi.SubscriptionQuery{ApplicationID: s.subs.o.ApplicationID, TargetID: user})
}

func (s *sharedSource) continues(device, id string) bool { return !s.subs.isReplacement(device, id) }

func (s *sharedSource) retryRefused() { s.subs.retryRefused() }

func (s *sharedSource) target(device string) ownset.Target {
	t := ownset.Target{User: s.subs.userID(device)}
	for i, p := range s.subs.packages(device) {
		id, _ := s.subs.extraID(extra{device, p})
		if i == 0 || id != "" || s.subs.isCombined(device) {
			t.Packages = append(t.Packages, p)
		}
	}
	return t
}

func (s *sharedSource) serveRound(number uint64, devices []string) {
	s.round.Lock()
	defer s.round.Unlock()
	finished := make(chan struct{}, len(devices))
	for _, device := range devices {
		s.subs.refresh(device, func(arrived bool) {
			if arrived && !s.subs.awaits(device) { // otherwise the snapshot may be that of an earlier request
				s.subs.Tell(ownset.FenceFact(number, device))
			}
			finished <- struct{}{}
		})
	}
	for range devices {
		select {
		case <-finished:
		case <-s.subs.Done():
			return
		}
	}
	s.subs.InTurn(func() { s.subs.Tell(ownset.FenceFact(number, "")) })
}
