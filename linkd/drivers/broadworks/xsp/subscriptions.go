package xsp

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// expires is the time that is requested for channels and subscriptions, in seconds.
func (c *Conn) expires() int { return int(c.o.Expires / time.Second) }

// Subscribe makes a subscription under the connection's names.
func (c *Conn) Subscribe(ctx context.Context, user string, packages ...xsi.Package) (*xsi.Subscription, error) {
	wanted := xsi.Subscription{Expires: new(c.expires()), ChannelSetID: c.o.SetID, ApplicationID: c.o.ApplicationID}
	if len(packages) == 1 {
		wanted.Event = packages[0]
	} else {
		wanted.Packages = packages
	}
	began := time.Now()
	made, err := c.Client.Subscribe(ctx, xsi.UserTarget(user), wanted)
	if err == nil {
		made.Packages = wanted.Packages
	}
	return made, c.Observe(began, err)
}

// Refresh renews a subscription. The server then sends its snapshot, if its package has one.
func (c *Conn) Refresh(ctx context.Context, id string) (*xsi.Subscription, error) {
	began := time.Now()
	granted, err := c.Client.RefreshSubscription(ctx, id, c.expires())
	return granted, c.Observe(began, err)
}

// Unsubscribe deletes a subscription.
func (c *Conn) Unsubscribe(ctx context.Context, id string) error {
	return c.Observe(time.Now(), c.Client.Unsubscribe(ctx, id))
}

// SubscriptionsOf lists those of an application. If one list is too long, it requests one for each of a
// person's packages, and those of the queues.
func (c *Conn) SubscriptionsOf(ctx context.Context, application string, packages []xsi.Package) ([]xsi.Subscription, error) {
	all, err := c.Client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: application})
	if TooLong(err) {
		err = nil
		for _, p := range append([]xsi.Package{xsi.PackageCallCenterQueue, xsi.PackageRoutePointQueue}, packages...) {
			part, partErr := c.Client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: application, Event: p})
			all = append(all, part...)
			err = errors.Join(err, partErr)
		}
	}
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return x.ApplicationID != application }), err
}
