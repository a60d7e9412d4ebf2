package xsiviews

import "github.com/holdline/holdline/transport/xsi"

// A queue rings a further phone either beside the earlier one, or because the call has bounced from that one. An agent
// can refuse a call within the time that a queue takes to start several phones, so their start times do not show which.
// The queue's Bounced event does (§4.7.3.9), but it names no agent and no time, and may be late too.

// queueSpread is the time within which two phones of a queue ring together, unless the call has bounced, in ms.
const queueSpread = 100

// gradeNextOffer grades the evidence that an agent's phone has stopped ringing before the queue's next one has begun.
func (vs *Views) gradeNextOffer(next arrival, phone halfHistory) Certainty {
	switch {
	case phone.since == 0: // it has rung since before a failover or a gap
		return Certain
	case phone.offer > 0 && vs.entryHistory(next.offeredBy, next.tracking).bounces >= phone.offer:
		return Certain
	case next.at-phone.since > queueSpread:
		return Plausible
	}
	return Possible
}

// countOffer takes the call by which a queue rings an agent. Each bounce ends at least one phone, so a phone whose
// number the bounces have reached has stopped, however many ring at once.
func (vs *Views) countOffer(agent string, call *xsi.Call) {
	entry := vs.entryHistory(vs.users.Device(call.ACD.UserID), call.ExtTrackingID)
	entry.offer = max(entry.offer, entry.bounces) + 1
	vs.history.edit(agent, call.CallID).offer = entry.offer
}

// entryHistory returns the history of a call's entry in a queue. Changes are discarded if there is no such entry.
func (vs *Views) entryHistory(queue, tracking string) *halfHistory {
	if entries := vs.peek(queue).of(tracking); len(entries) > 0 {
		return vs.history.edit(queue, entries[0].id)
	}
	return new(halfHistory)
}
