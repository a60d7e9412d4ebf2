package broadworks

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
	"golang.org/x/sync/errgroup"
)

const (
	// trialUsers is how many users a StandbyTrial subscribes to at once.
	trialUsers = 8
	// trialTime bounds the making of its subscriptions, and again their deletion.
	trialTime = 3 * time.Minute
	// trialPause is its pause after an overload without Retry-After.
	trialPause = 200 * time.Millisecond
)

// StandbyTrial describes a cluster that has yet to start.
type StandbyTrial struct {
	Settings *Settings
	// Application is the switch's application ID, and Nodes are the IDs of the nodes that would stand by.
	Application string
	Nodes       []string
	// Stations and Queues are user IDs.
	Stations, Queues []string
}

// Applications returns the nodes' application IDs.
func (t StandbyTrial) Applications() (ids []string) {
	for _, node := range t.Nodes {
		ids = append(ids, hotstandby.NamesOf(xsp.Names{ApplicationID: t.Application}, node).ApplicationID)
	}
	return ids
}

// Subscriptions returns how many subscriptions hot standby needs at most.
func (t StandbyTrial) Subscriptions() int {
	return len(t.Nodes) * (len(t.Stations)*len(t.Settings.personPackages()) + len(t.Queues))
}

// Run makes every channel and subscription that hot standby needs, and deletes them again. It returns nil if the
// server has accepted them all, apart from those of unknown users and of services that a user lacks.
func (t StandbyTrial) Run(ctx context.Context, client *xsi.Client) error {
	r := &trialRun{StandbyTrial: t, client: client}
	defer r.cleanUp(ctx)
	ctx, cancel := withTrialLimits(ctx)
	defer cancel()
	for _, application := range t.Applications() {
		if err := r.open(ctx, application); err != nil {
			return fmt.Errorf("open a channel as application %s: %w", application, err)
		}
	}
	users, failed := errgroup.WithContext(ctx)
	users.SetLimit(trialUsers)
	try := func(ids []string, packages ...xsi.Package) {
		for _, id := range ids {
			if failed.Err() == nil { // a request is never cancelled for another's failure, or its subscription would stay
				users.Go(func() error { return r.tryUser(ctx, id, packages) })
			}
		}
	}
	try(t.Stations, t.Settings.personPackages()...)
	try(t.Queues, xsi.PackageCallCenterQueue)
	if err := errors.Join(users.Wait(), ctx.Err()); err != nil {
		return err
	}
	return r.checkLoginsLimit(ctx)
}

// withTrialLimits returns a context whose requests wait for an overloaded server, for trialTime in all.
func withTrialLimits(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(parent, trialTime)
	return xsi.WithResend(ctx, func(overload error) bool {
		status, _ := errors.AsType[*xsi.StatusError](overload)
		select {
		case <-time.After(max(status.RetryAfter, trialPause)):
			return true
		case <-ctx.Done():
			return false
		}
	}), cancel
}

// trialRun is a running StandbyTrial.
type trialRun struct {
	StandbyTrial
	client *xsi.Client
	// sets has each node's names, and channels its channel. readers has their goroutines.
	sets     []xsp.Names
	channels []*xsi.EventChannel
	readers  sync.WaitGroup

	mu sync.Mutex
	// made has the IDs of the subscriptions.
	made []string
	// accepted is a station whose calls every node has subscribed to, or "".
	accepted string
	// refusal is the last one for a user's calls, or nil.
	refusal error
}

// open opens one node's channel. It would end those of a running cluster with the same application.
func (r *trialRun) open(ctx context.Context, application string) error {
	switch existing, err := r.client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: application}); {
	case err != nil:
		return err
	case hasApplication(existing, application):
		return errors.New("another cluster has subscriptions with that ID")
	}
	names := xsp.Names{SetID: "holdline:probe:" + rand.Text(), ApplicationID: application}
	wanted := xsi.Channel{ChannelSetID: names.SetID, ApplicationID: application, Expires: new(xsi.MinExpires)}
	channel, err := r.client.Open(ctx, wanted, xsi.ChannelOptions{Heartbeat: r.Settings.Heartbeat})
	if err != nil {
		return err
	}
	r.sets, r.channels = append(r.sets, names), append(r.channels, channel)
	r.readers.Go(func() { acknowledgeAll(context.WithoutCancel(ctx), channel) })
	return nil
}

func hasApplication(subscriptions []xsi.Subscription, application string) bool {
	return slices.ContainsFunc(subscriptions, func(s xsi.Subscription) bool { return s.ApplicationID == application })
}

// acknowledgeAll discards a channel's events until it is closed.
func acknowledgeAll(ctx context.Context, channel *xsi.EventChannel) {
	var responses errgroup.Group
	responses.SetLimit(trialUsers)
	_ = channel.Run(ctx, func(d xsi.Delivery) { // its end shows in the subscriptions' errors
		if e, ok := d.Document.(*xsi.SubscriptionEvent); ok {
			response := xsi.EventResponse{EventID: strings.Clone(e.EventID), StatusCode: xsi.StatusDelivered, Reason: "OK"}
			responses.Go(func() error { return channel.Respond(ctx, response) })
		}
	})
	_ = responses.Wait()
}

func (r *trialRun) subscribe(ctx context.Context, set xsp.Names, user string, p xsi.Package) (id string, err error) {
	wanted := xsi.Subscription{Event: p, Expires: new(xsi.MinExpires), ChannelSetID: set.SetID, ApplicationID: set.ApplicationID}
	made, err := r.client.Subscribe(ctx, xsi.UserTarget(user), wanted)
	if err != nil {
		return "", fmt.Errorf("subscribe application %s to %s of %s: %w", set.ApplicationID, p, user, err)
	}
	return made.SubscriptionID, nil
}

// subscribeAll subscribes every node to a user's package. It returns how many the server has accepted.
func (r *trialRun) subscribeAll(ctx context.Context, user string, p xsi.Package) (accepted int, err error) {
	for i, set := range r.sets {
		id, err := r.subscribe(ctx, set, user, p)
		if err != nil {
			return i, err
		}
		r.mu.Lock()
		r.made = append(r.made, id)
		r.mu.Unlock()
	}
	return len(r.sets), nil
}

// tryUser fails if a limit prevents one of a user's subscriptions. No error code shows a limit. But what one node may
// have, all must have, and a user that lacks a service still has room for another subscription to its calls.
func (r *trialRun) tryUser(ctx context.Context, user string, packages []xsi.Package) error {
	for i, p := range packages {
		accepted, err := r.subscribeAll(ctx, user, p)
		switch {
		case err == nil:
		case accepted > 0 || !xsp.Refused(err):
			return err
		case i == 0:
			r.mu.Lock()
			r.refusal = err
			r.mu.Unlock()
			return nil
		case !r.hasRoom(ctx, user):
			return err
		}
	}
	if packages[0] != xsi.PackageCallCenterQueue {
		r.mu.Lock()
		r.accepted = user
		r.mu.Unlock()
	}
	return nil
}

// checkLoginsLimit fails if the users that the server has refused altogether may have met a limit on the login.
func (r *trialRun) checkLoginsLimit(ctx context.Context) error {
	if r.refusal == nil || r.accepted != "" && r.hasRoom(ctx, r.accepted) {
		return nil
	}
	return r.refusal
}

// hasRoom reports whether a station can have one more subscription.
func (r *trialRun) hasRoom(ctx context.Context, station string) bool {
	id, err := r.subscribe(ctx, r.sets[0], station, hotstandby.SecondCallPackage(r.Settings.personPackages()))
	return err == nil && r.client.Unsubscribe(ctx, id) == nil
}

// cleanUp deletes the subscriptions and channels, also after a cancellation. Any that remain expire at the server.
func (r *trialRun) cleanUp(ctx context.Context) {
	ctx, cancel := withTrialLimits(context.WithoutCancel(ctx))
	defer cancel()
	var deletions errgroup.Group
	deletions.SetLimit(trialUsers)
	for _, id := range r.made {
		deletions.Go(func() error { return r.client.Unsubscribe(ctx, id) })
	}
	_ = deletions.Wait()
	for _, channel := range r.channels {
		_ = channel.Delete(ctx)
		channel.Close()
	}
	r.readers.Wait()
}
