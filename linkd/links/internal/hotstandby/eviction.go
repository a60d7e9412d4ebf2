package hotstandby

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/linkd/links/internal/xsp"
	"github.com/holdline/holdline/transport/xsi"
	"golang.org/x/sync/semaphore"
)

// At the server's limit on subscriptions, the active link's come first. It deletes those of other nodes
// itself, because they may be dead.
//
// A limit can apply to the login, or to each user and package. Another node's subscription to the same user and
// package, a rival, makes room under either, and shows that the user has the service.
//
// No error code tells a limit from a missing service. So without a rival, the link first tries a subscription
// that only a limit can prevent, and harms no standby if that succeeds.

const (
	// victimsFor is how long a list of other nodes' subscriptions is used.
	victimsFor = 5 * time.Second
	// maxFutile bounds the evictions for one subscription. A standby can take the room that one has made.
	maxFutile = 3
)

// subject is one package of one user.
type subject struct {
	user  string
	event xsi.Package
}

// evictor makes the subscriptions of an active link. It is safe for concurrent use.
type evictor struct {
	path   *path
	server server
	feed   *ownset.Feed
	// access is shared by ordinary subscriptions. An eviction has all of it, so that none takes the room that it makes.
	// That also guards the other fields.
	access *semaphore.Weighted

	// victims are subscriptions of another application, as of listedAt.
	victims  []xsi.Subscription
	listedAt time.Time
	// futile counts how often the server has refused a subscription even after an eviction.
	futile map[subject]int
}

func newEvictor(p *path, server server, feed *ownset.Feed) *evictor {
	return &evictor{path: p, server: server, feed: feed, access: semaphore.NewWeighted(math.MaxInt32), futile: make(map[subject]int)}
}

// subscribe implements ownset.Subscriber.
func (e *evictor) subscribe(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
	if err := e.access.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	made, err := e.server.Subscribe(ctx, user, p)
	mayEvict := xsp.Refused(err) && !errors.Is(err, xsi.ErrNotFound) && e.mayEvictFor(subject{user, p})
	needsRoom := mayEvict && (e.findRival(ctx, user, p) != "" || e.isAtLimit(ctx))
	e.access.Release(1)
	if !needsRoom {
		return made, err
	}
	for range maxFutile {
		made, err = e.evictAndSubscribe(ctx, user, p)
		if !xsp.Refused(err) {
			break
		}
	}
	return made, err
}

func (e *evictor) mayEvictFor(x subject) bool {
	noVictims := len(e.victims) == 0 && time.Since(e.listedAt) < victimsFor
	return e.futile[x] < maxFutile && !noVictims
}

// evictAndSubscribe repeats a subscription in the place of another node's.
func (e *evictor) evictAndSubscribe(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
	if err := e.access.Acquire(ctx, math.MaxInt32); err != nil {
		return nil, err
	}
	defer e.access.Release(math.MaxInt32)
	victim := e.findRival(ctx, user, p)
	if victim == "" {
		victim = e.nextVictim(ctx)
	}
	if victim == "" || !e.path.conn.Commits() { // a deposed leader would evict its successor
		return e.server.Subscribe(ctx, user, p)
	}
	evictErr := e.server.Unsubscribe(ctx, victim)
	made, err := e.server.Subscribe(ctx, user, p)
	e.path.conn.InTurn(func() { e.path.conn.Tell(ownset.EvictionFact(victim)) })
	if evictErr == nil && xsp.Refused(err) {
		e.futile[subject{user, p}]++
	}
	return made, err
}

// otherApplications lists the cluster's other applications in the order of their eviction: the shared one, those
// of silent nodes, and then the nodes' from the last on.
func (e *evictor) otherApplications() []string {
	state := e.path.o.State
	nodes := state.Host().Nodes()
	slices.Reverse(nodes)
	applications := []string{e.path.o.Shared.ApplicationID}
	for _, node := range slices.Concat(state.UnheardNodes(), nodes) {
		if node != state.Node() {
			applications = append(applications, NamesOf(e.path.o.Shared, node).ApplicationID)
		}
	}
	return applications
}

// findRival returns the ID of another application's subscription to a user and package, or "".
func (e *evictor) findRival(ctx context.Context, user string, p xsi.Package) string {
	listed, _ := e.path.conn.Client.Subscriptions(ctx, xsi.SubscriptionQuery{TargetID: user}) // after an error there is none
	for _, application := range e.otherApplications() {
		for _, x := range listed {
			hasPackage := x.Event == p || slices.Contains(x.Packages, p)
			if hasPackage && x.ApplicationID == application && e.path.isOfThisSwitch(x) {
				return x.SubscriptionID
			}
		}
	}
	return ""
}

// nextVictim returns the ID of any other application's subscription, or "".
func (e *evictor) nextVictim(ctx context.Context) string {
	e.listVictims(ctx)
	if len(e.victims) == 0 {
		return ""
	}
	victim := e.victims[0].SubscriptionID
	e.victims = e.victims[1:]
	if len(e.victims) == 0 {
		e.listedAt = time.Time{} // the next application may have more
	}
	return victim
}

// listVictims finds the first other application that has subscriptions. Its users lose their cover one after the other.
func (e *evictor) listVictims(ctx context.Context) {
	if time.Since(e.listedAt) < victimsFor {
		return
	}
	for _, application := range e.otherApplications() {
		e.victims, _ = e.path.ofThisSwitch(ctx, e.path.conn, application) // after an error, the audit tries the subscription again
		if len(e.victims) > 0 {
			break
		}
	}
	slices.SortFunc(e.victims, func(a, b xsi.Subscription) int { return strings.Compare(a.TargetID, b.TargetID) })
	e.listedAt = time.Now()
}

// isAtLimit subscribes a monitored user to a second package of calls, and deletes that subscription again.
func (e *evictor) isAtLimit(ctx context.Context) bool {
	second := xsi.PackageBasicCall
	if e.path.o.Users.PersonPackages()[0] == second {
		second = xsi.PackageStandardCall
	}
	user := e.feed.UserWith(e.path.o.Users.PersonPackages()[0])
	if user == "" {
		return true
	}
	made, err := e.server.Subscribe(ctx, user, second)
	if err == nil {
		_ = e.server.Unsubscribe(ctx, made.SubscriptionID) // otherwise an audit deletes it
	}
	return xsp.Refused(err)
}
