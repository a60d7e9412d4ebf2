package xsiviews

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/transport/xsi"
)

// A routing dialogue is named by the callId of its queue entry.

// starts are the numbers of the treatments, by the events that start them.
var starts = map[xsi.EventType]string{
	"RoutePointBusyStartedEvent": "0", "RoutePointMOHStartedEvent": "1", "RoutePointRingbackStartedEvent": "2",
	"RoutePointSilenceStartedEvent": "3", xsi.RoutePointTreatmentStarted: "4",
}

// routePointFacts maps an event about one call at a route point.
func (vs *Views) routePointFacts(point string, e *xsi.RoutePointEvent) []*fsmpb.Fact {
	w := vs.point(point, &e.Entry)
	report := func(end *fsmpb.RouteEnded) {
		end.SwitchRoute = strings.Clone(e.Entry.CallID)
		w.facts = append(w.facts, &fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: end}})
	}
	switch {
	case treatments[e.Type] != "":
		return w.treated(e)
	case starts[e.Type] != "":
		w.report(fsmpb.EventType_PLAY, point, "normal").Message = starts[e.Type]
		return w.facts
	case e.Type == xsi.RoutePointCallAdded:
		return append(w.happens(change{typ: e.Type}), vs.routeRequests(point, e.Entry)...)
	case e.Type == xsi.RoutePointCallOfferedToAgent:
		report(&fsmpb.RouteEnded{Offered: true})
	case e.Type == xsi.RoutePointCallAnsweredByAgent:
		report(&fsmpb.RouteEnded{IsUsed: true, Used: named(w.agent)})
	case e.Type == xsi.RoutePointCallTransferred && e.Redirect != nil:
		report(&fsmpb.RouteEnded{IsUsed: true, Used: named(xsiusers.Number(e.Redirect.Address))})
	case e.Type == xsi.RoutePointCallBounced && e.Redirect == nil && !w.removed:
		report(&fsmpb.RouteEnded{Reroute: true})
	}
	return w.happens(change{typ: e.Type, to: e.Redirect, treated: e.TreatmentStarted})
}

// routeRequests asks for routes for the incoming calls. A call that already has a dialogue keeps it.
func (vs *Views) routeRequests(point string, entries ...xsi.RoutePointEntry) (facts []*fsmpb.Fact) {
	for _, x := range entries {
		if x.AnsweringUser == "" && !x.Outgoing {
			facts = append(facts, &fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
				SwitchRoute: strings.Clone(x.CallID), Device: point, Call: &fsmpb.SwitchConn{Call: strings.Clone(x.ExtTrackingID), Device: point},
				Calling: vs.party(x.RemoteParty), Current: named(point), Durable: true,
			}}})
		}
	}
	return facts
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

// connectorCompletions are the causes that differ with Options.GenesysConnector.
var connectorCompletions = map[string]string{
	"NoMatch": "invalidNumberFormat", "EOF": "terminationCharacterReceived", "Stopped-OutOfQueue": "switchingFunctionTerminated", "Error": "reserved",
}

// treated maps the end of a treatment. Collected digits may be a secret, and stay out of the Raft log.
func (w *waiting) treated(x *xsi.RoutePointEvent) []*fsmpb.Fact {
	e := w.report(fsmpb.EventType_STOP, w.device, "normal")
	e.Message = treatments[x.Type]
	if w.removed && w.was == nil { // the event follows the call's departure
		w.v.drop(w.h.id)
	}
	if x.Result != nil && completions[x.Result.Completion] != "" {
		e.Cause = completions[x.Result.Completion]
	}
	if x.Result != nil && w.o.GenesysConnector {
		e.Cause = cmp.Or(connectorCompletions[x.Result.Completion], e.Cause)
	}
	if x.Result != nil && x.Result.Digits != "" && w.o.Keep != nil {
		e.Collected = w.o.Keep([]byte(x.Result.Digits))
	}
	return w.facts
}
