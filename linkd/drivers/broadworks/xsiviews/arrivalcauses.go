package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/transport/xsi"
)

// A call arrives at a user or a queue after its caller has dialled, and after it has left its previous device.

// arrival is a call that reaches the device of an effect.
type arrival struct {
	tracking string
	caller   xsi.Party
	// at is the server's time of the arrival; 0: unknown.
	at xsi.Timestamp
	// offeredBy is the queue that keeps the call while it rings, and sentBy the user that has redirected it. Each may be "".
	offeredBy, sentBy string
	// These say whether a queue or a hunt group has chosen the user.
	isOfQueue, isOfHuntGroup bool
}

// huntGroupSpread bounds the time between the starts of phones that a hunt group rings at once, in ms. It is just
// under one ring, the least time after which the group moves on unanswered.
const huntGroupSpread = 5000

// gradeReplacement grades the evidence that an arrival has taken the place of another user's ringing phone.
func (vs *Views) gradeReplacement(a arrival, user string, phone halfHistory) Certainty {
	switch {
	case user == a.sentBy:
		return Certain
	case a.isOfQueue:
		return vs.gradeNextOffer(a, phone)
	case a.isOfHuntGroup && phone.since != 0 && a.at-phone.since > huntGroupSpread:
		return Certain
	}
	return Possible // the phones may ring together
}

// handOvers are the reasons of a redirection that takes a call from its user. With others, such as those of
// simultaneous ringing and hunt groups, the user's phone can go on ringing.
var handOvers = []xsi.RedirectReason{
	xsi.RedirectBusy, xsi.RedirectNoAnswer, xsi.RedirectUnconditional, xsi.RedirectTimeOfDay, xsi.RedirectDeflection, xsi.RedirectTransfer,
}

// ofRinging takes a user's incoming call.
func (e *effect) ofRinging(call *xsi.Call) {
	a := arrival{tracking: call.ExtTrackingID, caller: call.RemoteParty, at: call.StartTime}
	a.isOfQueue, a.isOfHuntGroup = call.ACD != nil, call.HuntGroupUser != ""
	if call.ACD != nil {
		a.offeredBy = e.users.Device(call.ACD.UserID)
		e.awaitJoin(a.offeredBy, a.tracking, Certain)
	}
	sender := lastSender(call)
	a.sentBy = e.users.DeviceOf(sender)
	e.ofArrival(a)
	if a.sentBy != "" && a.sentBy != e.device && e.gradesCauses() {
		e.awaitCallee(sender, a.tracking)
	}
}

// lastSender returns the party whose redirection has handed a call over, or the zero Party.
func lastSender(call *xsi.Call) xsi.Party {
	if len(call.Redirections) == 0 {
		return xsi.Party{}
	}
	if last := call.Redirections[0]; last.Party != nil && slices.Contains(handOvers, last.Reason) {
		return *last.Party
	}
	return xsi.Party{}
}

func (e *effect) ofArrival(a arrival) {
	caller := e.users.DeviceOf(a.caller)
	e.awaitUser(caller, a.tracking, certaintyOf(a.caller))
	mustLeave := func(device string) bool { return device != e.device && device != a.offeredBy }
	for _, p := range e.liveCall(a.tracking).Connections {
		if mustLeave(p.Device) {
			e.awaitExit(a, caller, p.Device)
		}
	}
	for _, device := range e.parties.of(a.tracking) {
		if mustLeave(device) {
			e.awaitExit(a, caller, device)
			e.awaitUser(device, a.tracking, Possible)
		}
	}
}

// awaitExit awaits the end of a device's half before an arrival. A phone whose release has a later time than the
// arrival has rung beside it, so that release is no late cause.
func (e *effect) awaitExit(a arrival, caller, device string) {
	phones := e.peek(device).which(func(h *half) bool { return h.isLive() && h.rings() && h.goesBy(a.tracking) })
	hasRungBeside := func(h *half) bool { return a.at != 0 && e.history.of(device, h).ended > a.at }
	e.await(device, func() Certainty {
		grade := e.gradeHalves(device, a.tracking, func(h *half) Certainty { return e.gradeExit(a, caller, device, h) })
		if grade == NotMissing && device != a.sentBy && slices.ContainsFunc(phones, hasRungBeside) {
			return Possible
		}
		return grade
	})
}

// gradeExit grades the evidence that a device's half has ended before an arrival. That concerns a half with the
// arrival's caller, and one of the consultation whose transfer brings that caller.
func (e *effect) gradeExit(a arrival, caller, device string, h *half) Certainty {
	isUser := e.users.IsPerson(device)
	mayConsult := isUser && device != caller && e.o.Subscribed(h.far) && e.users.IsPerson(h.far)
	offer, history := e.peek(device).offers[h.id], e.history.of(device, h)
	switch {
	case h.far != caller && !mayConsult:
		return NotMissing
	case a.at != 0 && history.since > a.at: // the arrival is the earlier event
		return Possible
	case offer != nil && offer.state == Offered: // the agent's calls may ring at a further phone
		return Possible
	case h.far == e.device: // the device is the caller, whose identity the arrival lacks
		return Possible
	case !h.isOrdinary(): // a supervisor's call has more than two parties
		return Possible
	case h.state == xsi.CallAlerting && h.rings():
		return e.gradeReplacement(a, device, history)
	case h.state == xsi.CallAlerting:
		return Possible
	}
	return Certain
}
