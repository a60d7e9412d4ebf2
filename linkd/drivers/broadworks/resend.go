package broadworks

import (
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// All nodes share one login, and thus any limit on its rate. So a step that meets an overload is sent again within the
// client's deadline, unless it could then be carried out twice (xsi.WithResend). No other failure permits that.

const (
	// minResendPause applies if the back-off has already ended.
	minResendPause = 20 * time.Millisecond
	// resendMargin lets the outcome reach the client. No resend starts in the last 0.5 s before the client's deadline.
	resendMargin = 500 * time.Millisecond
)

// awaitCapacity waits for the end of a back-off and for earlier requests. It reports whether the refused step may be
// sent again.
func (r *request) awaitCapacity(overload error) bool {
	r.conn.NoteResponse(overload)
	pause := max(r.conn.BackOff(xsi.ClassControl), minResendPause)
	if pause+resendMargin > time.Until(r.deadline) {
		return false
	}
	r.ticket.delayed.Store(true)
	defer func(began time.Time) { r.paused.Add(int64(time.Since(began))) }(time.Now())
	return r.conn.Sleep(pause) && r.awaitEarlier() && r.still() == nil
}

// awaitEarlier waits for the earlier requests of the same subject, and reports whether time is left to send this one.
func (r *request) awaitEarlier() bool {
	return r.resends.awaitEarlier(r.conn.Context(), r.ticket, r.deadline.Add(-resendMargin))
}
