package xsiface

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// queued: a call enters a queue or a route point, or comes back from an agent who didn't answer.
func (b *book) queued(u *user, ev *model.Event) {
	position := func(w *writer) { w.number("position", int64(ev.NumberQueued)) }
	if e := u.entry(ev.Conn.Call); e != nil {
		e.bounced, e.agent, e.agentCall = true, nil, ""
		if u.device.Kind == model.RoutePoint {
			position = nil
		}
		b.tellEntry(u, u.queueEvent("Bounced"), e, position)
		return
	}
	e := &entry{
		id: b.sessions.half(), tracking: b.sessions.of(ev.Conn.Call, u.server), call: ev.Conn.Call, far: b.farOf(ev, ev.Device), added: ev.At,
	}
	u.entries = append(u.entries, e)
	if u.device.Kind == model.RoutePoint {
		position = nil
	}
	b.tellEntry(u, u.queueEvent("Added"), e, position)
}

// queueEvent is the name of an event of a queue, or the like one of a route point.
func (u *user) queueEvent(what string) string {
	if u.device.Kind == model.RoutePoint {
		return "RoutePointCall" + what + "Event"
	}
	return "ACDCall" + what + "Event"
}

// redirectReasons are why a call goes on from a phone otherwise than by its user's will.
var redirectReasons = map[string]string{
	"callForwardNoAnswer": "no-answer", "callNotAnswered": "no-answer", "callForwardBusy": "user-busy",
	"callForwardImmediate": "unconditional",
}

// diverted: a call leaves a device on its way to another one.
func (b *book) diverted(u *user, ev *model.Event) {
	c := ev.Conn.Call
	if u.device.Kind != model.Station {
		if e := u.entry(c); e != nil && ev.Cause != "distributed" { // distributed: offered, and in the queue until answered
			b.sentOn(u, e, ev)
		}
		return
	}
	b.diversion = diversion{c, ev.Device, ev.NewDestination, cmp.Or(redirectReasons[ev.Cause], "deflection")}
	halves := u.in(c)
	for _, h := range halves {
		h.detach(ev.At, ev.NewDestination, b.diversion.reason)
	}
	b.tellRedirected(u, halves)
	for other := range b.others(ev, ev.Device) {
		for _, h := range other.in(c) {
			if h.far == ev.Device && h.state == alerting {
				h.far = ev.NewDestination
				b.tellCall(other, "CallForwardedEvent", h)
			}
		}
	}
}

// sentOn: a call leaves a queue or route point otherwise than by an agent's answer.
func (b *book) sentOn(u *user, e *entry, ev *model.Event) {
	reason := "call-center"
	if u.device.Kind == model.RoutePoint {
		reason = "route-point"
	}
	b.endTreatment(u, e, "Stopped-OutOfQueue")
	u.removeEntry(e, ev.At)
	if e.failure != "" {
		b.tellEntry(u, "RoutePointCallFailedEvent", e, func(w *writer) {
			w.text("failureReason", e.failure)
			redirect(w, ev.NewDestination, reason, ev.At)
		})
		return
	}
	b.tellEntry(u, u.queueEvent("Transferred"), e, func(w *writer) { redirect(w, ev.NewDestination, reason, ev.At) })
}

// leftQueue: the caller gave up, or a request released the call.
func (b *book) leftQueue(u *user, ev *model.Event) {
	if e := u.entry(ev.Conn.Call); e != nil {
		u.removeEntry(e, ev.At)
		switch {
		case !e.released:
			b.tellEntry(u, u.queueEvent("Abandoned"), e, nil)
		case u.device.Kind == model.RoutePoint:
			b.tellEntry(u, u.queueEvent("Released"), e, func(w *writer) { w.text("releaseReason", "CallReleaseRequested") })
		default:
			b.tellEntry(u, u.queueEvent("Released"), e, nil)
		}
	}
}

// over: a call is over. If it was offered to an agent, its caller gave up meanwhile.
func (b *book) over(ev *model.Event) {
	delete(b.sessions.tracking, ev.Conn.Call)
	if q := b.queueOf(ev.Conn.Call); q != nil {
		b.leftQueue(q, ev)
	}
}

// agentChanged tells of an agent. BroadWorks has one state for all queues of an agent, the model one for each.
func (b *book) agentChanged(u *user, ev *model.Event) {
	on, off := ev.Kind == model.EvAgentLoggedOn, ev.Kind == model.EvAgentLoggedOff
	switch {
	case on:
		u.groups[ev.Group] = model.AgentNotReady
	case off:
		delete(u.groups, ev.Group)
	default:
		u.groups[ev.Group] = model.AgentState(ev.Kind)
	}
	if on || off {
		b.tell(u, "ACDAgentJoinUpdateEvent", func(w *writer) {
			w.within("ccAgentJoinUpdateData", func() { b.join(w, ev.Group, on) })
		})
	}
	state := agentState(u.groups)
	if on {
		if state = "Sign-In"; u.agent != "Sign-Out" {
			return
		}
	}
	if state != u.agent {
		u.agent, u.agentSince = state, ev.At
		b.tell(u, "AgentStateEvent", func(w *writer) { w.within("agentStateInfo", func() { agentStateOf(w, u) }) })
	}
}

// agentState is the state of an agent of several queues: wrapping up in one is wrapping up, and available in one is
// available. What the agent talks about doesn't matter: that is told as calls.
func agentState(groups map[string]model.AgentState) string {
	states := slices.Collect(maps.Values(groups))
	switch {
	case len(states) == 0:
		return "Sign-Out"
	case slices.Contains(states, model.AgentWrapUp):
		return "Wrap-Up"
	case slices.Contains(states, model.AgentReady) || slices.Contains(states, model.AgentBusy):
		return "Available"
	}
	return "Unavailable"
}

// featureChanged tells how do not disturb or a forwarding is set. Forwardings that BroadWorks doesn't have aren't told.
func (b *book) featureChanged(u *user, ev *model.Event) {
	for name, forwarding := range forwardings {
		if forwarding == ev.Forwarding {
			b.tell(u, name+"Event", func(w *writer) { w.within("info", func() { feature(w, name+"Event", ev.On, ev.To) }) })
		}
	}
}

// forwardings are those that BroadWorks has, as CSTA calls them, and do not disturb, which is none.
var forwardings = map[string]string{
	"DoNotDisturb": "", "CallForwardingAlways": "forwardImmediate", "CallForwardingBusy": "forwardBusy",
	"CallForwardingNoAnswer": "forwardNoAns",
}
