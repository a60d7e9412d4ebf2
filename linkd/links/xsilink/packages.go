package xsilink

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Before release 23 a subscription has a single event package (§4.2.4.6). Where the list of packages
// is refused, a user's subscription brings only calls, and each further package gets an extra one.
// The state keeps no sequence numbers for these; it recognises their events by ID.

// extra names a device's subscription to a further package.
type extra struct {
	device string
	event  xsi.Package
}

// key is an extra's name among those of devices.
func (x extra) key() string { return x.device + "\x00" + string(x.event) }

func extraOf(key string) (extra, bool) {
	device, event, ok := strings.Cut(key, "\x00")
	return extra{device, xsi.Package(event)}, ok
}

// packageOf classifies an event. further is false for the events of calls and queues; p is empty if
// the event has no facts, or is not about a package.
func packageOf(data xsi.EventData) (p xsi.Package, further bool) {
	switch data.(type) {
	case *xsi.AgentStateEvent, *xsi.AgentSubscriptionEvent, *xsi.AgentJoinEvent, *xsi.DispositionCodeEvent:
		return xsi.PackageCallCenterAgent, true
	case *xsi.ServiceEvent, *xsi.UnknownEvent, *xsi.SubscriptionTerminatedEvent:
		for p, name := range services {
			if data.EventType() == xsi.EventType(name+"Event") {
				return p, true
			}
		}
		return "", true
	}
	return "", false
}

// isCombined reports whether a device's subscription has all its packages.
func (s *subscriptions) isCombined(device string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.combined[device]
}

func (s *subscriptions) extraID(x extra) (id string, tried bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, tried = s.extras[x]
	return id, tried
}

func (s *subscriptions) allExtras() map[extra]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.extras)
}

func (s *subscriptions) putExtra(x extra, made *xsi.Subscription) {
	s.mu.Lock()
	s.extras[x] = made.SubscriptionID
	s.mu.Unlock()
	s.retargeted.add(x.device)
	s.granted(x.key(), made)
}

func (s *subscriptions) dropExtra(x extra) (id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id = s.extras[x]
	delete(s.extras, x)
	s.renewals.Forget(x.key())
	return id
}

// setLapsed notes whether an extra subscription awaits its replacement, and reports whether it did.
func (s *subscriptions) setLapsed(x extra, lapsed bool) (was bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was = s.lapsed[x]
	if delete(s.lapsed, x); lapsed {
		s.lapsed[x] = true
	}
	return was
}

// adoptExtras takes the extra subscriptions that an earlier leader made.
func (s *subscriptions) adoptExtras(listed map[extra]xsi.Subscription) {
	for x, made := range listed {
		s.putExtra(x, &made)
	}
}

// subscribeExtras subscribes to the packages that a device's subscriptions lack.
func (s *subscriptions) subscribeExtras(device string) {
	for _, p := range s.packages(device)[1:] {
		if x := (extra{device, p}); s.lacks(x) {
			s.afterBackOff(classOfExtra(p), forSubscribing, func(ctx context.Context) { s.subscribeExtra(ctx, x) }, nil)
		}
	}
}

// classOfExtra lets a limit on subscriptions hit services before agents, and agents before calls.
func classOfExtra(p xsi.Package) driver.Class {
	if p == xsi.PackageCallCenterAgent {
		return driver.Background
	}
	return driver.Idle
}

func (s *subscriptions) lacks(x extra) bool {
	_, tried := s.extraID(x)
	return !tried && s.Watches(x.device) && !s.isCombined(x.device)
}

func (s *subscriptions) subscribeExtra(ctx context.Context, x extra) {
	if !s.lacks(x) {
		return
	}
	user := s.userID(x.device)
	s.putExtra(x, new(xsi.Subscription)) // no other job starts it meanwhile
	made, err := s.post(ctx, user, []xsi.Package{x.event})
	s.refusals.note(x, err)
	switch {
	case err == nil && s.Watches(x.device) && s.userID(x.device) == user:
		s.putExtra(x, made)
		if s.setLapsed(x, false) {
			s.InTurn(func() { s.extraReplaced(x.device, "a subscription of device "+x.device+" was replaced") })
		}
	case err == nil:
		s.unsubscribe(ctx, x.device, made.SubscriptionID)
	case refused(err):
		s.log.Debug("event package refused", "device", x.device, "package", x.event, "error", err)
	default:
		s.dropExtra(x)
		wait, _ := xsi.RetryAfter(err)
		s.Go(func() {
			if s.Pause(max(wait, time.Second)) {
				s.subscribeExtras(x.device)
			}
		})
	}
}

// refreshPackage renews a device's extra subscription to a package, if it has one. The package's
// initial event follows.
func (s *subscriptions) refreshPackage(device string, p xsi.Package) {
	x := extra{device, p}
	id, _ := s.extraID(x)
	if id == "" {
		return
	}
	s.afterBackOff(classOfExtra(p), forRefreshing, func(ctx context.Context) {
		began := time.Now()
		made, err := s.client.RefreshSubscription(ctx, id, *s.expires())
		if err = s.took(began, err); refused(err) {
			s.extraEnded(device, id)
		} else if now, _ := s.extraID(x); err == nil && now == id {
			s.granted(x.key(), made)
		}
	}, nil)
}

// extraEnded replaces a subscription that the server no longer has, if it is an extra one.
func (s *subscriptions) extraEnded(device, id string) {
	for _, p := range s.o.Packages {
		if now, _ := s.extraID(extra{device, p}); now == id {
			s.setLapsed(extra{device, p}, true)
			s.dropExtra(extra{device, p})
			s.subscribeExtras(device)
		}
	}
}

// auditExtras compares the extra subscriptions that the link had before a listing with that listing.
func (s *subscriptions) auditExtras(ours map[extra]string, listed map[extra]xsi.Subscription) {
	for x, id := range ours {
		if id != "" && listed[x].SubscriptionID != id {
			s.extraEnded(x.device, id)
		}
	}
	for x, made := range listed {
		if s.isCombined(x.device) || !s.Watches(x.device) && !s.o.State.Wanted(x.device) {
			s.dropExtra(x)
			s.unsubscribe(s.Context(), x.device, made.SubscriptionID)
		}
	}
}
