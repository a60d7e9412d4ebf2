package ownset

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

const (
	// overdueAfter is the age from which an unpaired event causes a round. The round decides whether it is missing.
	overdueAfter = 2 * time.Second
	// maxRoundPause bounds the pause between a device's rounds while they achieve nothing.
	maxRoundPause = 4 * time.Second
	// roundWaits, times Options.SnapshotWait, bounds the wait for the active link's barriers.
	roundWaits = 3
	// roundRequests is what a round costs for one user: three barriers, of which the active link passes one, of two packages.
	roundRequests = 6
)

// round is a pairing round for up to atOnce devices.
type round struct {
	number uint64
	// epoch is that of the last fact before it. A later epoch will not commit its barriers.
	epoch uint64
	// logged is closed when the active link has committed all the barriers that it will.
	logged chan struct{}
}

// backOff doubles the pause between attempts. Its zero value permits one at once.
type backOff struct {
	pause     time.Duration
	notBefore time.Time
}

func (b *backOff) attempt() {
	b.notBefore = time.Now().Add(b.pause)
	b.pause = min(max(2*b.pause, sweepEvery), maxRoundPause)
}

// runRounds takes each device that needs it through one round. A slowed standby makes its rounds smaller, because the
// active link sends its share of the requests at once.
func (s *Set) runRounds(ctx context.Context) {
	for due := s.dueDevices(); len(due) > 0 && ctx.Err() == nil; {
		perSecond := int(min(s.pace.rate()/roundRequests, atOnce))
		devices := due[:min(max(perSecond, 1), len(due))]
		due = due[len(devices):]
		s.pace.wait(ctx, roundRequests*len(devices))
		each(devices, func(d *device) { s.confirm(ctx, d) })
		s.awaitActiveLink(ctx, devices)
		each(devices, func(d *device) { s.finishRound(ctx, d) })
	}
}

// dueDevices lists the devices that lack cover or have an overdue event. It also enforces maxBacklog.
func (s *Set) dueDevices() (due []*device) {
	s.mu.Lock()
	defer s.mu.Unlock()
	unpaired, now := 0, time.Now()
	for _, d := range s.devices {
		unpaired += len(d.pairs.Backlog()) + len(d.pairs.Owed())
		switch {
		case d.pairs.Covers() && s.isConfirmed(d) && !d.hasOverdue():
			d.retry = backOff{}
		case d.mirrors && !s.intactSince.IsZero() && !now.Before(d.retry.notBefore):
			d.retry.attempt()
			due = append(due, d)
		}
	}
	if unpaired > maxBacklog {
		s.breakAll()
	}
	return due
}

func (d *device) hasOverdue() bool { return isOverdue(d.pairs.Backlog()) || isOverdue(d.pairs.Owed()) }

func isOverdue(unpaired []pairing.Event[counted]) bool {
	return len(unpaired) > 0 && time.Since(unpaired[0].Value.at) >= overdueAfter
}

// confirm shows that a device's events arrive, and reveals any that were lost in an interruption.
func (s *Set) confirm(ctx context.Context, d *device) {
	s.mu.Lock()
	confirmed := s.isConfirmed(d)
	s.mu.Unlock()
	if !confirmed {
		s.passBarrier(ctx, driver.PriorityIdle, d)
	}
}

// awaitActiveLink begins a round, and waits for the active link's barriers.
func (s *Set) awaitActiveLink(ctx context.Context, devices []*device) {
	r, names := s.beginRound(devices)
	if len(names) == 0 || !s.o.Cluster.RequestRound(ctx, r.number, names) {
		return
	}
	select {
	case <-r.logged:
	case <-time.After(roundWaits * s.o.SnapshotWait):
	case <-ctx.Done():
	}
}

func (s *Set) beginRound(devices []*device) (r *round, names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range devices {
		if s.isConfirmed(d) && (!d.pairs.Covers() || d.hasOverdue()) {
			d.pairs.Begin()
			names = append(names, d.name)
		}
	}
	s.round = &round{number: rand.Uint64(), epoch: s.epoch, logged: make(chan struct{})}
	return s.round, names
}

// advanceRound takes an applied fact. The caller holds the lock.
func (s *Set) advanceRound(f *fsmpb.Fact) {
	s.epoch = f.Epoch
	r := s.round
	if r == nil {
		return
	}
	isBarrier := f.GetProbe().GetRound() == r.number
	switch d := s.devices[f.Target]; {
	case isBarrier && d != nil:
		d.pairs.Logged()
	case isBarrier && f.Target == "", !isBarrier && f.Epoch != r.epoch:
		close(r.logged)
		s.round = nil
	}
}

// finishRound passes this node's barrier, if the active link has committed its own.
func (s *Set) finishRound(ctx context.Context, d *device) {
	s.mu.Lock()
	logged := d.pairs.AwaitsBarrier()
	s.mu.Unlock()
	hasPassed := logged && s.passBarrier(ctx, driver.PriorityIdle, d)
	s.mu.Lock()
	defer s.mu.Unlock()
	defer d.pairs.Abandon()
	switch {
	case hasPassed && d.snapshotPhase() == inStep:
		missing, surplus := d.pairs.Finish()
		s.noteDifference(d, missing, surplus)
	case logged: // the active link receives the device's events, and this node may not
		d.barrierAt = time.Time{}
	}
}

// noteDifference counts each missing event, as a differing one if this node has another in its place. The
// caller holds the lock.
func (s *Set) noteDifference(d *device, missing, surplus []pairing.Event[counted]) {
	if len(missing)+len(surplus) == 0 {
		return
	}
	for _, e := range missing[min(len(surplus), len(missing)):] {
		kind := "an event"
		if evidence.Device(e.Value.fact) != "" {
			kind = evidence.Kind(e.Value.fact)
		}
		s.record.Miss(fmt.Sprintf("%s at DN %s never came", kind, d.name))
	}
	for _, e := range surplus {
		s.record.Differ(fmt.Sprintf("%s at DN %s has no equal on the active link", e.Value.event.Data.EventType(), d.name))
	}
	if time.Since(s.difference.At) >= differsFor {
		s.o.Logger.Warn("hot standby differs from the active link: a failover could lose events of the affected devices until they match again", "device", d.name)
	}
	d.differedAt = time.Now()
	s.difference = Difference{Device: d.name, At: time.Now()}
}
