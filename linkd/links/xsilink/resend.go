package xsilink

import (
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// An XSP that responds with 503 or 429 has not carried out the request. All nodes share one login, and thus any limit
// on its rate, so such a step of a client's request is sent again within the client's deadline. No other failure
// permits that.

const (
	// minResendPause applies if the back-off has already ended.
	minResendPause = 20 * time.Millisecond
	// resendMargin is the time that the last attempt leaves for its outcome to reach the client.
	resendMargin = 500 * time.Millisecond
)

// awaitCapacity waits for the end of a back-off, and reports whether the refused step may be sent again.
func (r *request) awaitCapacity(overload error) bool {
	r.conn.NoteResponse(overload)
	pause := max(r.conn.BackOff(xsi.ClassControl), minResendPause)
	if pause+resendMargin > time.Until(r.deadline) {
		return false
	}
	r.paused += pause
	return r.conn.Pause(pause) && r.still() == nil
}
