package silence

import "time"

const (
	// After is how long a probe is without a response before its connection is silent.
	After = 1500 * time.Millisecond
	// Limit is how long a probe may wait on a short path while no other connection works.
	Limit = 30 * time.Second
	// Longest is how long it may wait for a retransmission that comes after Limit.
	Longest = 40 * time.Second

	// unnoticed is how long before the first probe the switch may have sent an event that did not arrive.
	unnoticed = time.Second
	// inFlight is how long after that probe other connections may still receive older messages.
	inFlight = 500 * time.Millisecond
	// retransmission is about TCP's first timeout, by which each retransmission exceeds a doubling.
	retransmission = 300 * time.Millisecond
	// seventhRetransmission is when that comes, in first timeouts. Each of those includes a round trip.
	seventhRetransmission = 127
	// catchUp is how long a response may be behind the backlog, once TCP delivers again.
	catchUp = 5 * time.Second
	// forgottenAfter is the least age at which a connection counts as forgotten.
	forgottenAfter = 5 * time.Second
)

// others is what is known of the switch's other connections during a wait.
type others int

const (
	// unknown means that there is no evidence yet.
	unknown others = iota
	// working means that one has worked throughout the silence or a failed scout, so the fault is this connection's.
	working
	// failing means that none works, so the switch is paused, unreachable or dead.
	failing
	// recovered means that one works again or is new, and that this one may follow at TCP's next retransmission.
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
	// tolerance is the driver's, before which no other connection replaces this one unless it is forgotten.
	tolerance time.Duration
	// limit is Limit, extended for the connection's round trip. It is Longest once its own route has worked again.
	limit  time.Duration
	others others
	// scouted is true while a new connection is known to work. Surveys do not know that one.
	scouted bool
	// recovery is when others became recovered.
	recovery time.Duration
	// delivery is when the first event arrived after that, with no probe known to be under way; 0: none has.
	delivery time.Duration
	// mayBeOneWay is true if the send queue was invisible then. Each direction has its own retransmissions.
	mayBeOneWay bool
	// arrived is when the probe was first seen to be acknowledged or to wait for the switch's receive window, or is
	// zero. An invisible send queue counts as empty.
	arrived time.Time
	// overtaken is true if an event that occurred after that has been received.
	overtaken bool
	// lastEvent is when the last event was received.
	lastEvent time.Duration
	// reopened is since when scouts have worked on the connection's own route; 0: the last one has not.
	reopened time.Duration
	// missedRetransmission is true if that route has worked throughout a retransmission that did not arrive.
	missedRetransmission bool
	// unreachable is when the last scout on that route got no response. It is zero if that scout got one.
	unreachable period
}

// period is a time in which something has held throughout.
type period struct{ from, to time.Time }

// failsAlone reports whether another connection has worked throughout a time in which this one's route did not.
// No retransmission can then be expected: the two have not failed for a common reason that has ended.
func (w *wait) failsAlone(other period) bool {
	return !w.unreachable.to.IsZero() && w.delivery == 0 && !other.from.After(w.unreachable.from) && !other.to.Before(w.unreachable.to)
}

// limitFor returns the wait's limit on a path with a round trip.
func limitFor(roundTrip time.Duration) time.Duration {
	return min(Limit+seventhRetransmission*roundTrip.Truncate(time.Millisecond), Longest)
}

// retransmittedBy returns by when TCP has tried again after an outage that ended at some age. It doubles its
// pauses, so that takes as long again.
func retransmittedBy(recovery time.Duration) time.Duration {
	return 2*recovery + unnoticed + retransmission
}

func (w *wait) age() time.Duration { return time.Since(w.began) }

// isSilent allows a nil wait.
func (w *wait) isSilent() bool { return w != nil && w.age() >= After }

// isUndecided reports whether no other connection is known to work.
func (w *wait) isUndecided() bool { return w.others == unknown || w.others == failing }

func (w *wait) otherRecovered() {
	if w.isUndecided() {
		w.others, w.recovery = recovered, w.age()
	}
}

func (w *wait) noneResponds() {
	if w.isSilent() && !w.scouted {
		w.others, w.delivery = failing, 0
	}
}

func (w *wait) mayHaveArrived() bool { return !w.arrived.IsZero() }

// isBehindBacklog reports whether the response may only be late, because older events are still arriving.
func (w *wait) isBehindBacklog() bool { return !w.overtaken && w.age()-w.lastEvent < After }

// mayBeForgotten reports whether the silence is the network's, which the driver's tolerance is not meant for.
// A driver without keepalives has asked never to give a connection up.
func (w *wait) mayBeForgotten() bool { return !w.mayHaveArrived() && w.tolerance < Forever }

// routeWorks reports whether further scouts could show that the connection will not resume. One scout cannot,
// because the route can fail again before TCP retransmits the probe or its response.
func (w *wait) routeWorks() (again bool) {
	w.limit = Longest
	if w.delivery > 0 || w.tolerance >= Forever {
		return false
	}
	if w.reopened == 0 {
		w.reopened = w.age()
	}
	w.missedRetransmission = w.age() >= retransmittedBy(w.reopened)
	return !w.missedRetransmission
}

// noteOwnScout takes Scout.UnreachableSince of a scout on the connection's own route.
func (w *wait) noteOwnScout(unreachableSince time.Time) {
	w.unreachable = period{}
	if !unreachableSince.IsZero() {
		w.unreachable = period{unreachableSince, time.Now()}
	}
}

// otherRouteWorks takes a scout that has worked on another route. It reports whether a further one is needed
// to show that the connection fails alone. That is also so while scouts work on its own route, because a later
// one's failure makes this result void.
func (w *wait) otherRouteWorks() (again bool) {
	if w.others == recovered && w.failsAlone(period{w.began.Add(w.recovery), time.Now()}) {
		w.others = working
	}
	awaitsOwnScout := w.tolerance < Forever && w.delivery == 0 && !w.missedRetransmission
	return w.others == recovered && (awaitsOwnScout || !w.unreachable.to.IsZero())
}

// routeFails makes the earlier scouts on the connection's own route void, because the outage has gone on.
func (w *wait) routeFails() {
	if w.reopened > 0 {
		w.reopened, w.scouted = 0, false
		w.noneResponds()
	}
}

// expectedBy returns until when the connection may resume with events that no other has.
func (w *wait) expectedBy() time.Duration {
	retransmitted := min(retransmittedBy(w.recovery), w.limit)
	switch {
	case w.others == working, w.others == restarted:
		return 0
	case w.others != recovered:
		return w.limit
	case w.delivery > 0 && w.mayBeOneWay:
		return max(w.delivery+catchUp, retransmitted)
	case w.delivery > 0:
		return w.delivery + catchUp
	case w.missedRetransmission:
		return 0
	case w.reopened > 0: // the outage may have resumed, so the next scouts decide
		return w.limit
	}
	return retransmitted
}

// isExpected allows a nil wait. It does not need a silence, because a new connection can work before that.
func (w *wait) isExpected() bool { return w != nil && w.age() < w.expectedBy() }

// end returns when the connection is given up.
func (w *wait) end() time.Duration {
	if w.missedRetransmission && w.mayBeForgotten() {
		return forgottenAfter
	}
	return max(w.tolerance, w.expectedBy())
}

// needsScout reports whether only a new connection can end the wait before its limit. For a switch that is
// merely slow, it is due so early that the wait can end at about the tolerance.
func (w *wait) needsScout() bool {
	switch {
	case !w.isUndecided():
		return false
	case w.mayBeForgotten():
		return true
	}
	return w.tolerance < Limit && w.age() >= w.tolerance*3/10
}
