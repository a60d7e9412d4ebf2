package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks orders events only per user, and a failover delays some of them by hundreds of
// milliseconds. Most changes of a call produce two events: the cause, for the user who acted, and
// an effect, for the user at the other end. An effect waits until its cause has been mapped, and the
// user's later events wait behind it. The facts of a call then do not depend on how the users'
// events were interleaved. This file finds the missing cause, and package xsiintake waits for it.

// MissingCause returns the device whose event must precede this one and is still to come, or "".
func (vs *Views) MissingCause(device string, data xsi.EventData) string {
	switch e := data.(type) {
	case *xsi.CallEvent:
		return vs.missingCauseOfCall(device, e)
	case *xsi.CallsRedirected: // a consultation rings before it is transferred
		for _, c := range e.Calls {
			if far := vs.users.DeviceOf(c.RemoteParty); vs.userHasYetToJoin(far, c.ExtTrackingID) {
				return far
			}
		}
	case *xsi.QueueEvent:
		return vs.missingCauseOfEntry(device, e.Type, e.Entry.ExtTrackingID, e.Entry.RemoteParty, e.Entry.AnsweringUser)
	case *xsi.RoutePointEvent:
		return vs.missingCauseOfEntry(device, e.Type, e.Entry.ExtTrackingID, e.Entry.RemoteParty, e.Entry.AnsweringUser)
	}
	return ""
}

// deviceIf returns the device if its event is missing, and otherwise "".
func deviceIf(device string, missing bool) string {
	if missing {
		return device
	}
	return ""
}

func (vs *Views) missingCauseOfCall(device string, e *xsi.CallEvent) string {
	call, was := &e.Call, new(half)
	if v := vs.byDevice[device]; v != nil && v.half(call.CallID) != nil {
		was = v.half(call.CallID)
	}
	tracking, far := call.ExtTrackingID, vs.users.DeviceOf(call.RemoteParty)
	if ringing := vs.missingCauseOfPickup(was, tracking, far); ringing != "" {
		return ringing
	}
	toward := func(state ...xsi.CallState) func(*half) bool {
		return func(h *half) bool { return h.far == device && (len(state) == 0 || slices.Contains(state, h.state)) }
	}
	switch e.Type {
	case xsi.CallReceived:
		if call.Personality != xsi.Terminator {
			return ""
		}
		offeredBy := ""
		if call.ACD != nil {
			offeredBy = vs.users.Device(call.ACD.UserID)
		}
		if vs.hasYetToJoin(offeredBy, tracking) {
			return offeredBy
		}
		return vs.missingCauseOfArrival(tracking, far, device, offeredBy)
	case xsi.CallAnswered:
		return deviceIf(far, (call.Personality != xsi.Terminator || was.answered) && vs.hasYetToAnswer(far, tracking))
	case xsi.CallWasHeld:
		return deviceIf(far, call.State == xsi.CallRemoteHeld && vs.stillHas(far, tracking, toward(xsi.CallActive)))
	case xsi.CallRetrieved:
		return deviceIf(far, was.state == xsi.CallRemoteHeld && vs.stillHas(far, tracking, toward(xsi.CallHeld)))
	case xsi.CallTransferred, xsi.CallForwarded:
		return deviceIf(was.far, was.far != far && vs.stillHas(was.far, was.tracking, toward()))
	case xsi.CallWasReleased:
		if call.ReleasedBy == xsi.RemoteRelease {
			return deviceIf(far, vs.stillHas(far, tracking, toward()))
		}
		cancelled := was.state == xsi.CallAlerting && was.personality == xsi.Originator
		return deviceIf(far, cancelled && vs.userHasYetToJoin(far, tracking))
	}
	return ""
}

func (vs *Views) missingCauseOfEntry(queue string, typ xsi.EventType, tracking string, caller xsi.Party, agent string) string {
	far := vs.users.DeviceOf(caller)
	switch typ {
	case xsi.ACDCallAdded, xsi.RoutePointCallAdded:
		return vs.missingCauseOfArrival(tracking, far, queue)
	case xsi.ACDCallAnsweredByAgent, xsi.RoutePointCallAnsweredByAgent:
		answering := vs.users.Device(agent)
		return deviceIf(answering, vs.hasYetToAnswer(answering, tracking))
	case xsi.ACDCallAbandoned, xsi.RoutePointCallAbandoned:
		return deviceIf(far, vs.stillHas(far, tracking, func(*half) bool { return true }))
	}
	return ""
}

// missingCauseOfArrival returns the caller if it has not dialled yet, or else the user or queue that
// the call has not left yet. stay lists the devices that need not leave.
func (vs *Views) missingCauseOfArrival(tracking, caller string, stay ...string) string {
	if vs.userHasYetToJoin(caller, tracking) {
		return caller
	}
	for _, p := range vs.liveCall(tracking).Parties {
		if !slices.Contains(stay, p.Device) && vs.hasYetToLeave(p.Device, tracking, caller) {
			return p.Device
		}
	}
	for _, device := range vs.parties.of(tracking) {
		if slices.Contains(stay, device) {
			continue
		}
		// A user who was transferred into the call has another tracking ID until its own event.
		if vs.hasYetToLeave(device, tracking, caller) || vs.userHasYetToJoin(device, tracking) {
			return device
		}
	}
	return ""
}

// hasYetToLeave reports whether a device is still connected with a caller who has moved on, or is still
// in the consultation whose transfer brings that caller.
func (vs *Views) hasYetToLeave(device, tracking, caller string) bool {
	withCaller := func(h *half) bool { return h.far == caller }
	withUser := func(h *half) bool { return vs.o.Subscribed(h.far) && vs.users.IsPerson(h.far) }
	return vs.hasHalf(device, tracking, withCaller) || device != caller && vs.stillHas(device, tracking, withUser)
}

// hasYetToJoin reports whether it is known that no event has shown a device in a call.
func (vs *Views) hasYetToJoin(device, tracking string) bool {
	there, known := vs.hasPart(device, tracking)
	detached := func(h *half) bool { return h.goesBy(tracking) }
	return known && !there && !vs.byDevice[device].hasLeft(tracking) && !slices.ContainsFunc(vs.byDevice[device].halves, detached)
}

// userHasYetToJoin is hasYetToJoin for a far end, which may also be a queue that the call never enters.
func (vs *Views) userHasYetToJoin(far, tracking string) bool {
	return vs.hasYetToJoin(far, tracking) && vs.users.IsPerson(far)
}

func (vs *Views) hasYetToAnswer(user, tracking string) bool {
	rings := func(h *half) bool { return h.personality == xsi.Terminator && !h.answered }
	return vs.userHasYetToJoin(user, tracking) || vs.stillHas(user, tracking, rings)
}

// hasHalf reports whether a subscribed device has a live half in a call that meets a condition.
func (vs *Views) hasHalf(device, tracking string, is func(*half) bool) bool {
	v := vs.byDevice[device]
	return v != nil && vs.o.Subscribed(device) && slices.ContainsFunc(v.live(), func(h *half) bool { return h.goesBy(tracking) && is(h) })
}

// stillHas is hasHalf for a far end. A queue keeps a call that rings at an agent, so only a user counts.
func (vs *Views) stillHas(far, tracking string, is func(*half) bool) bool {
	return vs.hasHalf(far, tracking, is) && vs.users.IsPerson(far)
}
