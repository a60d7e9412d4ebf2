package ownset

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// A refresh makes the server send a snapshot, behind the subscription's earlier events. A barrier refreshes
// each subscription of a device that has snapshots. Once those have come, every earlier event has either
// arrived or shown as a hole.

// barrier is one that is under way, or has ended.
type barrier struct {
	device *device
	began  time.Time
	// feed is the one that existed when it began, or nil.
	feed *Feed
	// awaited counts its open requests. ended is closed when none is left.
	awaited int
	ended   chan struct{}
	phase   barrierPhase
}

// barrierPhase is the progress of a barrier.
type barrierPhase int

const (
	// passing means that snapshots are awaited, and none has failed.
	passing barrierPhase = iota
	// passed means that all have arrived.
	passed
	// failed means that one has not arrived in time.
	failed
)

// startBarrier returns with the responses to its refreshes. A feed that is given receives the snapshots.
func (s *Set) startBarrier(ctx context.Context, class driver.Priority, d *device, to *Feed) (f *barrier, err error) {
	f, subs := s.newBarrier(d)
	if f.awaited == 0 {
		return nil, errGone
	}
	results := make(chan error, len(subs))
	each(subs, func(sub *subscription) {
		results <- s.refresh(ctx, class, sub, &request{feed: to, done: func(arrived bool) { s.advanceBarrier(f, arrived) }})
	})
	for range subs {
		err = errors.Join(err, <-results)
	}
	return f, err
}

// newBarrier also returns the subscriptions to refresh. After an interruption, those include the settings', whose
// repeated events reveal any hole.
func (s *Set) newBarrier(d *device) (f *barrier, subs []*subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f = &barrier{device: d, began: time.Now(), feed: s.feed, ended: make(chan struct{})}
	for _, sub := range d.subscriptions {
		if sub.hasSnapshots() {
			f.awaited++
		}
		if sub.hasSnapshots() || sub.refreshedAt.Before(s.intactSince) {
			subs = append(subs, sub)
		}
	}
	return f, subs
}

// advanceBarrier takes the result of one request. The caller holds the lock.
func (s *Set) advanceBarrier(f *barrier, arrived bool) {
	f.awaited--
	if !arrived {
		f.phase = failed
	}
	if f.awaited > 0 {
		return
	}
	if f.phase == passing {
		f.phase = passed
		s.applyBarrier(f)
	}
	close(f.ended)
}

// applyBarrier confirms the device of a barrier that has passed. A copy that the Feed still expects will never come.
// The caller holds the lock.
func (s *Set) applyBarrier(f *barrier) {
	d := f.device
	if f.began.After(d.barrierAt) {
		d.barrierAt = f.began
	}
	if f.feed == s.feed && d.expectsCopies() {
		d.entry.debt.DropMissing()
		s.lose(d, "this node's events differ from those of the previous leader")
	}
}

// passBarrier runs a whole barrier, and reports whether all its snapshots have arrived.
func (s *Set) passBarrier(ctx context.Context, class driver.Priority, d *device) bool {
	s.mu.Lock()
	phase := d.snapshotPhase()
	s.mu.Unlock()
	if phase == draining {
		return false
	}
	f, err := s.startBarrier(ctx, class, d, nil)
	if err != nil {
		return false
	}
	select {
	case <-f.ended:
		return f.phase == passed
	case <-ctx.Done():
		return false
	}
}
