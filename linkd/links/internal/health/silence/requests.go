package silence

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
)

// A request that TCP still retransmits would be carried out after its client has received an error. Only
// a reset of the connection withdraws it, but that also discards the events which are on their way. Events
// come first: unless another connection has them, the request may arrive late, as on a direct link.

const (
	// resetLead is how long before a request's deadline the connection is reset.
	resetLead = 3 * step
	// writeTime is how long a request may take from Sent into the socket.
	writeTime = step
)

// ErrUndelivered ends a connection whose socket must be reset, even if other links share it.
var ErrUndelivered = fmt.Errorf("%w; the connection was reset, so that an expired request cannot arrive late", driver.ErrSilent)

type request struct{ sent, reset time.Time }

// ResetIf sets the test of whether another connection has this one's events. Before that, none has.
func (w *Watch) ResetIf(covered func() bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.covered = covered
}

// isCovered runs the test without the lock, because it reads Watches.
func (w *Watch) isCovered() bool {
	w.mu.Lock()
	covered := w.covered
	w.mu.Unlock()
	return covered()
}

// SparesOthers reports whether a reset of the socket would cost the other links that use it no event.
func (w *Watch) SparesOthers(s Socket) bool {
	if s.Sharers == nil {
		return true
	}
	return !slices.ContainsFunc(s.Sharers(), func(other *Watch) bool { return other != w && !other.isCovered() })
}

// mustWithdraw reports whether the connection is to be reset now.
func (w *Watch) mustWithdraw(s Socket) bool {
	w.mu.Lock()
	w.forgetDelivered()
	isLate := w.hasLateRequest()
	w.mu.Unlock()
	return isLate && w.isCovered() && w.SparesOthers(s)
}

// Sent notes a request just before it is written. deadline is driver.Order.Deadline. The driver calls
// answered if the switch responds to it.
func (w *Watch) Sent(deadline time.Time) (answered func()) {
	if deadline.IsZero() {
		return func() {}
	}
	now := time.Now()
	r := &request{sent: now, reset: now.Add(max(deadline.Sub(now)-resetLead, inFlight))}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests[r] = true
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.requests, r)
	}
}

// Delivered notes that the switch has read a message that was written at some time, and so all earlier ones.
func (w *Watch) Delivered(written time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.forgetBefore(written)
	if took := max(time.Since(written), 1); w.roundTrip == 0 || took < w.roundTrip {
		w.roundTrip = took
	}
}

// HasUndelivered reports whether TCP may still deliver a request. The end of the link should then reset its socket.
func (w *Watch) HasUndelivered() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.forgetDelivered()
	return w.hasUndelivered()
}

// The caller of the remaining methods holds the lock.

func (w *Watch) hasUndelivered() bool {
	for r := range w.requests {
		if time.Since(r.sent) >= inFlight {
			return w.mayRetransmit()
		}
	}
	return false
}

func (w *Watch) forgetBefore(written time.Time) {
	maps.DeleteFunc(w.requests, func(r *request, _ bool) bool { return written.Sub(r.sent) >= writeTime })
}

func (w *Watch) forgetDelivered() {
	if len(w.requests) == 0 || w.mayRetransmit() {
		return
	}
	now := time.Now()
	if w.socket.sendQueue() == acknowledged {
		w.forgetBefore(now)
	}
	maps.DeleteFunc(w.requests, func(r *request, _ bool) bool { return !now.Before(r.reset) })
}

// mayRetransmit assumes the worst of a silent connection whose send queue is invisible.
func (w *Watch) mayRetransmit() bool {
	queue := w.socket.sendQueue()
	return queue == unacknowledged || queue == invisible && w.wait.isSilent()
}

func (w *Watch) hasLateRequest() bool {
	for r := range w.requests {
		if !time.Now().Before(r.reset) {
			return w.mayRetransmit()
		}
	}
	return false
}
