package xsiintake

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/transport/xsi"
)

// A ringing phone's event has the server's time, so two of them show by how much one user's events lag behind the
// other's. A plausible cause is awaited for that much longer, which adds nothing if neither user lags.

// ringing is the event with which a call has reached a user.
type ringing struct {
	began   xsi.Timestamp // by the server's clock
	arrived time.Time
}

// ringingOf returns false for any other event, and for one without a time.
func ringingOf(e *Event) (ringing, bool) {
	_, began := startOf(e.Data)
	return ringing{began, e.At}, e.Data.EventType() == xsi.CallReceived && began != 0
}

// noteLag takes an event that is being mapped.
func (in *Intake) noteLag(e *Event) {
	if r, ok := ringingOf(e); ok {
		in.lastRinging[e.Device] = r
	}
}

// lagOfCauses returns by how much the users of an event's plausible causes are behind its own, at most.
func (in *Intake) lagOfCauses(e *Event) (lag time.Duration) {
	own, ok := ringingOf(e)
	if !ok {
		return 0
	}
	for _, c := range e.causes {
		if other, ok := in.lastRinging[c.Device]; ok && c.Certainty() == xsiviews.Plausible {
			due := other.arrived.Add(time.Duration(own.began-other.began) * time.Millisecond)
			lag = max(lag, due.Sub(own.arrived))
		}
	}
	return min(lag, CertainWait-CauseWait)
}
