package ownset

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/xsi"
	"golang.org/x/sync/errgroup"
)

// Server sends requests for the node's own application. A class is the request's priority. A request
// that was sent, and is no longer waited for, fails with xsp.ErrNoResponse.
type Server interface {
	Subscribe(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error)
	Refresh(ctx context.Context, class driver.Priority, id string) (*xsi.Subscription, error)
	Unsubscribe(ctx context.Context, id string) error
	List(ctx context.Context) ([]xsi.Subscription, error)
	// LacksService follows a refused subscription to a user whose calls are subscribed. It reports whether no limit
	// can have caused that.
	LacksService(ctx context.Context, user string, p xsi.Package) (bool, error)
	// Refused reports whether an error would recur however often its request were repeated.
	Refused(error) bool
}

// Cluster is what a Set needs of its node.
type Cluster interface {
	// Watch calls f with the switch's applied facts, and with nil for a Raft snapshot. f must not wait.
	Watch(f func(*fsmpb.Fact)) (stop func())
	// StoredValues returns the switch's notes.
	StoredValues() map[string]string
	// MayMirror reports whether the node has caught up, and the active link has made its own subscriptions.
	MayMirror() bool
	// RequestRound has the active link commit a barrier for each device, and reports whether it was asked.
	RequestRound(ctx context.Context, number uint64, devices []string) bool
}

// Options describe a Set. All must be set, unless they say otherwise.
type Options struct {
	Server  Server
	Cluster Cluster
	// SnapshotWait is how long a snapshot may follow the response to its refresh.
	SnapshotWait time.Duration
	// Audit is the period of the comparison with the server's list; 0: only when a channel opens.
	Audit  time.Duration
	Logger hclog.Logger
}

const (
	// sweepEvery is the pause between two searches for work.
	sweepEvery = 250 * time.Millisecond
	// atOnce is how many devices are subscribed or sent with a barrier at the same time.
	atOnce = 32
)

// Set is a node's subscriptions to one switch. It is safe for concurrent use.
type Set struct {
	o Options
	// listed is closed once the server's subscriptions are known.
	listed chan struct{}
	pace   *pace

	mu      sync.Mutex
	devices map[string]*device
	byUser  map[string]*device
	byID    map[string]*subscription
	// changing has a channel for each device whose subscriptions are being changed. It is closed afterwards.
	changing map[string]chan struct{}
	// unused has the subscriptions that the server lists, and that no device has.
	unused   map[subject]unusedSubscription
	renewals xsi.Renewals
	// auditAt is when the next audit is due.
	auditAt time.Time

	// targets are those of the active link, by device.
	targets map[string]Target
	// targetsLoaded is false until they have been read from the state, and again after a Raft snapshot.
	targetsLoaded bool
	// limited is Status.Limited.
	limited bool
	// pausedUntil is when a standby may make subscriptions again after a failure.
	pausedUntil time.Time

	// intactSince is since when all of the set's events come to this node; zero: some may be lost.
	intactSince time.Time
	arrivals    arrivals
	epoch       uint64 // of the last applied fact
	round       *round // nil: none is under way
	feed        *Feed  // nil: this node has no active link

	record     *evidence.Record // may be nil
	difference Difference
}

// device is the subscriptions to one device's user.
type device struct {
	name, user string
	// subscriptions begins with that of the calls.
	subscriptions []*subscription
	// mirrors is true if they are those of the device's Target, apart from lacking.
	mirrors bool
	// lacking has the Target's packages whose services the user lacks. They have no events.
	lacking []xsi.Package
	// pausedUntil is when a standby may subscribe again after a refusal at a limit.
	pausedUntil time.Time

	pairs pairing.Device[counted]
	// partial is the last fact of an event whose other facts are not committed yet; nil: there is none.
	partial *fsmpb.Fact
	// barrierAt is the start of the last barrier that succeeded. No earlier event is missing without notice.
	barrierAt time.Time
	// differedAt is when its events last differed from the Raft log's; zero: never.
	differedAt time.Time
	// retry paces rounds that achieve nothing.
	retry backOff

	// entry is nil while the device is unfed.
	entry *entry
}

// counted is one side's copy of an event.
type counted struct {
	at time.Time
	// event and arrival are set for a received event, and fact for a committed one.
	event   *xsi.SubscriptionEvent
	arrival uint64
	fact    *fsmpb.Fact
}

// New returns an empty Set, which receives no events yet.
func New(o Options) *Set {
	return &Set{
		o:        o,
		listed:   make(chan struct{}),
		pace:     newPace(),
		devices:  make(map[string]*device),
		byUser:   make(map[string]*device),
		byID:     make(map[string]*subscription),
		changing: make(map[string]chan struct{}),
		targets:  make(map[string]Target),
		arrivals: newArrivals(),
	}
}

// Run maintains the subscriptions and their cover until ctx ends.
func (s *Set) Run(ctx context.Context) {
	unwatch := s.o.Cluster.Watch(s.applied)
	defer unwatch()
	var sweeps sync.WaitGroup
	for _, sweep := range []func(context.Context){s.audit, s.renew, s.mirror, s.runRounds} {
		sweeps.Go(func() {
			for ctx.Err() == nil {
				sweep(ctx)
				clock.Sleep(ctx, sweepEvery)
			}
		})
	}
	sweeps.Wait()
}

// Interrupt notes that events may not reach this node. Positions stay known, but no device is covered until a
// barrier after Resume has shown that it lacks no event.
func (s *Set) Interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intactSince = time.Time{}
}

// Resume notes that the node's channel is the only one of its set. record counts the comparisons from now on.
func (s *Set) Resume(record *evidence.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.record = record
	if s.intactSince.IsZero() {
		s.intactSince = time.Now()
		s.auditAt = time.Time{} // the subscriptions may have been lost with the channel
	}
}

// isConfirmed reports whether a barrier has shown that a device's events arrive. The caller holds the lock.
func (s *Set) isConfirmed(d *device) bool {
	return !s.intactSince.IsZero() && d.barrierAt.After(s.intactSince)
}

// continues reports whether the device's backlog continues the Raft log. It is covered if it is also confirmed.
func (d *device) continues() bool {
	return d.mirrors && d.pairs.Covers() && time.Since(d.differedAt) >= differsFor
}

// each calls f for all items, atOnce of them at a time.
func each[T any](items []T, f func(T)) {
	var calls errgroup.Group
	calls.SetLimit(atOnce)
	for _, item := range items {
		calls.Go(func() error {
			f(item)
			return nil
		})
	}
	_ = calls.Wait()
}
