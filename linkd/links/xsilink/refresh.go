package xsilink

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A snapshot of a device is an event in its stream: BroadWorks sends one after a
// subscription, after a refresh of it, which is how one is asked for, and by itself
// when it lost updates. The list that can be asked for directly races with the events
// and is not used.

// ask is a snapshot that is awaited.
type ask struct {
	began uint64 // the last fact before the request
	limit driver.Timer
	done  func(ok bool)
}

// solicited is how long after a refresh a snapshot still counts as asked for.
const solicited = 30 * time.Second

// refresh refreshes the subscription of a device when it is its turn, for the snapshot that
// follows.
func (s *subscriptions) refresh(device string, done func(ok bool)) { s.refreshAs(device, false, done) }

// refreshAs is refresh. An audit explains only the snapshot that it waits for: audits recur so
// often that they would otherwise hide every unsolicited snapshot of a busy user.
func (s *subscriptions) refreshAs(device string, audit bool, done func(ok bool)) {
	s.afterBackOff(driver.Background, forRefreshing, func(ctx context.Context) {
		id, ok := s.Name(device)
		if !ok {
			s.InTurn(func() { done(false) })
			return
		}
		a := &ask{done: done}
		s.InTurn(func() {
			a.began = s.Last()
			s.asked[device] = append(s.asked[device], a)
			if !audit {
				s.askedAt[device] = time.Now()
			}
		})
		err := s.renewNow(ctx, device, id)
		s.InTurn(func() {
			if err != nil {
				s.unask(device, a)
			} else if slices.Contains(s.asked[device], a) {
				a.limit = s.After(s.o.RequestTimeout, func() {
					s.log.Warn("no snapshot followed a refresh in time", "device", device, "limit", s.o.RequestTimeout)
					s.InTurn(func() { s.unask(device, a) })
				})
			}
		})
	}, func(error) { done(false) })
}

// unask gives up a snapshot that is awaited, unless it came.
func (s *subscriptions) unask(device string, a *ask) {
	i := slices.Index(s.asked[device], a)
	if i < 0 {
		return
	}
	if s.asked[device] = slices.Delete(s.asked[device], i, i+1); len(s.asked[device]) == 0 {
		delete(s.asked, device)
	}
	s.askedAt[device] = time.Now() // it may still come
	if s.overdue[device] == nil {
		s.overdue[device] = a
	}
	a.done(false)
}

// wasAsked tells whether a snapshot of a device may be one that was asked for.
func (s *subscriptions) wasAsked(device string, now time.Time) bool {
	at, ok := s.askedAt[device]
	return ok && now.Sub(at) < solicited || len(s.asked[device]) > 0
}

// awaits reports whether a device's last refresh has brought no snapshot yet.
func (s *subscriptions) awaits(device string) bool {
	return len(s.asked[device]) > 0 || s.overdue[device] != nil
}

// complete makes the fact of a snapshot that came. Other users' events can overtake it, so its span
// begins at the oldest request that it may answer.
func (s *subscriptions) complete(d *fsmpb.DeviceSnapshot) []*fsmpb.Fact {
	d.Began, d.CallsKnown = s.Last(), true
	for _, a := range s.asked[d.Device] {
		d.Began = min(d.Began, a.began)
	}
	if a := s.overdue[d.Device]; a != nil {
		d.Began = min(d.Began, a.began)
	}
	return []*fsmpb.Fact{driver.SnapshotFact(d)}
}

// came tells those who await a snapshot of a device that it is handed on.
func (s *subscriptions) came(device string) {
	list := s.asked[device]
	delete(s.asked, device)
	delete(s.overdue, device)
	if len(list) > 1 { // each request has its own snapshot
		s.overdue[device] = list[1]
	}
	for _, a := range list {
		a.limit.Stop()
		a.done(true)
	}
}

var errOther = errors.New("the device's subscription has been replaced")

// renewNow gives a subscription its time anew.
func (s *subscriptions) renewNow(ctx context.Context, device, id string) error {
	began := time.Now()
	x, err := s.source.refresh(ctx, id)
	switch err = s.took(began, err); {
	case !s.is(device, id):
		return errors.Join(err, errOther)
	case err == nil:
		s.granted(device, x)
	case refused(err):
		s.log.Warn("subscription refresh refused: subscribing again", "device", device, "error", err)
		s.InTurn(func() { s.ended(device) })
	case ctx.Err() == nil:
		s.log.Warn("cannot refresh a subscription", "device", device, "error", err)
	}
	return err
}

// renewPause is how long after a failure a subscription is renewed again.
const renewPause = 30 * time.Second

// renew renews the subscriptions at half of their time, until the connection is over.
func (s *subscriptions) renew() {
	for s.Err() == nil {
		s.mu.Lock()
		device, due, ok := s.renewals.Next()
		wait := time.Until(due)
		if ok && wait <= 0 {
			s.renewals.Retry(device, time.Now().Add(renewPause)) // unless it succeeds
		}
		s.mu.Unlock()
		var timer <-chan time.Time
		if ok && wait <= 0 {
			if x, ok := extraOf(device); ok {
				s.refreshPackage(x.device, x.event)
			} else {
				s.refresh(device, func(bool) {})
			}
			continue
		} else if ok {
			timer = time.After(wait)
		}
		select {
		case <-timer:
		case <-s.changed:
		case <-s.Done():
		}
	}
}

// audit compares the link's subscriptions with the server's list now and then.
func (s *subscriptions) audit() {
	if s.o.Audit > 0 {
		for range s.Every(s.o.Audit) {
			s.auditNow()
			s.source.retryRefused()
		}
	}
}

// auditNow ends what nobody wants, and makes anew what has vanished.
func (s *subscriptions) auditNow() {
	if s.single {
		return
	}
	ours, ourExtras := s.All(), s.allExtras()
	list, extras, err := s.list("")
	if err != nil {
		if s.Err() == nil {
			s.log.Warn("cannot list the subscriptions", "error", err)
		}
		return
	}
	defer s.auditExtras(ourExtras, extras)
	for device, id := range ours {
		if list[device].SubscriptionID == id || !s.is(device, id) {
			continue // it is there, or was ended or replaced meanwhile
		}
		s.log.Warn("subscription missing on the switch: subscribing again", "device", device)
		s.InTurn(func() { s.ended(device) })
	}
	for device, x := range list {
		if s.is(device, x.SubscriptionID) || !s.Watches(device) && s.o.State.Wanted(device) {
			continue
		}
		if err := s.source.unsubscribe(s.Context(), x.SubscriptionID); err != nil && !errors.Is(err, xsi.ErrSubscriptionGone) {
			s.log.Warn("cannot delete an unused subscription", "device", device, "error", err)
			continue
		}
		s.adopt(device)
		s.log.Info("deleted an unused subscription", "device", device)
	}
}
