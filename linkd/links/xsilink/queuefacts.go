package xsilink

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// How events of call centers and route points map: each call that waits there has a
// connection of the queue, which is in it until an agent has answered.

// waiting is the mapping of an event about a call at a queue or route point.
type waiting struct {
	mapping
	agent string // who gets it; empty: nobody is known to
}

func (vs *views) waiting(queue, id, tracking string, from xsi.Party, agent string) *waiting {
	call := &xsi.Call{CallID: id, ExtTrackingID: tracking, RemoteParty: from}
	return &waiting{mapping{views: vs, device: queue, call: call}, vs.device(agent)}
}

func (vs *views) entry(queue string, x *xsi.QueueEntry) *waiting {
	return vs.waiting(queue, x.CallID, x.ExtTrackingID, x.RemoteParty, x.AnsweringUser)
}

func (vs *views) point(point string, x *xsi.RoutePointEntry) *waiting {
	return vs.waiting(point, x.CallID, x.ExtTrackingID, x.RemoteParty, x.AnsweringUser)
}

// note notes the call in the view of the queue.
func (w *waiting) note() {
	w.v = w.of(w.device)
	w.was, w.h = w.v.note(w.link, w.call)
}

// tell makes one fact about the queue's connection, or another device's.
func (w *waiting) tell(typ fsmpb.EventType, subject, cause string) *fsmpb.CallEvent {
	w.note()
	e := w.add(typ, subject)
	e.Cause, e.Local, e.HasLocal = cause, 0, false
	switch typ {
	case fsmpb.EventType_QUEUED, fsmpb.EventType_DELIVERED:
		e.Calling, e.Called = w.party(w.call.RemoteParty), named(w.device)
	case fsmpb.EventType_CALL_INFORMATION, fsmpb.EventType_STOP, fsmpb.EventType_PLAY:
	default:
		w.v.drop(w.h.id)
	}
	return e
}

// happens maps what happens to the call. position is its place in the queue, 0 if that isn't
// told; to says where it goes on, unless a treatment comes before.
func (w *waiting) happens(typ xsi.EventType, position int, to *xsi.Redirect, treated bool) []*fsmpb.Fact {
	switch typ {
	case xsi.ACDCallAdded, xsi.RoutePointCallAdded:
		e := w.tell(fsmpb.EventType_QUEUED, w.device, "newCall")
		w.moves.note(w.h.tracking, w.device)
		if position > 0 {
			e.NumberQueued, e.CallsInFront = new(int32(position)), new(int32(position-1))
		}
		w.caller(w.deviceOf(w.call.RemoteParty))
	case xsi.ACDCallOfferedToAgent, xsi.RoutePointCallOfferedToAgent:
		if w.agent != "" && !w.subs.tells(w.agent) { // else it is a copy of what the agent is told
			w.tell(fsmpb.EventType_DELIVERED, w.agent, "distributed").LastRedirection = named(w.device)
		}
	case xsi.ACDCallAnsweredByAgent, xsi.RoutePointCallAnsweredByAgent:
		w.tell(fsmpb.EventType_DIVERTED, w.device, "distributed").NewDestination = named(w.agent)
	case xsi.ACDCallBounced, xsi.RoutePointCallBounced:
		if to != nil { // else it is in the queue still; that the agent lost it, the agent's own event tells
			w.leaves(to)
		}
	case xsi.ACDCallAbandoned, xsi.ACDCallReleased, xsi.ACDCallEscaped, xsi.RoutePointCallAbandoned, xsi.RoutePointCallReleased:
		w.leaves(nil)
	case xsi.ACDCallStranded, xsi.ACDCallStrandedUnavailable, xsi.ACDCallOverflowed, xsi.ACDCallTransferred,
		xsi.RoutePointCallTransferred, xsi.RoutePointCallFailed, xsi.RoutePointCallOverflowed:
		if !treated {
			w.leaves(to)
		}
	case xsi.ACDCallUpdated, xsi.ACDCallReordered, xsi.ACDCallPromoted, xsi.RoutePointCallUpdated:
		w.tell(fsmpb.EventType_CALL_INFORMATION, w.device, "") // it stays, at another place or under another tracking ID
	}
	return w.facts
}

// leaves: the call goes on elsewhere, or nowhere.
func (w *waiting) leaves(to *xsi.Redirect) {
	if to == nil {
		w.tell(fsmpb.EventType_CONNECTION_CLEARED, w.device, "normalClearing")
		return
	}
	w.tell(fsmpb.EventType_DIVERTED, w.device, redirectCause(to)).NewDestination = named(number(to.Address))
}

// policyFacts maps what happens to a call that a policy kept from entering: as far as
// it was ever told of, it goes on elsewhere.
func (vs *views) policyFacts(queue string, e *xsi.PolicyEvent) []*fsmpb.Fact {
	w := vs.waiting(queue, e.CallID, e.ExtTrackingID, e.RemoteParty, "")
	switch e.Type {
	case xsi.ACDCallForwarded, xsi.ACDHolidayPolicyApplied, xsi.ACDNightPolicyApplied,
		xsi.RoutePointCallForwarded, xsi.RoutePointHolidayPolicyApplied, xsi.RoutePointNightPolicyApplied:
		if e.Redirect != nil && !e.TreatmentStarted && vs.of(queue).half(e.CallID) != nil {
			w.leaves(e.Redirect)
		}
	}
	return w.facts
}

// treatments are the messages of a route point, numbered as CSTA clients of a
// BroadWorks know them.
var treatments = map[xsi.EventType]string{
	xsi.RoutePointBusyCompleted: "0", xsi.RoutePointMOHCompleted: "1", xsi.RoutePointRingbackCompleted: "2",
	xsi.RoutePointSilenceCompleted: "3", xsi.RoutePointTreatmentCompleted: "4",
}

// completions are the causes of a treatment's end, by its completionReason.
var completions = map[string]string{
	"Match": "terminationCharacterReceived", "NoMatch": "dTMFDigitDetected", "Timeout": "timeout", "EOF": "endOfMessageDetected",
	"Stopped-OutOfQueue": "earlyStop", "Stopped-NewPlayCollect": "nextMessage", "Stopped-OfferedWithRingback": "distributed",
	"Error": "resourcesNotAvailable",
}

// treated tells that a treatment has ended. Digits that the caller dialled meanwhile
// may be a secret, and stay out of the Raft log.
func (w *waiting) treated(x *xsi.RoutePointEvent) []*fsmpb.Fact {
	e := w.tell(fsmpb.EventType_STOP, w.device, "normal")
	e.Message = treatments[x.Type]
	if x.Result != nil && completions[x.Result.Completion] != "" {
		e.Cause = completions[x.Result.Completion]
	}
	if x.Result != nil && x.Result.Digits != "" && w.o.Keep != nil {
		e.Collected = w.o.Keep([]byte(x.Result.Digits))
	}
	return w.facts
}

// entries maps all calls that wait in a queue or at a route point.
func entries[T any](vs *views, queue string, all []T, read func(string, *T) *waiting) []*fsmpb.Fact {
	s := &fsmpb.DeviceSnapshot{Device: queue}
	delete(vs.byDevice, queue)
	for i := range all {
		w := read(queue, &all[i])
		w.note()
		tracking, from := strings.Clone(w.call.ExtTrackingID), vs.party(w.call.RemoteParty)
		s.Calls = append(s.Calls, &fsmpb.SnapshotCall{
			Call: tracking, Linkage: tracking, State: fsmpb.ConnectionState_QUEUED_STATE, Far: from, Calling: from, Called: named(queue),
			Withheld: vs.withheld(w.call),
		})
	}
	return vs.subs.complete(s)
}
