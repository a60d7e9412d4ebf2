package active

import (
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A recheck is the snapshot that confirms a device's difference, which the state machine then repairs. If the
// active link has stopped its events, a standby's backlog explains the difference without a gap. From
// fsm.LevelStoppedLinks on, that link is left before the recheck is due.

// MissedAfter is the age from which a standby's event counts as missed by the active link, below
// fsm.LevelStoppedLinks.
const MissedAfter = 10 * time.Second

// postponesRecheck reports whether a device's snapshot is a recheck that must wait, because standbys receive
// events that this link lacks. No client or operator waits for a postponed one.
func (l *Link) postponesRecheck(v *fsm.State, d *fsm.Device) bool {
	switch {
	case v.Level() >= fsm.LevelStoppedLinks:
		return false
	case len(d.Doubts) == 0, d.EventsLost, !v.StillVerified(d):
		return false
	case !l.lacksEvents():
		return false
	case fsm.Awaited(v, d), l.requestAwaitsSnapshot(v, d):
		return false
	}
	nowMS := l.offset + l.node.Clock.Boottime().Milliseconds()
	left := stoppedWait
	for _, doubt := range d.Doubts {
		left = min(left, stoppedWait-time.Duration(nowMS-doubt.SinceMs)*time.Millisecond)
	}
	if left > 0 {
		l.wakeAt(time.Now().Add(left))
	}
	return left > 0
}

// requestAwaitsSnapshot reports whether a request on one of a device's calls needs a snapshot.
func (l *Link) requestAwaitsSnapshot(v *fsm.State, d *fsm.Device) bool {
	for i := range v.Intents() {
		namesCall := slices.Contains(d.Calls, i.Request.GetFirst().GetCall()) || slices.Contains(d.Calls, i.Request.GetSecond().GetCall())
		if namesCall && l.needsSnapshot(v, i) {
			return true
		}
	}
	return false
}

// needsSnapshot reports whether a request lacks one of the switch's IDs, or names a call and may get no response.
// Any other is sent without a snapshot, and the switch's response is its outcome.
func (l *Link) needsSnapshot(v *fsm.State, i *fsm.Intent) bool {
	q := i.Request
	if _, err := l.requests.order(v, i); errors.Is(err, errNotVerified) {
		return true
	}
	if awaitsNames(v, i) || l.requests.awaitsName(v, q.First) {
		return true
	}
	namesCall := q.First.GetCall() != 0 || len(q.Relay.GetCalls()) > 0
	return namesCall && (i.Overdue || i.Epoch < l.epoch)
}

// canWait reports whether a request leaves its device's recheck postponed.
func (s *snapshots) canWait(v *fsm.State, i *fsm.Intent, device string) bool {
	d, ok := v.Device(s.link.sw, device)
	return ok && s.link.postponesRecheck(v, d) && !s.link.needsSnapshot(v, i)
}
