package ownset

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// A refresh makes the server send a snapshot, behind the subscription's earlier events. A fence refreshes
// each subscription of a device that has snapshots. Once those have come, every earlier event has either
// arrived or shown as a hole.

// lateSnapshots is how long a snapshot may still come after its request was given up.
const lateSnapshots = 30 * time.Second

// request awaits one snapshot.
type request struct {
	// feed is to receive the snapshot; nil: none is.
	feed *Feed
	// done is called once, under the Set's lock.
	done func(arrived bool)
}

// snapshots has a subscription's open requests, oldest first. A snapshot does not name its request. But the
// n-th snapshot cannot be older than the n-th request, in whichever order the server handles them.
type snapshots struct {
	requests []*request
	// givenUpAt is when a request was last given up.
	givenUpAt time.Time
	// overdue counts the abandoned requests, whose snapshots can pass for those of later ones. overdueAt is
	// when the last was abandoned.
	overdue   int
	overdueAt time.Time
}

func (q *snapshots) oldest() *request {
	if len(q.requests) == 0 {
		return nil
	}
	return q.requests[0]
}

// finish ends a request, unless it has ended.
func (q *snapshots) finish(r *request, arrived bool) {
	i := slices.Index(q.requests, r)
	if i < 0 {
		return
	}
	q.requests = slices.Delete(q.requests, i, i+1)
	if !arrived {
		q.givenUpAt = time.Now()
	}
	r.done(arrived)
}

// abandon gives up a request whose snapshot may yet come, unless it has ended.
func (q *snapshots) abandon(r *request) {
	if !slices.Contains(q.requests, r) {
		return
	}
	if !q.hasAbandoned() {
		q.overdue = 0
	}
	q.overdue++
	q.overdueAt = time.Now()
	q.finish(r, false)
}

// noteLoss abandons all requests but the newest, because their snapshots may be among the lost events. A
// feed that awaits one gets the next.
func (q *snapshots) noteLoss() {
	for len(q.requests) > 1 {
		q.requests[1].feed = cmp.Or(q.requests[1].feed, q.oldest().feed)
		q.abandon(q.oldest())
	}
}

func (q *snapshots) mayBeLate() bool { return time.Since(q.givenUpAt) < lateSnapshots }

// hasAbandoned reports whether the next snapshot may be that of an abandoned request.
func (q *snapshots) hasAbandoned() bool {
	return q.overdue > 0 && time.Since(q.overdueAt) < lateSnapshots
}

// awaitsLateSnapshot reports whether a fence of the device may end too early, and so is of no use to a round.
func (d *device) awaitsLateSnapshot() bool {
	return slices.ContainsFunc(d.subscriptions, func(sub *subscription) bool { return sub.snapshots.hasAbandoned() })
}

// isDraining reports whether a device has open requests behind an abandoned one. Their snapshots may be lost too.
// A further fence would give them its own and time out in their place, which would prolong the wait each time.
func (s *Set) isDraining(d *device) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(d.subscriptions, func(sub *subscription) bool {
		return sub.snapshots.hasAbandoned() && sub.snapshots.oldest() != nil
	})
}

// limitWait gives a request up after Options.SnapshotWait.
func (s *Set) limitWait(sub *subscription, r *request) {
	time.AfterFunc(s.o.SnapshotWait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		sub.snapshots.abandon(r)
	})
}

// refresh renews a subscription, and returns with the response. r awaits the snapshot, if the package has one.
func (s *Set) refresh(ctx context.Context, class driver.Class, sub *subscription, r *request) error {
	if sub.hasSnapshots() {
		s.mu.Lock()
		sub.snapshots.requests = append(sub.snapshots.requests, r)
		s.mu.Unlock()
	}
	granted, err := s.o.Server.Refresh(ctx, class, sub.id)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		sub.refreshedAt = time.Now()
		s.noteGrant(sub, granted)
		s.limitWait(sub, r)
		return nil
	}
	if mayHaveSucceeded(err) {
		sub.snapshots.abandon(r)
	}
	sub.snapshots.finish(r, false)
	if s.o.Server.Refused(err) {
		s.ended(sub.id)
	}
	return err
}

// mayHaveSucceeded reports whether the server may have carried out a request that failed: the response
// was lost, is late, or is a gateway's.
func mayHaveSucceeded(err error) bool {
	_, wasAttempted := errors.AsType[*xsi.RequestError](err)
	_, hasStatus := errors.AsType[*xsi.StatusError](err)
	if wasAttempted || hasStatus {
		return !xsi.NotObeyed(err)
	}
	return errors.Is(err, xsp.ErrNoResponse)
}

func ignoreSnapshot() *request { return &request{done: func(bool) {}} }

// fence is one that is under way.
type fence struct {
	device *device
	began  time.Time
	// feed is the one that existed when it began, or nil.
	feed *Feed
	// open counts the snapshots that are awaited, and missing those that have not arrived.
	open, missing int
	passed        chan bool
}

// startFence returns with the responses to its refreshes. The channel then brings the result. A feed that
// is given receives the snapshots.
func (s *Set) startFence(ctx context.Context, class driver.Class, d *device, to *Feed) (passed <-chan bool, err error) {
	f, subs := s.newFence(d)
	if f.open == 0 {
		return nil, errGone
	}
	results := make(chan error, len(subs))
	each(subs, func(sub *subscription) {
		results <- s.refresh(ctx, class, sub, &request{feed: to, done: func(arrived bool) { s.advanceFence(f, arrived) }})
	})
	for range subs {
		err = errors.Join(err, <-results)
	}
	return f.passed, err
}

// newFence also returns the subscriptions to refresh. After an interruption, those include the settings', whose
// repeated events reveal any hole.
func (s *Set) newFence(d *device) (f *fence, subs []*subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f = &fence{device: d, began: time.Now(), feed: s.feed, passed: make(chan bool, 1)}
	for _, sub := range d.subscriptions {
		if sub.hasSnapshots() {
			f.open++
			f.missing++
		}
		if sub.hasSnapshots() || sub.refreshedAt.Before(s.intactSince) {
			subs = append(subs, sub)
		}
	}
	return f, subs
}

// advanceFence takes the result of one request. The caller holds the lock.
func (s *Set) advanceFence(f *fence, arrived bool) {
	f.open--
	if arrived {
		f.missing--
	}
	if f.open > 0 {
		return
	}
	f.passed <- f.missing == 0
	if f.missing > 0 {
		return
	}
	d := f.device
	if f.began.After(d.fencedAt) {
		d.fencedAt = f.began
	}
	if f.feed == s.feed && d.debt.IsOpen() {
		d.debt.DropMissing()
		s.lose(d, "this node's events differ from those of the previous leader")
	}
}

// passFence runs a whole fence, and reports whether all its snapshots have arrived.
func (s *Set) passFence(ctx context.Context, class driver.Class, d *device) bool {
	if s.isDraining(d) {
		return false
	}
	passed, err := s.startFence(ctx, class, d, nil)
	if err != nil {
		return false
	}
	select {
	case ok := <-passed:
		return ok
	case <-ctx.Done():
		return false
	}
}
