package broadworks

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An Application Server can fail over without any event. If no new calls follow, nothing reveals
// that its calls are gone. So every device with live calls is checked periodically.
// A refresh brings one event per package, and each needs a response. So a user's calls are read with
// one request each, and only a difference causes a refresh.

const (
	// callAuditAge is how long a device may have calls without a snapshot. With the default rate,
	// 1,000 devices take 20 s more.
	callAuditAge = 30 * time.Second
	// defaultCallAuditRate is in devices per second.
	defaultCallAuditRate = 50
)

// callAudit checks the devices that have live calls. One goroutine runs it.
type callAudit struct {
	*link
	// rate is in devices per second.
	rate int
	// window has a value for each check that is under way.
	window chan struct{}
	// next is when the next check may start.
	next time.Time
	// busySince has the time from which each device has had calls without a check.
	busySince map[string]time.Time
}

func newCallAudit(l *link) *callAudit {
	return &callAudit{link: l, rate: cmp.Or(l.o.CallAuditRate, defaultCallAuditRate), window: make(chan struct{}, max(1, l.o.MaxOutstanding/4))}
}

// run returns when the connection has ended.
func (a *callAudit) run() {
	if a.o.Audit == 0 {
		return
	}
	for range a.conn.Every(time.Second) {
		if a.conn.BackOff(xsp.ForAuditing...) > 0 {
			continue // audits do not compete with the retries
		}
		var due []string
		a.conn.WithEventLock(func() { due = a.dueDevices() })
		for _, device := range due[:min(len(due), a.rate)] {
			if a.awaitTurn() {
				a.start(device)
			}
		}
	}
}

// dueDevices updates busySince, and lists the devices that need a check, oldest first. The caller must hold the event
// lock.
func (a *callAudit) dueDevices() (due []string) {
	before := a.busySince
	a.busySince = make(map[string]time.Time)
	for _, device := range a.views.BusyDevices() {
		a.busySince[device] = cmp.Or(before[device], time.Now())
		if a.isDue(device) {
			due = append(due, device)
		}
	}
	slices.SortFunc(due, func(x, y string) int { return cmp.Or(a.busySince[x].Compare(a.busySince[y]), cmp.Compare(x, y)) })
	return due
}

// isDue reports whether a device has had calls for callAuditAge without a check or a snapshot. The caller must hold
// the event lock.
func (a *callAudit) isDue(device string) bool {
	age := min(time.Since(a.busySince[device]), time.Since(a.subs.SnapshotAt(device)))
	return age >= callAuditAge && a.conn.Sink != nil && a.subs.HasMonitor(device) && len(a.views.Live(device)) > 0
}

// awaitTurn keeps the rate, and takes a place in the window. It returns false if the connection has ended.
func (a *callAudit) awaitTurn() bool {
	a.conn.Sleep(time.Until(a.next))
	select {
	case a.window <- struct{}{}:
	case <-a.conn.Done():
	}
	a.next = time.Now().Add(time.Second / time.Duration(a.rate))
	return a.conn.Err() == nil
}

// start begins a device's check if it is still due, and frees its place in the window afterwards.
func (a *callAudit) start(device string) {
	done := func(bool) { <-a.window }
	var due bool
	a.conn.WithEventLock(func() { due = a.isDue(device) })
	if !due {
		done(true)
		return
	}
	a.busySince[device] = time.Now() // a device that fails must not block the others
	if !a.users.IsPerson(device) {   // it has a single package
		a.subs.RefreshForAudit(device, done)
		return
	}
	a.conn.AfterBackOff(driver.PrioritySnapshot, xsp.ForQuerying, func(ctx context.Context) {
		if a.isUnchanged(ctx, device) {
			done(true)
		} else {
			a.subs.RefreshForAudit(device, done)
		}
	}, func(error) { done(false) })
}

// isUnchanged reports whether the server has a user's calls as their last events reported them.
func (a *callAudit) isUnchanged(ctx context.Context, device string) bool {
	var halves []xsiviews.Half
	a.conn.WithEventLock(func() { halves = a.views.Live(device) })
	for _, h := range halves {
		began := time.Now()
		call, err := a.userAt(device).Call(ctx, h.ID, false)
		if a.conn.Observe(began, err) != nil {
			return errors.Is(err, xsi.ErrOverload) // a refresh would add to the load
		}
		if !h.Matches(call) {
			return false
		}
	}
	return true
}
