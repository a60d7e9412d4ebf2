package hotstandby

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// server implements ownset.Server on the connection of a standby's present channel.
type server struct {
	standby *standby
	// channelWait bounds the wait for a channel.
	channelWait time.Duration
}

// channel waits for the standby's channel.
func (s server) channel(ctx context.Context) (*channel, error) {
	ctx, cancel := context.WithTimeout(ctx, s.channelWait)
	defer cancel()
	return s.standby.awaitChannel(ctx)
}

// request runs send when it is its turn, and waits for the result.
func (s server) request(ctx context.Context, class driver.Priority, send func(context.Context, *channel) error) error {
	ch, err := s.channel(ctx)
	if err != nil {
		return err
	}
	return ch.conn.Await(ctx, class, func(ctx context.Context) error { return send(ctx, ch) })
}

func (s server) Subscribe(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
	var made *xsi.Subscription
	err := s.request(ctx, driver.PriorityMonitor, func(ctx context.Context, ch *channel) (err error) {
		made, err = ch.conn.Subscribe(ctx, user, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	return made, nil
}

func (s server) Refresh(ctx context.Context, class driver.Priority, id string) (*xsi.Subscription, error) {
	var granted *xsi.Subscription
	err := s.request(ctx, class, func(ctx context.Context, ch *channel) (err error) {
		granted, err = ch.conn.Refresh(ctx, id)
		return err
	})
	if err != nil {
		return nil, err
	}
	return granted, nil
}

func (s server) Unsubscribe(ctx context.Context, id string) error {
	return s.request(ctx, driver.PriorityMonitor, func(ctx context.Context, ch *channel) error {
		return ch.conn.Unsubscribe(ctx, id)
	})
}

func (s server) List(ctx context.Context) ([]xsi.Subscription, error) {
	ch, err := s.standby.awaitChannel(ctx)
	if err != nil {
		return nil, err
	}
	names := ch.conn.Options().Names
	all, err := ch.conn.SubscriptionsOf(ctx, names.ApplicationID, ch.path.o.Users.PersonPackages())
	// Another switch of the cluster can have the same login and application.
	return slices.DeleteFunc(all, func(x xsi.Subscription) bool { return x.ChannelSetID != names.SetID }), err
}

func (server) Refused(err error) bool { return xsp.Refused(err) }
