package softswitch

import "time"

// Clock converts the PBX's timestamps to this node's time, so that late events keep their intervals. The
// two clocks need not agree. No event arrives before it occurs, so the promptest one relates them best.
type Clock struct {
	stamp time.Time // the PBX's time of the last event; zero before the first
	local time.Time // this node's time at stamp
}

const (
	// driftDivisor allows the PBX's clock to run slower by one part in so many. NTP slews by half of that.
	driftDivisor = 1000
	// maxDisorder is how far a timestamp can be behind its predecessor's, unless the clock was set back.
	maxDisorder = time.Second
)

// date returns this node's time of an event with a timestamp, which may be zero.
func (k *Clock) date(stamp, arrived time.Time) time.Time {
	step := stamp.Sub(k.stamp)
	local := k.local.Add(step + step/driftDivisor)
	if k.stamp.IsZero() || step < -maxDisorder || local.After(arrived) {
		local = arrived
	}
	k.stamp, k.local = stamp, local
	return local
}

// Probed takes the timestamp, which may be zero, of the response to a request. It cannot precede the
// request, so it reveals a clock that was set back while the PBX was quiet.
func (k *Clock) Probed(stamp, sent time.Time) {
	if stamp.IsZero() || k.stamp.IsZero() {
		return
	}
	if earliest := sent.Add(k.stamp.Sub(stamp)); earliest.After(k.local) {
		k.local = earliest
	}
}

// occurred returns this node's time of the event that the model has just taken.
func (c *Conn[E, L, P]) occurred() time.Time {
	return c.Clock.date(c.graph().Now, time.Now())
}
