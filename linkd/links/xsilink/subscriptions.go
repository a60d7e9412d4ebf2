package xsilink

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// subscriptions are the link's. A device has one that brings its calls, and may have further ones (packages.go).
type subscriptions struct {
	*link
	*driver.Monitors
	learnt chan struct{} // closed once this node leads and knows the server's

	// source does not change once learnt is closed.
	source     source
	retargeted *changedDevices

	extraReplaced func(device, reason string) // called in turn

	refusals  refusedPackages
	secondIDs sync.Map // of secondID, by device

	mu       sync.Mutex
	listed   map[string]xsi.Subscription // those that the server has and nobody wanted yet, by device
	single   bool                        // the server's list is too long: ask for each device
	combined map[string]bool             // devices whose subscription has a list of packages
	extras   map[extra]string            // IDs; empty: the server refuses that package
	lapsed   map[extra]bool              // the server had ended it, and its replacement is still to come
	renewals xsi.Renewals                // by device, or by extra.key
	changed  chan struct{}               // one slot: the renewals did

	asked   map[string][]*ask    // snapshots that are awaited, by device
	askedAt map[string]time.Time // when one was last asked for
	overdue map[string]*ask      // the oldest request that is no longer awaited, but whose snapshot may be the next
}

func newSubscriptions(l *link) *subscriptions {
	s := &subscriptions{
		link: l, Monitors: driver.NewMonitors(), learnt: make(chan struct{}), listed: make(map[string]xsi.Subscription),
		combined: make(map[string]bool), extras: make(map[extra]string), lapsed: make(map[extra]bool),
		changed: make(chan struct{}, 1), asked: make(map[string][]*ask), askedAt: make(map[string]time.Time),
		overdue: make(map[string]*ask), refusals: refusedPackages{last: make(map[extra]packageRefusal)},
	}
	s.source = &sharedSource{subs: s}
	s.retargeted = newChangedDevices()
	return s
}

// is tells whether a device has that subscription.
func (s *subscriptions) is(device, id string) bool {
	now, ok := s.Name(device)
	return ok && now == id
}

// put notes a device's subscription, and subscribes to the packages that it lacks.
func (s *subscriptions) put(device string, x *xsi.Subscription) {
	s.mu.Lock()
	s.Put(x.SubscriptionID, device)
	s.combined[device] = len(x.Packages) > 1
	s.mu.Unlock()
	s.retargeted.add(device)
	s.granted(device, x)
	s.subscribeExtras(device)
}

// granted notes when a subscription has to be renewed.
func (s *subscriptions) granted(key string, x *xsi.Subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x.Expires != nil {
		s.renewals.Granted(key, *x.Expires, time.Now())
	}
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *subscriptions) drop(device string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, _ := s.Name(device)
	s.Drop(id)
	s.retargeted.add(device)
	delete(s.combined, device)
	s.renewals.Forget(device)
}

// adopt takes a subscription that an earlier leader made.
func (s *subscriptions) adopt(device string) (x xsi.Subscription, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, ok = s.listed[device]
	delete(s.listed, device)
	return x, ok
}

// isReplacement reports whether a device's last committed event came by another subscription. The
// leader that made this one may have died before it reported the gap between the two.
func (s *subscriptions) isReplacement(device, id string) bool {
	last := s.o.State.Last(device).Subscription
	return last != "" && last != id
}

// subscribe sees that there is a subscription to a device.
func (s *subscriptions) subscribe(ctx context.Context, device string) (fact *fsmpb.Fact, answered bool) {
	select {
	case <-s.learnt:
	case <-ctx.Done():
		return nil, false
	}
	up := driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true})
	if s.Watches(device) {
		return up, true
	}
	x, ok := s.adopt(device)
	users := s.targets(device)
	if len(users) == 0 {
		return s.notMonitored(device), true
	}
	for _, user := range users {
		if ok || !s.single {
			break
		}
		list, extras, err := s.list(user)
		if refused(err) {
			continue // there is no such user
		}
		if err != nil {
			return nil, false
		}
		x, ok = list[device]
		s.adoptExtras(extras)
	}
	if ok && s.device(x.TargetID) == device && s.brings(device, x) { // its user_id may have changed since
		s.put(device, &x)
		up.GetMonitor().Incomplete = !s.source.continues(device, x.SubscriptionID)
		return up, true
	}
	s.InTurn(func() { s.askedAt[device] = time.Now() }) // a snapshot follows
	var made *xsi.Subscription
	var err error
	for _, user := range users {
		if made, err = s.source.subscribe(ctx, device, user); err == nil {
			s.accept(device, user)
		}
		if !refused(err) {
			break
		}
	}
	if !errors.Is(err, xsi.ErrNotFound) { // an unknown user has no events to lose
		s.refusals.note(extra{device, s.packages(device)[0]}, err)
	}
	switch {
	case err == nil:
		s.put(device, made)
		up.GetMonitor().Incomplete = true // it has none of the events before it
		return up, true
	case refused(err):
		s.log.Warn("subscription refused", "device", device, "error", err)
		return s.refusalFact(device, err), true
	}
	s.log.Warn("cannot subscribe", "device", device, "error", err)
	return nil, false
}

func (s *subscriptions) notMonitored(device string) *fsmpb.Fact {
	s.retargeted.add(device)
	return driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Category: "operation", Value: "invalidMonitorObject"})
}

// refusalFact does not report a user as unknown who may only have met the server's limit, because the state lists
// no gap for an unknown device.
func (s *subscriptions) refusalFact(device string, refusal error) *fsmpb.Fact {
	fact := s.notMonitored(device)
	hadEvents := s.o.State.Last(device).Subscription != ""
	if hadEvents && !errors.Is(refusal, xsi.ErrNotFound) && s.o.state().Level() >= fsm.LevelOwnSubscriptions {
		fact.GetMonitor().Value = "requestIncompatibleWithObject"
	}
	return fact
}

// subscribeTo subscribes to a device under one user ID.
func (s *subscriptions) subscribeTo(ctx context.Context, device, user string) (*xsi.Subscription, error) {
	packages := s.packages(device)
	made, err := s.post(ctx, user, packages)
	if refused(err) && len(packages) > 1 {
		s.log.Debug("event package list refused: subscribing to each package", "device", device, "user", user, "error", err)
		return s.post(ctx, user, packages[:1])
	}
	return made, err
}

func (s *subscriptions) packages(device string) []xsi.Package {
	switch s.o.kind(device) {
	case queue:
		return []xsi.Package{xsi.PackageCallCenterQueue}
	case routePoint:
		return []xsi.Package{xsi.PackageRoutePointQueue}
	}
	return s.o.Packages
}

// post makes a subscription.
func (s *subscriptions) post(ctx context.Context, user string, packages []xsi.Package) (*xsi.Subscription, error) {
	wanted := xsi.Subscription{Expires: s.expires(), ChannelSetID: s.o.SetID, ApplicationID: s.o.ApplicationID}
	if len(packages) == 1 {
		wanted.Event = packages[0]
	} else {
		wanted.Packages = packages
	}
	began := time.Now()
	x, err := s.client.Subscribe(ctx, xsi.UserTarget(user), wanted)
	if err == nil {
		x.Packages = wanted.Packages
	}
	return x, s.took(began, err)
}

// refused tells whether the server answered that it won't, whenever it is asked.
func refused(err error) bool {
	status, ok := errors.AsType[*xsi.StatusError](err)
	return ok && status.Status >= 400 && status.Status < 500 && status.Status != http.StatusUnauthorized &&
		status.Status != http.StatusTooManyRequests && !errors.Is(err, xsi.ErrChannelSetGone)
}

// end ends the subscriptions to a device.
func (s *subscriptions) end(ctx context.Context, device string) {
	id, ok := s.Name(device)
	if !ok {
		return
	}
	s.drop(device) // first, or a refresh that fails meanwhile would report a gap
	s.unsubscribe(ctx, device, id)
	for _, p := range s.o.Packages {
		s.setLapsed(extra{device, p}, false)
		if id := s.dropExtra(extra{device, p}); id != "" {
			s.unsubscribe(ctx, device, id)
		}
	}
}

func (s *subscriptions) unsubscribe(ctx context.Context, device, id string) {
	if err := s.took(time.Now(), s.source.unsubscribe(ctx, id)); err != nil && ctx.Err() == nil {
		s.log.Info("cannot delete a subscription: the next audit retries", "device", device, "error", err)
	}
}

// ended notes that the server has no subscription to a device any more: it has to
// be made anew.
func (s *subscriptions) ended(device string) {
	s.drop(device)
	s.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Ended: true}))
}

// tells tells whether BroadWorks tells of a device in events of the device's own. As long
// as the server's subscriptions aren't known, those of the leader before are there.
func (s *subscriptions) tells(device string) bool {
	s.mu.Lock()
	_, listed := s.listed[device]
	known := !s.single
	s.mu.Unlock()
	select {
	case <-s.learnt:
	default:
		known = false
	}
	return listed || s.Watches(device) || !known && device != "" && s.o.State.Wanted(device)
}

// learn lists the subscriptions that earlier leaders made. It returns false if the
// connection is over.
func (s *subscriptions) learn() bool {
	for {
		list, extras, err := s.list("")
		if err == nil || tooLong(err) {
			s.adoptExtras(extras)
			s.mu.Lock()
			s.listed, s.single = list, err != nil
			s.mu.Unlock()
			if err != nil {
				s.log.Info("subscription list too long: querying each device", "error", err)
			}
			return true
		}
		s.service.noteResponse(err)
		wait, again := xsi.RetryAfter(err)
		if !again {
			s.End(err)
			return false
		}
		s.log.Warn("cannot list the subscriptions", "error", err)
		if !s.Pause(wait) {
			return false
		}
	}
}

// tooLong tells whether a document goes beyond what is read.
func tooLong(err error) bool {
	_, syntax := errors.AsType[*xsi.SyntaxError](err)
	return syntax || errors.Is(err, xsi.ErrDocumentTooLarge)
}

// list asks for our subscriptions to a user, or to all if it is empty, by device. One that
// doesn't bring what is wanted is ended, so that it is made anew.
func (s *subscriptions) list(user string) (list map[string]xsi.Subscription, extras map[extra]xsi.Subscription, err error) {
	all, err := s.source.list(user)
	if err != nil {
		return nil, nil, err
	}
	list, extras = make(map[string]xsi.Subscription), make(map[extra]xsi.Subscription)
	for _, x := range all {
		device := s.device(x.TargetID)
		if x.ApplicationID != s.o.ApplicationID || x.TargetIDType != "" && x.TargetIDType != xsi.TargetUser {
			continue
		}
		if x.ChannelSetID == s.o.SetID && s.brings(device, x) {
			list[device] = x
			s.accept(device, x.TargetID)
			continue
		}
		if x.ChannelSetID == s.o.SetID && s.isTarget(device, x.TargetID) && slices.Contains(s.packages(device)[1:], x.Event) {
			extras[extra{device, x.Event}] = x
			continue
		}
		if err := s.source.unsubscribe(s.Context(), x.SubscriptionID); err != nil {
			s.log.Warn("cannot delete a subscription that has the wrong settings", "device", device, "error", err)
		}
	}
	return list, extras, nil
}

// isTarget is false for a host's own user while it has a guest.
func (s *subscriptions) isTarget(device, user string) bool {
	g, hosts := s.desks.guestAt(device)
	return !hosts || s.qualified(user) == g.user
}

// brings reports whether a subscription brings a device's calls.
func (s *subscriptions) brings(device string, x xsi.Subscription) bool {
	packages := s.packages(device)
	return s.isTarget(device, x.TargetID) && (x.Event == packages[0] || x.Event == "" && slices.Equal(x.Packages, packages))
}
