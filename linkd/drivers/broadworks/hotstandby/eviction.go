package hotstandby

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
	"golang.org/x/sync/semaphore"
)

// At the server's limit on subscriptions, the active link's come first. It deletes those of other nodes
// itself, because they may be dead.

const (
	// victimsFor is how long a list of other nodes' subscriptions is used.
	victimsFor = 5 * time.Second
	// maxFutile bounds the evictions for one subscription. A standby can take the room that one has made.
	maxFutile = 3
)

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
	e.access.Release(1)
	for try := 0; try < maxFutile && e.needsRoom(ctx, subject{user, p}, err); try++ {
		made, err = e.evictAndSubscribe(ctx, user, p)
	}
	return made, err
}

// needsRoom reports whether an eviction may help a subscription that has had some result. Without a rival, it harms no
// standby unless the test for a limit fails.
func (e *evictor) needsRoom(ctx context.Context, x subject, result error) bool {
	if !xsp.Refused(result) || errors.Is(result, xsi.ErrNotFound) || e.access.Acquire(ctx, 1) != nil {
		return false
	}
	defer e.access.Release(1)
	if !e.mayEvictFor(x) {
		return false
	}
	if rivals, _ := e.path.rivals(ctx, x); len(rivals) > 0 {
		return true
	}
	user := e.feed.UserWith(e.path.o.Users.PersonPackages()[0])
	return user == "" || xsp.Refused(e.server.testRoom(ctx, user))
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
	victim := e.chooseVictim(ctx, subject{user, p})
	if victim == "" || !e.path.conn.Commits() { // a deposed leader would evict its successor
		return e.server.Subscribe(ctx, user, p)
	}
	evictErr := e.server.Unsubscribe(ctx, victim)
	made, err := e.server.Subscribe(ctx, user, p)
	e.path.conn.WithEventLock(func() { e.path.conn.Emit(ownset.EvictionFact(victim)) })
	if evictErr == nil && xsp.Refused(err) {
		e.futile[subject{user, p}]++
	}
	return made, err
}

// chooseVictim returns the ID of a rival, or else of any other application's subscription, or "".
func (e *evictor) chooseVictim(ctx context.Context, x subject) string {
	if rivals, _ := e.path.rivals(ctx, x); len(rivals) > 0 { // after an error there are none
		return rivals[0].SubscriptionID
	}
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
	for _, application := range e.path.otherApplications() {
		e.victims, _ = e.path.ofThisSwitch(ctx, e.path.conn, application) // after an error, the audit tries the subscription again
		if len(e.victims) > 0 {
			break
		}
	}
	slices.SortFunc(e.victims, func(a, b xsi.Subscription) int { return strings.Compare(a.TargetID, b.TargetID) })
	e.listedAt = time.Now()
}
