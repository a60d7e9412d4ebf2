package xsilink

import (
	"cmp"
	"slices"
	"time"
)

// An Application Server can fail over without any event. If no new calls follow, nothing reveals
// that its calls are gone. So every device with live calls is asked for a snapshot periodically.

const (
	// callAuditAge is how long a device may have calls without a snapshot. With the default rate,
	// 1,000 devices take 20 s more.
	callAuditAge = 30 * time.Second
	// defaultCallAuditRate is in devices per second.
	defaultCallAuditRate = 50
)

// auditCalls refreshes devices with live calls until the connection ends.
func (vs *views) auditCalls() {
	if vs.o.Audit == 0 {
		return
	}
	rate := cmp.Or(vs.o.CallAuditRate, defaultCallAuditRate)
	window := make(chan struct{}, max(1, vs.o.MaxOutstanding/4))
	next := time.Now()
	for range vs.Every(time.Second) {
		if vs.backOff(forRefreshing...) > 0 {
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
			vs.subs.refreshAs(device, true, func(bool) { <-window })
		}
	}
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
