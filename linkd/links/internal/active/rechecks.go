package active

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A recheck is the snapshot that confirms a device's difference, which the state machine then repairs. If the
// active link has stopped its events, a standby's backlog explains the difference without a gap.

const (
	// copyLag is how much later than the active link a standby usually receives the same event, at most.
	copyLag = time.Second
	// recheckWait leaves the standbys time to report a link without events.
	recheckWait = 2 * MissedAfter
)

// lacksEvents reports whether a standby has received an event well after this link's last one.
func (l *Link) lacksEvents() bool {
	return time.Since(l.node.LastEvent(l.sw)) <= l.c.Sink.Quiet()-copyLag
}

// postponesRecheck reports whether a device's snapshot is a recheck that must wait, because standbys receive
// events that this link lacks. No client or operator waits for a postponed one.
func (l *Link) postponesRecheck(v *fsm.State, d *fsm.Device) bool {
	switch {
	case len(d.Doubts) == 0, d.EventsLost, !v.StillVerified(d):
		return false
	case !l.lacksEvents():
		return false
	case fsm.Awaited(v, d), hasRequestedCall(v, d):
		return false
	}
	nowMS := l.offset + l.node.Clock.Boottime().Milliseconds()
	left := recheckWait
	for _, doubt := range d.Doubts {
		left = min(left, recheckWait-time.Duration(nowMS-doubt.SinceMs)*time.Millisecond)
	}
	if left > 0 {
		l.wakeAt(time.Now().Add(left))
	}
	return left > 0
}

// hasRequestedCall reports whether a pending request names one of a device's calls.
func hasRequestedCall(v *fsm.State, d *fsm.Device) bool {
	for i := range v.Intents() {
		if slices.Contains(d.Calls, i.Request.GetFirst().GetCall()) || slices.Contains(d.Calls, i.Request.GetSecond().GetCall()) {
			return true
		}
	}
	return false
}
