package silence

import "time"

const (
	// After is how long a probe is without a response before its connection is silent.
	After = 1500 * time.Millisecond
	// Limit is how long a probe may wait while no other connection works.
	Limit = 30 * time.Second

	// unnoticed is how long before the first probe the switch may have sent an event that did not arrive.
	unnoticed = time.Second
	// inFlight is how long after that probe other connections may still receive older messages.
	inFlight = 500 * time.Millisecond
	// retransmission is about TCP's first timeout, by which each retransmission exceeds a doubling.
	retransmission = 300 * time.Millisecond
	// catchUp is how long a response may be behind the backlog, once TCP delivers again.
	catchUp = 5 * time.Second
)

// others is what is known of the switch's other connections during a wait.
type others int

const (
	// unknown means that there is no evidence yet.
	unknown others = iota
	// working means that one has worked during the silence, so the fault is this connection's.
	working
	// failing means that none works, so the switch is paused, unreachable or dead.
	failing
	// recovered means that one works again, and that this one may follow at TCP's next retransmission.
	recovered
	// restarted means that another process responds at this connection's address.
	restarted
)

// wait lasts from a probe until the next response. Its durations count from began.
type wait struct {
	// probed is the time of the probe.
	probed time.Time
	// began is the same, plus the time since then in which this node was not reading.
	began time.Time
	// tolerance is the driver's, before which no other connection replaces this one.
	tolerance time.Duration
	others    others
	// scouted is true once a new connection has worked. Surveys do not know that one.
	scouted bool
	// recovery is when others became recovered.
	recovery time.Duration
	// delivery is when TCP was first seen to work in both directions after that; 0: it was not.
	delivery time.Duration
}

func (w *wait) age() time.Duration { return time.Since(w.began) }

// isSilent allows a nil wait.
func (w *wait) isSilent() bool { return w != nil && w.age() >= After }

func (w *wait) otherResponded() {
	switch w.others {
	case unknown:
		w.others = working
	case failing:
		w.others, w.recovery = recovered, w.age()
	}
}

func (w *wait) noneResponds() {
	if w.isSilent() && !w.scouted {
		w.others, w.delivery = failing, 0
	}
}

// expectedBy returns until when the connection may resume with events that no other has. TCP doubles its
// pauses, so after an outage that takes as long again.
func (w *wait) expectedBy() time.Duration {
	switch {
	case w.others == working, w.others == restarted:
		return 0
	case w.others != recovered:
		return Limit
	case w.delivery > 0:
		return w.delivery + catchUp
	}
	return min(2*w.recovery+unnoticed+retransmission, Limit)
}

// end returns when the connection is given up.
func (w *wait) end() time.Duration { return max(w.tolerance, w.expectedBy()) }

// needsScout reports whether only a new connection can end the wait before Limit. It is due so early that
// its success does so at the tolerance.
func (w *wait) needsScout() bool {
	if w.others != unknown && w.others != failing {
		return false
	}
	return w.tolerance < Limit && w.age() >= w.tolerance*3/10
}
