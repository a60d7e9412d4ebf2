package xsilink

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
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

// auditCalls checks devices with live calls until the connection ends.
func (vs *views) auditCalls() {
	if vs.o.Audit == 0 {
		return
	}
	rate := cmp.Or(vs.o.CallAuditRate, defaultCallAuditRate)
	window := make(chan struct{}, max(1, vs.o.MaxOutstanding/4))
	next := time.Now()
	for range vs.Every(time.Second) {
		if vs.backOff(forAuditing...) > 0 {
			continue // audits do not compete with the retries
		}
		var due []string
		vs.InTurn(func() { due = vs.dueForAudit(time.Now()) })
		for _, device := range due[:min(len(due), rate)] {
			if !vs.Pause(time.Until(next)) {
				return
			}
			select {
			case window <- struct{}{}:
			case <-vs.Done():
				return
			}
			next = time.Now().Add(time.Second / time.Duration(rate))
			still := false
			vs.InTurn(func() {
				if still = vs.needsAudit(device, time.Now()); still {
					vs.byDevice[device].busySince = time.Now() // a device that fails must not block the others
				}
			})
			if !still {
				<-window
				continue
			}
			vs.audit(device, func(bool) { <-window })
		}
	}
}

// audit checks one device's calls.
func (vs *views) audit(device string, done func(ok bool)) {
	if vs.o.kind(device) != person { // it has a single package
		vs.subs.refreshAs(device, true, done)
		return
	}
	vs.afterBackOff(driver.Background, forQuerying, func(ctx context.Context) {
		if vs.unchanged(ctx, device) {
			done(true)
		} else {
			vs.subs.refreshAs(device, true, done)
		}
	}, func(error) { done(false) })
}

// unchanged reports whether the server has a user's calls as their last events reported them.
func (vs *views) unchanged(ctx context.Context, device string) bool {
	var halves []half
	vs.InTurn(func() {
		for _, h := range vs.of(device).live() {
			halves = append(halves, *h)
		}
	})
	for _, h := range halves {
		began := time.Now()
		call, err := vs.client.User(vs.userID(device)).Call(ctx, h.id, false)
		if vs.took(began, err) != nil {
			return errors.Is(err, xsi.ErrOverload) // a refresh would add to the load
		}
		controllable := call.AllowAnswer == h.allowAnswer && call.AllowRetrieve == h.allowTalk
		if call.State != h.state || call.ExtTrackingID != h.tracking || call.RecordingState != h.recording || !controllable {
			return false
		}
	}
	return true
}

// dueForAudit lists the devices that need a snapshot, those that have waited longest first.
func (vs *views) dueForAudit(now time.Time) (due []string) {
	for device := range vs.byDevice {
		if vs.needsAudit(device, now) {
			due = append(due, device)
		}
	}
	slices.SortFunc(due, func(a, b string) int {
		return cmp.Or(vs.byDevice[a].busySince.Compare(vs.byDevice[b].busySince), cmp.Compare(a, b))
	})
	return due
}

// needsAudit reports whether a device has had calls for callAuditAge since its last snapshot.
func (vs *views) needsAudit(device string, now time.Time) bool {
	v := vs.byDevice[device]
	if v == nil || vs.Sink == nil {
		return false
	}
	switch {
	case len(v.live()) == 0:
		v.busySince = time.Time{}
		return false
	case v.busySince.IsZero():
		v.busySince = now
	}
	return now.Sub(v.busySince) >= callAuditAge && vs.subs.Watches(device)
}
