package xsilink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/xsi"
)

// ownServer implements ownset.Server on the connection of a standby's present channel.
type ownServer struct {
	standby *standby
	// channelWait bounds the wait for a channel.
	channelWait time.Duration
}

// request runs send when it is its turn, and waits for the result.
func (s ownServer) request(ctx context.Context, class driver.Class, send func(context.Context, *ownChannel) error) error {
	waiting, cancel := context.WithTimeout(ctx, s.channelWait)
	defer cancel()
	ch, err := s.standby.awaitChannel(waiting)
	if err != nil {
		return err
	}
	return ch.await(ctx, class, func(ctx context.Context) error { return send(ctx, ch) })
}

// await is afterBackOff for a caller that waits. If the wait ends early, it withdraws the request, or returns
// ownset.ErrNoResponse because send has begun. send may then still be running.
func (l *link) await(ctx context.Context, class driver.Class, send func(context.Context) error) error {
	result := make(chan error, 1)
	var decided atomic.Bool // by sending or by withdrawing, whichever comes first
	sendUnlessWithdrawn := func(ctx context.Context) {
		if !decided.Swap(true) {
			result <- send(ctx)
		}
	}
	l.afterBackOff(class, forRefreshing, sendUnlessWithdrawn, func(err error) { result <- err })
	var cause error
	select {
	case err := <-result:
		return err
	case <-l.Done():
		cause = driver.ErrClosed
	case <-ctx.Done():
		cause = ctx.Err()
	}
	if sent := decided.Swap(true); sent {
		return fmt.Errorf("%w: %w", ownset.ErrNoResponse, cause)
	}
	return cause
}

func (s ownServer) Subscribe(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
	var made *xsi.Subscription
	err := s.request(ctx, driver.Watching, func(ctx context.Context, ch *ownChannel) (err error) {
		made, err = ch.subs.post(ctx, user, []xsi.Package{p})
		return err
	})
	if err != nil {
		return nil, err
	}
	return made, nil
}

func (s ownServer) Refresh(ctx context.Context, class driver.Class, id string) (*xsi.Subscription, error) {
	var granted *xsi.Subscription
	err := s.request(ctx, class, func(ctx context.Context, ch *ownChannel) (err error) {
		began := time.Now()
		granted, err = ch.client.RefreshSubscription(ctx, id, *ch.expires())
		return ch.took(began, err)
	})
	if err != nil {
		return nil, err
	}
	return granted, nil
}

func (s ownServer) Unsubscribe(ctx context.Context, id string) error {
	return s.request(ctx, driver.Watching, func(ctx context.Context, ch *ownChannel) error {
		return ch.took(time.Now(), ch.client.Unsubscribe(ctx, id))
	})
}

func (s ownServer) List(ctx context.Context) ([]xsi.Subscription, error) {
	ch, err := s.standby.awaitChannel(ctx)
	if err != nil {
		return nil, err
	}
	all, err := ch.subscriptionsOf(ctx, ch.o.ApplicationID)
	// Another switch of the cluster can have the same login and application.
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return x.ChannelSetID != ch.o.SetID }), err
}

func (ownServer) Refused(err error) bool { return refused(err) }

// subscriptionsOf lists those of an application. If one list is too long, it requests one for each package.
func (l *link) subscriptionsOf(ctx context.Context, application string) (all []xsi.Subscription, err error) {
	all, err = l.client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: application})
	if tooLong(err) {
		err = nil
		for _, p := range append([]xsi.Package{xsi.PackageCallCenterQueue, xsi.PackageRoutePointQueue}, l.o.Packages...) {
			part, partErr := l.client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: application, Event: p})
			all = append(all, part...)
			err = errors.Join(err, partErr)
		}
	}
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return x.ApplicationID != application }), err
}
