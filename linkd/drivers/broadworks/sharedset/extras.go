package sharedset

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Before release 23 a subscription has a single event package (§4.2.4.6). Where the list of packages is refused, a
// user's subscription brings only calls, and each further package gets an extra one. The state keeps no sequence
// numbers for these; it recognises their events by ID.

// extraPhase is the progress of an extra subscription.
type extraPhase int

const (
	// absent is one that is yet to be requested.
	absent extraPhase = iota
	requested
	active
	refused
)

// extra is a device's subscription to a further package.
type extra struct {
	phase extraPhase
	// id is set while it is active.
	id string
	// hasGap is true if it follows one that was ended or refused, until that gap is reported.
	hasGap bool
}

// extras has the extra subscriptions of the active link. It is safe for concurrent use.
type extras struct {
	o        Options
	conn     *xsp.Conn
	renewals *xsisubs.Renewals // by renewalKey
	// changing has a lock for each renewalKey. Without it, a late request could replace a later subscription.
	changing work.KeyLocks

	mu        sync.Mutex
	bySubject map[xsisubs.Subject]extra
}

func newExtras(o Options) *extras {
	return &extras{o: o, conn: o.Conn, renewals: xsisubs.NewRenewals(), bySubject: make(map[xsisubs.Subject]extra)}
}

func renewalKey(s xsisubs.Subject) string { return s.Device + "\x00" + string(s.Package) }

func (e *extras) get(s xsisubs.Subject) extra {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.bySubject[s]
}

// replace stores a subject's extra, and returns the one before.
func (e *extras) replace(s xsisubs.Subject, x extra) extra {
	e.mu.Lock()
	defer e.mu.Unlock()
	before := e.bySubject[s]
	e.bySubject[s] = x
	if x == (extra{}) {
		delete(e.bySubject, s)
	}
	e.renewals.Forget(renewalKey(s))
	return before
}

// advance moves an extra from one phase to another, and reports whether it was in the first.
func (e *extras) advance(s xsisubs.Subject, from, to extraPhase) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	x := e.bySubject[s]
	if x.phase != from {
		return false
	}
	e.bySubject[s] = extra{phase: to, hasGap: x.hasGap || from == refused}
	return true
}

// put stores a subscription that the server has, and reports whether it ends a gap.
func (e *extras) put(s xsisubs.Subject, x *xsi.Subscription) (hadGap bool) {
	before := e.replace(s, extra{phase: active, id: x.SubscriptionID})
	e.o.Subs.Changed.Add(s.Device)
	e.renewals.Granted(renewalKey(s), x)
	return before.hasGap
}

// active returns the IDs of the active extras.
func (e *extras) active() map[xsisubs.Subject]string {
	e.mu.Lock()
	defer e.mu.Unlock()
	ids := make(map[xsisubs.Subject]string)
	for s, x := range e.bySubject {
		if x.phase == active {
			ids[s] = x.id
		}
	}
	return ids
}

// subjects returns all that a device may have.
func (e *extras) subjects(device string) (all []xsisubs.Subject) {
	for _, p := range e.o.Users.Packages(device)[1:] {
		all = append(all, xsisubs.Subject{Device: device, Package: p})
	}
	return all
}

func (e *extras) areNeeded(device string) bool {
	return e.o.Subs.HasMonitor(device) && !e.o.Subs.IsCombined(device)
}

// classOf lets a limit on subscriptions hit services before agents, and agents before calls.
func classOf(p xsi.Package) driver.Priority {
	if p == xsi.PackageCallCenterAgent {
		return driver.PrioritySnapshot
	}
	return driver.PriorityIdle
}

// complete subscribes to the packages that a device lacks, in the background.
func (e *extras) complete(device string) {
	for _, s := range e.subjects(device) {
		if e.areNeeded(device) && e.get(s).phase == absent {
			e.conn.AfterBackOff(classOf(s.Package), xsp.ForSubscribing, func(ctx context.Context) { e.subscribe(ctx, s) }, nil)
		}
	}
}

// subscribe requests an absent extra, if it is still needed.
func (e *extras) subscribe(ctx context.Context, s xsisubs.Subject) {
	if e.get(s).phase != absent { // a duplicate must not occupy a request slot while it waits for the lock
		return
	}
	defer e.changing.Lock(renewalKey(s))()
	if !e.areNeeded(s.Device) || !e.advance(s, absent, requested) {
		return
	}
	user := e.o.Users.UserID(s.Device)
	made, err := e.conn.Subscribe(ctx, user, s.Package)
	e.o.Subs.NoteResult(s, err)
	switch {
	case xsp.Refused(err):
		e.conn.Log.Debug("event package refused", "device", s.Device, "package", s.Package, "error", err)
		e.advance(s, requested, refused)
	case err != nil:
		e.advance(s, requested, absent)
		wait, _ := xsi.RetryAfter(err)
		e.conn.After(max(wait, time.Second), func() { e.complete(s.Device) })
	case !e.o.Subs.HasMonitor(s.Device) || e.o.Users.UserID(s.Device) != user:
		e.advance(s, requested, absent)
		e.o.Subs.Delete(ctx, s.Device, made.SubscriptionID)
	default:
		if hadGap := e.put(s, made); hadGap {
			e.conn.WithEventLock(func() { e.o.Intake.Resubscribed(s.Device, "a subscription of device "+s.Device+" was replaced") })
		}
	}
}

// refresh renews an extra, if it is active. The package's first event follows.
func (e *extras) refresh(s xsisubs.Subject) {
	x := e.get(s)
	if x.phase != active {
		return
	}
	e.conn.AfterBackOff(classOf(s.Package), xsp.ForRefreshing, func(ctx context.Context) {
		granted, err := e.conn.Refresh(ctx, x.id)
		switch {
		case xsp.Refused(err):
			e.ended(s.Device, x.id)
		case err == nil && e.get(s) == x:
			e.renewals.Granted(renewalKey(s), granted)
		}
	}, nil)
}

// renew refreshes the extras as they become due, until the connection ends.
func (e *extras) renew() {
	e.renewals.Run(e.conn.Context(), func(key string) {
		device, p, _ := strings.Cut(key, "\x00")
		e.refresh(xsisubs.Subject{Device: device, Package: xsi.Package(p)})
	})
}

// ended replaces a subscription that the server no longer has, if it is an extra one.
func (e *extras) ended(device, id string) {
	for _, s := range e.subjects(device) {
		if x := e.get(s); x.phase == active && x.id == id {
			e.replace(s, extra{hasGap: true})
			e.complete(device)
		}
	}
}

// deleteAll deletes a device's extras. It may have had them as a person, whatever it is now.
func (e *extras) deleteAll(ctx context.Context, device string) {
	for _, p := range e.o.Users.PersonPackages() {
		s := xsisubs.Subject{Device: device, Package: p}
		unlock := e.changing.Lock(renewalKey(s))
		if x := e.replace(s, extra{}); x.phase == active {
			e.o.Subs.Delete(ctx, device, x.id)
		}
		unlock()
	}
}

// audit compares the extras that were active before a listing with that listing.
func (e *extras) audit(before map[xsisubs.Subject]string, listed map[xsisubs.Subject]xsi.Subscription) {
	for s, id := range before {
		if listed[s].SubscriptionID != id {
			e.ended(s.Device, id)
		}
	}
	for s, x := range listed {
		isUnwanted := !e.o.Subs.HasMonitor(s.Device) && !e.o.State.Wanted(s.Device)
		if isUnwanted || e.o.Subs.IsCombined(s.Device) {
			e.replace(s, extra{})
			e.o.Subs.Delete(e.conn.Context(), s.Device, x.SubscriptionID)
		}
	}
}

// retryRefused requests the refused extras again, beginning with the oldest refusal. Each success is followed by the
// next attempt, so a raised limit is used up within one audit.
func (e *extras) retryRefused() {
	subjects := e.o.Subs.Refused()
	due := make(chan xsisubs.Subject, len(subjects))
	for _, s := range subjects {
		if e.get(s).phase == refused {
			due <- s
		}
	}
	close(due)
	for range xsisubs.RetriesPerAudit {
		e.retryNext(due)
	}
}

func (e *extras) retryNext(due <-chan xsisubs.Subject) {
	s, ok := <-due
	if !ok {
		return
	}
	e.conn.AfterBackOff(driver.PriorityIdle, xsp.ForSubscribing, func(ctx context.Context) {
		if !e.advance(s, refused, absent) {
			return
		}
		e.subscribe(ctx, s)
		if e.get(s).phase == active {
			e.retryNext(due)
		}
	}, nil)
}
