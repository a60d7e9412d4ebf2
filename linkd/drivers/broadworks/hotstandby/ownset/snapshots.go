package ownset

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// lateSnapshots is how long a snapshot may still come after its request was abandoned.
const lateSnapshots = 30 * time.Second

// request awaits one snapshot.
type request struct {
	// feed is to receive the snapshot; nil: none is.
	feed *Feed
	// done is called once, under the Set's lock.
	done func(arrived bool)
}

func ignoreSnapshot() *request { return &request{done: func(bool) {}} }

// queuePhase says which request a subscription's next snapshot answers.
type queuePhase int

const (
	// inStep means the oldest open one, if there is any.
	inStep queuePhase = iota
	// owed means an abandoned one. A new request could be completed too early by that snapshot.
	owed
	// draining is owed with open requests, whose snapshots may be lost too. A further request would give them its own
	// snapshot and time out in their place, which would prolong the phase each time.
	draining
)

// snapshots has a subscription's requests. A snapshot does not name its request. But the n-th snapshot cannot be
// older than the n-th request, in whichever order the server handles them.
type snapshots struct {
	// open has the requests that are awaited, oldest first.
	open []*request
	// abandoned counts those whose snapshots may still come, until lateUntil.
	abandoned int
	lateUntil time.Time
}

func (q *snapshots) phase() queuePhase {
	switch {
	case q.abandoned == 0 || !q.mayBeLate():
		return inStep
	case len(q.open) == 0:
		return owed
	}
	return draining
}

// mayBeLate reports whether a snapshot without an open request can be that of an abandoned one.
func (q *snapshots) mayBeLate() bool { return time.Now().Before(q.lateUntil) }

// oldest returns the oldest open request, or nil.
func (q *snapshots) oldest() *request {
	if len(q.open) == 0 {
		return nil
	}
	return q.open[0]
}

// finish ends a request, unless it has ended.
func (q *snapshots) finish(r *request, arrived bool) {
	if i := slices.Index(q.open, r); i >= 0 {
		q.open = slices.Delete(q.open, i, i+1)
		r.done(arrived)
	}
}

// abandon ends a request whose snapshot may yet come, unless it has ended.
func (q *snapshots) abandon(r *request) {
	if !slices.Contains(q.open, r) {
		return
	}
	if !q.mayBeLate() {
		q.abandoned = 0
	}
	q.abandoned++
	q.lateUntil = time.Now().Add(lateSnapshots)
	q.finish(r, false)
}

// noteLate takes a snapshot that no open request awaits.
func (q *snapshots) noteLate() { q.abandoned = max(q.abandoned-1, 0) }

// noteLoss abandons all requests but the newest, because their snapshots may be among the lost events. A
// feed that awaits one gets the next.
func (q *snapshots) noteLoss() {
	for len(q.open) > 1 {
		q.open[1].feed = cmp.Or(q.open[1].feed, q.open[0].feed)
		q.abandon(q.open[0])
	}
}

// snapshotPhase returns the latest phase among a device's subscriptions.
func (d *device) snapshotPhase() (phase queuePhase) {
	for _, sub := range d.subscriptions {
		phase = max(phase, sub.snapshots.phase())
	}
	return phase
}

// limitWait abandons a request after Options.SnapshotWait.
func (s *Set) limitWait(sub *subscription, r *request) {
	time.AfterFunc(s.o.SnapshotWait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		sub.snapshots.abandon(r)
	})
}

// refresh renews a subscription, and returns with the response. r awaits the snapshot, if the package has one.
func (s *Set) refresh(ctx context.Context, class driver.Priority, sub *subscription, r *request) error {
	if sub.hasSnapshots() {
		s.mu.Lock()
		sub.snapshots.open = append(sub.snapshots.open, r)
		s.mu.Unlock()
	}
	requestedAt := time.Now()
	granted, err := s.o.Server.Refresh(ctx, class, sub.id)
	s.pace.note(err)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil:
		sub.refreshedAt = requestedAt
		s.noteGrant(sub, granted)
		s.limitWait(sub, r)
	case mayHaveSucceeded(err):
		sub.snapshots.abandon(r)
	default:
		sub.snapshots.finish(r, false)
	}
	if s.o.Server.Refused(err) {
		s.ended(sub.id)
		s.doubtOthers(sub)
	}
	return err
}

// doubtOthers follows the loss of a subscription without a notice, because the server may have lost them all. An
// audit checks them, and the device's next barrier its settings. A setting's own loss starts no check, or a server
// that refreshes none would cause endless ones. The caller holds the lock.
func (s *Set) doubtOthers(lost *subscription) {
	if !lost.hasSnapshots() {
		return
	}
	s.auditAt = time.Time{}
	for _, sub := range lost.device.subscriptions {
		sub.refreshedAt = time.Time{}
	}
}

// mayHaveSucceeded reports whether the server may have carried out a request that failed: the response
// was lost, is late, or is a gateway's. Any overload counts as a refusal, or each would bar its user's barriers.
func mayHaveSucceeded(err error) bool {
	_, wasAttempted := errors.AsType[*xsi.RequestError](err)
	_, hasStatus := errors.AsType[*xsi.StatusError](err)
	if wasAttempted || hasStatus {
		return !xsi.NotObeyed(err) && !errors.Is(err, xsi.ErrOverload)
	}
	return errors.Is(err, xsp.ErrNoResponse)
}
