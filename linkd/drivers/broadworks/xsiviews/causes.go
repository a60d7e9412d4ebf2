package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks orders events only per user, and can deliver one user's later than another's. Most changes of a call
// produce two events: the cause, for the user who acted, and an effect, for the user at the other end. An effect waits
// until its cause has been mapped, and the user's later events wait behind it. The facts of a call then do not depend
// on how the users' events were interleaved. This file finds the missing causes, and package xsiintake waits for them.

// Certainty is the evidence that a cause is still to come.
type Certainty uint8

// The values of Certainty, in ascending order.
const (
	// NotMissing means that the cause has been mapped, or that there is none.
	NotMissing Certainty = iota
	// Unknown means that the device's view is incomplete.
	Unknown
	// Possible means that an ordinary call can lack the cause, as when two phones ring together.
	Possible
	// Plausible is Possible for a cause whose own time will show whether it has preceded the effect.
	Plausible
	// Probable means that the device may be no party of the call, as when only its number matches.
	Probable
	// Certain means that the device has a half in the call, or that the server names its user by ID.
	Certain
)

// Cause is another device's event that must precede an event.
type Cause struct {
	Device string
	// Certainty follows the views, also after the effect has been mapped. It counts as a method of Views.
	Certainty func() Certainty
}

// MissingCauses returns the causes of an event that have not been mapped.
func (vs *Views) MissingCauses(device string, data xsi.EventData) []Cause {
	e := &effect{Views: vs, device: device}
	switch d := data.(type) {
	case *xsi.CallEvent:
		e.ofCall(d)
	case *xsi.CallsRedirected: // a consultation rings before it is transferred
		for _, c := range d.Calls {
			e.awaitCallee(c.RemoteParty, c.ExtTrackingID)
			e.awaitTransferReport(vs.peek(device).half(c.CallID))
		}
	case *xsi.ConferenceEvent:
		for _, id := range Members(&d.Conference) {
			e.awaitTransferReport(vs.peek(device).half(id))
		}
	case *xsi.QueueEvent:
		e.ofEntry(d.Type, arrival{tracking: d.Entry.ExtTrackingID, caller: d.Entry.RemoteParty, at: d.Entry.AddTime}, d.Entry.AnsweringUser)
	case *xsi.RoutePointEvent:
		e.ofEntry(d.Type, arrival{tracking: d.Entry.ExtTrackingID, caller: d.Entry.RemoteParty, at: d.Entry.AddTime}, d.Entry.AnsweringUser)
	}
	if !vs.gradesCauses() {
		return level18Causes(e.causes)
	}
	return e.causes
}

// effect is the search for one event's causes.
type effect struct {
	*Views
	device string
	causes []Cause
}

// await adds a cause, if it is missing.
func (e *effect) await(device string, certainty func() Certainty) {
	if certainty() != NotMissing {
		e.causes = append(e.causes, Cause{device, certainty})
	}
}

// awaitChange awaits a change of a user's half in a call. grade returns NotMissing for a half that needs none. A queue
// keeps a call that rings at an agent, so only a user counts.
func (e *effect) awaitChange(user, tracking string, grade func(*half) Certainty) {
	if user != "" && e.users.IsPerson(user) {
		e.await(user, func() Certainty { return e.gradeHalves(user, tracking, grade) })
	}
}

// gradeHalves returns the highest grade among a subscribed device's live halves in a call.
func (vs *Views) gradeHalves(device, tracking string, grade func(*half) Certainty) (highest Certainty) {
	for _, h := range vs.peek(device).halves {
		if h.isLive() && h.goesBy(tracking) {
			highest = max(highest, grade(h))
		}
	}
	if highest != NotMissing && !vs.o.Subscribed(device) {
		return NotMissing
	}
	return highest
}

// certainIf returns Certain or NotMissing.
func certainIf(isMissing bool) Certainty {
	if isMissing {
		return Certain
	}
	return NotMissing
}

func (e *effect) ofCall(event *xsi.CallEvent) {
	call, was := &event.Call, e.peek(e.device).half(event.Call.CallID)
	if was == nil {
		was = new(half)
	}
	tracking, far := call.ExtTrackingID, e.users.DeviceOf(call.RemoteParty)
	if e.awaitPickup(was, tracking, far); len(e.causes) > 0 {
		return
	}
	e.awaitTransferReport(was)
	switch event.Type {
	case xsi.CallReceived:
		if call.Personality == xsi.Terminator {
			e.ofRinging(call)
		}
	case xsi.CallAnswered:
		if call.Personality != xsi.Terminator || was.answered {
			e.awaitAnswer(call.RemoteParty, tracking)
		}
	case xsi.CallWasHeld:
		if call.State == xsi.CallRemoteHeld {
			e.awaitHolder(far, tracking, was, xsi.CallActive)
		}
	case xsi.CallRetrieved:
		if was.state == xsi.CallRemoteHeld {
			e.awaitHolder(far, tracking, was, xsi.CallHeld)
		}
	case xsi.CallTransferred, xsi.CallForwarded:
		if was.far != far {
			e.awaitChange(was.far, was.tracking, func(h *half) Certainty {
				return certainIf(h.far == e.device || event.Type == xsi.CallTransferred && e.standsOpposite(was.far, h, was))
			})
		}
	case xsi.CallWasReleased:
		if call.ReleasedBy == xsi.RemoteRelease {
			e.awaitHangUp(far, tracking, was)
		} else if e.hearsRingback(was) { // the user has cancelled the call
			e.awaitCallee(call.RemoteParty, tracking)
		}
	}
}

// hearsRingback reports whether a half's far end rings. After a blind transfer, that can also be so for a called user.
func (vs *Views) hearsRingback(h *half) bool {
	return h.state == xsi.CallAlerting && (h.personality == xsi.Originator || h.answered && vs.gradesCauses())
}

// ofEntry takes an event of a queue or route point. agent is the ID of the user that has answered.
func (e *effect) ofEntry(typ xsi.EventType, entry arrival, agent string) {
	switch typ {
	case xsi.ACDCallAdded, xsi.RoutePointCallAdded:
		e.ofArrival(entry)
	case xsi.ACDCallAnsweredByAgent, xsi.RoutePointCallAnsweredByAgent:
		answering := e.users.Device(agent)
		e.awaitUser(answering, entry.tracking, Certain)
		e.awaitChange(answering, entry.tracking, unanswered)
	case xsi.ACDCallAbandoned, xsi.RoutePointCallAbandoned:
		e.awaitChange(e.users.DeviceOf(entry.caller), entry.tracking, func(*half) Certainty { return Certain })
	}
}

func (e *effect) awaitAnswer(callee xsi.Party, tracking string) {
	e.awaitCallee(callee, tracking)
	e.awaitChange(e.users.DeviceOf(callee), tracking, unanswered)
}

// unanswered grades the evidence that a half's answer is still to come.
func unanswered(h *half) Certainty {
	switch {
	case h.personality != xsi.Terminator || h.answered:
		return NotMissing
	case h.state != xsi.CallAlerting:
		return Possible
	}
	return Certain
}

// awaitHolder awaits the hold or retrieval that ends a state of the far end's half. was is the device's half.
func (e *effect) awaitHolder(far, tracking string, was *half, before xsi.CallState) {
	e.awaitChange(far, tracking, func(h *half) Certainty {
		switch {
		case e.standsOpposite(far, h, was): // its state may be from before the transfer
			return certainIf((h.state == xsi.CallHeld) == (before == xsi.CallHeld))
		case h.far != e.device:
			return NotMissing
		case h.state == xsi.CallAlerting && e.gradesCauses(): // its events have not even reached the answer
			return Certain
		case h.state != before:
			return NotMissing
		case e.history.of(far, h).unechoed > 0: // the far end is ahead, and has returned to that state
			return Possible
		case e.peek(far).conference.has(h.id): // its events can be about the conference instead
			return Possible
		}
		return Certain
	})
}

// awaitHangUp awaits the far end's release. was is the half that it has ended.
func (e *effect) awaitHangUp(far, tracking string, was *half) {
	e.awaitChange(far, tracking, func(h *half) Certainty {
		switch {
		case e.standsOpposite(far, h, was):
			return Certain
		case h.far != e.device:
			return NotMissing
		case was.detached, was.rings() && h.state != xsi.CallAlerting: // the caller goes on with another phone
			return Possible
		}
		return Certain
	})
}

// awaitCallee awaits a called party's first event.
func (e *effect) awaitCallee(callee xsi.Party, tracking string) {
	certainty := certaintyOf(callee)
	switch {
	case slices.ContainsFunc(e.peek(e.device).halves, func(h *half) bool { return h.supervises != "" }):
		certainty = Possible // the far end of a supervisor's leg keeps the half that it has
	case !slices.Contains(e.users.PersonPackages(), xsi.PackageAdvancedCall):
		certainty = Probable // no other package reports a call that a service forwards or rejects at once (§4.7.1.1.3)
	}
	e.awaitUser(e.users.DeviceOf(callee), tracking, certainty)
}

// certaintyOf grades the evidence that a party is the user whose device it matches.
func certaintyOf(p xsi.Party) Certainty {
	if p.UserID != "" {
		return Certain
	}
	return Probable
}

// awaitUser is awaitJoin for a far end, which may also be a queue that the call never enters.
func (e *effect) awaitUser(far, tracking string, certainty Certainty) {
	if far != "" && e.users.IsPerson(far) {
		e.awaitJoin(far, tracking, certainty)
	}
}

// awaitJoin awaits the first event that shows a device in a call.
func (e *effect) awaitJoin(device, tracking string, certainty Certainty) {
	parties := e.parties.of(tracking)
	if slices.Contains(parties, device) {
		// A user that was transferred into the call has a half with the transferring party, under another tracking ID
		// until its own event. Any other device has left, and its view may have forgotten that.
		certainty = Possible
		if slices.ContainsFunc(e.peek(device).live(), func(h *half) bool { return slices.Contains(parties, h.far) }) {
			certainty = Certain
		}
	}
	e.await(device, func() Certainty {
		v := e.peek(device)
		isInCall := func(h *half) bool { return h.goesBy(tracking) }
		switch {
		case slices.ContainsFunc(v.halves, isInCall), v.hasLeft(tracking), !e.o.Subscribed(device):
			return NotMissing
		case !v.whole:
			return Unknown
		}
		return certainty
	})
}
