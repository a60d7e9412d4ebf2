package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A call center or route point has a connection in each call that waits there, until an agent has answered.

// waiting is the mapping of an event about a call at a queue or route point.
type waiting struct {
	mapping
	agent   string // the agent that gets the call; empty: unknown
	bounced bool   // at some time
	removed bool   // from the queue

	exit fsmpb.QueueExit // if the event takes the call out of a call center's queue
}

// exitOf returns why an event's call leaves its queue, if it does.
func exitOf(e *xsi.QueueEvent) fsmpb.QueueExit {
	switch {
	case e.Type == xsi.ACDCallAnsweredByAgent:
		return fsmpb.QueueExit_EXIT_ANSWERED
	case e.Type == xsi.ACDCallAbandoned:
		return fsmpb.QueueExit_EXIT_ABANDONED
	case e.Type == xsi.ACDCallEscaped:
		return fsmpb.QueueExit_EXIT_KEY
	case e.OverflowReason == "time":
		return fsmpb.QueueExit_EXIT_TIMEOUT
	}
	return fsmpb.QueueExit_EXIT_DIVERTED
}

// change is what an event reports of a queued call.
type change struct {
	typ      xsi.EventType
	position int           // in the queue; 0: not reported
	to       *xsi.Redirect // where the call goes on
	treated  bool          // a policy plays an announcement first, and another event follows it
}

func (vs *Views) waiting(queue, id, tracking string, from xsi.Party, agent string) *waiting {
	call := &xsi.Call{CallID: id, ExtTrackingID: tracking, RemoteParty: from}
	return &waiting{Views: vs, device: queue, call: call, agent: vs.users.Device(agent)}
}

func (vs *Views) entry(queue string, x *xsi.QueueEntry) *waiting {
	w := vs.waiting(queue, x.CallID, x.ExtTrackingID, x.RemoteParty, x.AnsweringUser)
	w.bounced, w.removed = x.Bounced, x.RemoveTime != 0
	return w
}

func (vs *Views) point(point string, x *xsi.RoutePointEntry) *waiting {
	w := vs.waiting(point, x.CallID, x.ExtTrackingID, x.RemoteParty, x.AnsweringUser)
	w.bounced, w.removed = x.Bounced, x.RemoveTime != 0
	return w
}

// note notes the call in the view of the queue.
func (w *waiting) note() {
	w.v = w.of(w.device)
	w.was, w.h = w.v.note(w.users, w.call)
}

// report appends a fact about the queue's connection, or another device's.
func (w *waiting) report(typ fsmpb.EventType, subject, cause string) *fsmpb.CallEvent {
	w.note()
	e := w.add(typ, subject)
	e.Cause, e.Local, e.HasLocal = cause, 0, false
	switch typ {
	case fsmpb.EventType_QUEUED, fsmpb.EventType_DELIVERED:
		e.Calling, e.Called = w.party(w.call.RemoteParty), named(w.device)
	case fsmpb.EventType_CALL_INFORMATION, fsmpb.EventType_STOP, fsmpb.EventType_PLAY:
	default:
		e.QueueExit = w.exit
		w.v.drop(w.h.id)
		delete(w.v.offers, w.h.id)
	}
	return e
}

// happens maps what happens to the call.
func (w *waiting) happens(c change) []*fsmpb.Fact {
	switch c.typ {
	case xsi.ACDCallAdded, xsi.RoutePointCallAdded:
		e := w.report(fsmpb.EventType_QUEUED, w.device, "newCall")
		w.moves.note(w.h.tracking, w.device)
		w.v.offer(w.h.id).state = NotOffered
		if c.position > 0 {
			e.NumberQueued, e.CallsInFront = new(int32(c.position)), new(int32(c.position-1))
		}
		w.caller(w.users.DeviceOf(w.call.RemoteParty))
	case xsi.ACDCallOfferedToAgent, xsi.RoutePointCallOfferedToAgent:
		w.offered()
	case xsi.ACDCallAnsweredByAgent, xsi.RoutePointCallAnsweredByAgent:
		w.report(fsmpb.EventType_DIVERTED, w.device, "distributed").NewDestination = named(w.agent)
	case xsi.ACDCallBounced, xsi.RoutePointCallBounced:
		w.withdrawn()
		if c.to != nil || w.removed { // else it is in the queue still
			w.leaves(c.to)
		}
	case xsi.ACDCallAbandoned, xsi.ACDCallReleased, xsi.ACDCallEscaped, xsi.RoutePointCallAbandoned, xsi.RoutePointCallReleased:
		w.leaves(nil)
	case xsi.ACDCallStranded, xsi.ACDCallStrandedUnavailable, xsi.ACDCallOverflowed, xsi.ACDCallTransferred,
		xsi.RoutePointCallTransferred, xsi.RoutePointCallFailed, xsi.RoutePointCallOverflowed:
		w.withdrawn()
		w.applyPolicy(c)
	case xsi.ACDCallOverflowedTreatmentCompleted, xsi.ACDCallStrandedTreatmentCompleted, xsi.ACDCallStrandedUnavailableTreatment,
		xsi.RoutePointCallOverflowedTreatmentCompleted:
		if w.wasQueued() {
			w.leaves(c.to)
		}
	case xsi.ACDCallUpdated, xsi.ACDCallReordered, xsi.ACDCallPromoted, xsi.RoutePointCallUpdated:
		w.report(fsmpb.EventType_CALL_INFORMATION, w.device, "") // it stays, at another place or under another tracking ID
	}
	return w.facts
}

// leaves reports that the call leaves the queue. to is nil if it ends.
func (w *waiting) leaves(to *xsi.Redirect) {
	if to == nil {
		w.report(fsmpb.EventType_CONNECTION_CLEARED, w.device, "normalClearing")
		return
	}
	w.report(fsmpb.EventType_DIVERTED, w.device, redirectCause(to)).NewDestination = named(xsiusers.Number(to.Address))
}

// wasQueued reports whether clients may have the call at the queue. A policy can also take a call
// that never entered it.
func (w *waiting) wasQueued() bool {
	v := w.of(w.device)
	inState := func(p driver.Call) bool { return slices.Contains(p.Tracking, w.call.ExtTrackingID) }
	return v.half(w.call.CallID) != nil || !v.whole && slices.ContainsFunc(w.o.State.Calls(w.device), inState)
}

// applyPolicy takes the call out of the queue, or keeps it there until its announcement has ended:
// only then does BroadWorks report where it goes.
func (w *waiting) applyPolicy(c change) {
	switch {
	case !c.treated:
		w.leaves(c.to)
	case w.wasQueued():
		w.note()
		w.h.treated = true
	}
}

// policyFacts maps the forced forwarding, night and holiday policies, and the ends of their announcements.
func (vs *Views) policyFacts(queue string, e *xsi.PolicyEvent) []*fsmpb.Fact {
	w := vs.waiting(queue, e.CallID, e.ExtTrackingID, e.RemoteParty, "")
	w.exit = fsmpb.QueueExit_EXIT_DIVERTED
	if e.Type != xsi.RoutePointNewCall && w.wasQueued() {
		w.applyPolicy(change{to: e.Redirect, treated: e.TreatmentStarted})
	}
	return w.facts
}

// entries maps all calls that wait in a queue or at a route point. A call that hears a policy's
// announcement is no longer listed, but stays unless events were lost.
func entries[T any](vs *Views, queue string, typ xsi.EventType, all []T, read func(string, *T) *waiting) []*fsmpb.Fact {
	s := &fsmpb.DeviceSnapshot{Device: queue}
	before, v := vs.of(queue), &view{whole: true, offers: make(map[string]*offer)}
	vs.byDevice[queue] = v
	list := func(tracking string, from *fsmpb.Party, withheld []string) {
		s.Calls = append(s.Calls, &fsmpb.SnapshotCall{
			Call: tracking, Linkage: tracking, State: fsmpb.ConnectionState_QUEUED_STATE, Far: from, Calling: from, Called: named(queue), Withheld: withheld,
		})
	}
	for i := range all {
		w := read(queue, &all[i])
		w.note()
		if o := before.offers[w.h.id]; o != nil {
			v.offers[w.h.id] = o
		}
		list(w.h.tracking, vs.party(w.call.RemoteParty), vs.withheld(w.call))
	}
	for _, h := range before.halves {
		if h.treated && v.half(h.id) == nil && !IsResync(typ) {
			v.halves = append(v.halves, h)
			list(h.tracking, nil, nil)
		}
	}
	return snapshotFacts(s)
}
