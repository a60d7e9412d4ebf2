package ownset

import (
	"context"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

const (
	// auditRetry follows a listing that has failed, and renewRetry a renewal.
	auditRetry = 2 * time.Second
	renewRetry = 30 * time.Second
)

// unusedSubscription is a listed one that no device has.
type unusedSubscription struct {
	xsi.Subscription
	// inherited is true if it is from before the node's restart. Any other may have been listed while it was
	// being made or deleted, and must not be adopted.
	inherited bool
}

// audit compares the subscriptions with the server's list, if that is due.
func (s *Set) audit(ctx context.Context) {
	known, due := s.beginAudit()
	if !due {
		return
	}
	listed, err := s.o.Server.List(ctx)
	if err != nil {
		s.o.Logger.Debug("cannot list the subscriptions", "error", err)
		s.mu.Lock()
		s.auditAt = time.Now().Add(auditRetry)
		s.mu.Unlock()
		return
	}
	abandoned := s.compareWithList(known, listed)
	if !work.IsClosed(s.listed) {
		close(s.listed)
	}
	s.unsubscribe(ctx, abandoned)
}

// beginAudit returns the subscriptions that the server's next list must have.
func (s *Set) beginAudit() (known map[string]*subscription, due bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.auditAt) {
		return nil, false
	}
	period := s.o.Audit
	if period == 0 {
		period = math.MaxInt64
	}
	s.auditAt = time.Now().Add(period)
	return maps.Clone(s.byID), true
}

// compareWithList ends the known subscriptions that are not listed. It returns the IDs of those that two audits
// in a row have found unused, unless a device may still adopt them.
func (s *Set) compareWithList(known map[string]*subscription, listed []xsi.Subscription) (abandoned []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.unused
	s.unused = make(map[subject]unusedSubscription)
	settled := s.o.Cluster.MayMirror() && s.mirrorsAll()
	for _, x := range listed {
		id, about := strings.Clone(x.SubscriptionID), subject{x.TargetID, x.Event}
		switch {
		case known[id] != nil, s.byID[id] != nil:
			delete(known, id)
		case settled && before[about].SubscriptionID == id:
			abandoned = append(abandoned, id)
		case before[about].SubscriptionID == id:
			s.unused[about] = unusedSubscription{x, before[about].inherited}
		default:
			s.unused[about] = unusedSubscription{x, !work.IsClosed(s.listed)}
		}
	}
	for id := range known {
		s.ended(id)
	}
	return abandoned
}

// mirrorsAll reports whether no device is waiting for its subscriptions, other than for a limit. The caller holds the lock.
func (s *Set) mirrorsAll() bool {
	return s.targetsLoaded && len(s.changing) == 0 && (len(s.devices) >= len(s.targets) || s.limited)
}

// renew refreshes the subscriptions that have used half of their time.
func (s *Set) renew(ctx context.Context) {
	each(s.dueRenewals(), func(sub *subscription) {
		if err := s.refresh(ctx, driver.PriorityIdle, sub, ignoreSnapshot()); err != nil && ctx.Err() == nil {
			s.o.Logger.Warn("cannot refresh a subscription", "device", sub.device.name, "error", err)
		}
	})
}

func (s *Set) dueRenewals() (due []*subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(due) < atOnce {
		id, at, ok := s.renewals.Next()
		if !ok || time.Now().Before(at) {
			break
		}
		s.renewals.Retry(id, time.Now().Add(renewRetry)) // unless it succeeds
		due = append(due, s.byID[id])
	}
	return due
}
