package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

func TestQueue(t *testing.T) {
	r := newRig(t)
	entry := xsi.QueueEntry{CallID: "q1", ExtTrackingID: "t1", RemoteParty: xsi.Party{Address: xsi.Address{URI: "tel:+15550100"}}}
	tell := func(t xsi.EventType, change func(*xsi.QueueEvent)) string {
		e := &xsi.QueueEvent{Type: t, Entry: entry}
		if change != nil {
			change(e)
		}
		return r.say("7000", e)
	}
	to := func(e *xsi.QueueEvent) {
		e.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:7001"}, Reason: xsi.RedirectCallCenter}
	}
	agent := func(e *xsi.QueueEvent) { e.Entry.AnsweringUser = "1000@pbx.example" }
	r.want(tell(xsi.ACDCallAdded, func(e *xsi.QueueEvent) { e.Position = 2 }), "queued t1/7000 calling=+15550100 called=7000")
	r.want(tell(xsi.ACDCallOfferedToAgent, agent), "delivered t1/1000 calling=+15550100 called=7000 last=7000")
	r.want(tell(xsi.ACDCallBounced, nil), "connectioncleared t1/1000") // the agent is not monitored
	r.want(tell(xsi.ACDCallUpdated, func(e *xsi.QueueEvent) { e.Entry.ExtTrackingID = "t2" }), "callinformation t2/7000 was=t1")
	r.want(tell(xsi.ACDCallAnsweredByAgent, func(e *xsi.QueueEvent) { agent(e); e.Entry.ExtTrackingID = "t2" }), "diverted t2/7000 to=1000")
	for _, kind := range []xsi.EventType{xsi.ACDCallAbandoned, xsi.ACDCallReleased, xsi.ACDCallEscaped, xsi.ACDCallStranded} {
		r.want(tell(kind, nil), "connectioncleared t1/7000")
	}
	for _, kind := range []xsi.EventType{xsi.ACDCallOverflowed, xsi.ACDCallTransferred, xsi.ACDCallBounced, xsi.ACDCallStranded} {
		r.want(tell(kind, to), "diverted t1/7000 to=7001")
	}
	r.want(tell(xsi.ACDCallOverflowed, func(e *xsi.QueueEvent) { e.TreatmentStarted = true }), "")
	r.want(r.say("7000", &xsi.QueueSnapshot{Type: xsi.ACDSubscription, Entries: []xsi.QueueEntry{entry}}), "snapshot 7000 t1:queued:+15550100")
	night := &xsi.PolicyEvent{Type: xsi.ACDNightPolicyApplied, CallID: "q1", ExtTrackingID: "t1", Redirect: &xsi.Redirect{Address: xsi.Address{URI: "tel:1009"}}}
	r.want(r.say("7000", night), "diverted t1/7000 to=1009")
	r.want(r.say("7000", night), "") // nobody was told of it
}

func TestRoutePoint(t *testing.T) {
	r := newRig(t)
	entry := xsi.RoutePointEntry{CallID: "q1", ExtTrackingID: "t1", RemoteParty: xsi.Party{Address: xsi.Address{URI: "tel:+15550100"}}}
	r.want(r.say("6000", &xsi.RoutePointEvent{Type: xsi.RoutePointCallAdded, Entry: entry}), "queued t1/6000 calling=+15550100 called=6000")
	r.want(r.say("6000", &xsi.RoutePointEvent{Type: xsi.RoutePointTreatmentStarted, Entry: entry}), "play t1/6000 message=4 normal")
	for kind, number := range map[xsi.EventType]string{
		xsi.RoutePointBusyCompleted: "0", xsi.RoutePointMOHCompleted: "1", xsi.RoutePointRingbackCompleted: "2",
		xsi.RoutePointSilenceCompleted: "3", xsi.RoutePointTreatmentCompleted: "4",
	} {
		r.want(r.say("6000", &xsi.RoutePointEvent{Type: kind, Entry: entry, Result: &xsi.PlayResult{ID: "p1", Completion: "EOF"}}),
			"stop t1/6000 message="+number+" endOfMessageDetected")
	}
	r.want(r.say("6000", &xsi.RoutePointEvent{Type: xsi.RoutePointTreatmentCompleted, Entry: entry, Result: &xsi.PlayResult{Completion: "another"}}),
		"stop t1/6000 message=4 normal")
	r.want(r.say("6000", &xsi.RoutePointEvent{
		Type: xsi.RoutePointCallTransferred, Entry: entry, Redirect: &xsi.Redirect{Address: xsi.Address{URI: "tel:7000"}},
	}), "diverted t1/6000 to=7000")
	r.want(r.say("6000", &xsi.RoutePointEvent{Type: xsi.RoutePointCallAbandoned, Entry: entry}), "connectioncleared t1/6000")
	r.want(r.say("6000", &xsi.RoutePointFailedEvent{}), "outofservice 6000 false")
	r.want(r.say("6000", &xsi.RoutePointRecoveredEvent{}), "backinservice 6000 false")
	r.want(r.say("6000", &xsi.RoutePointSnapshot{Type: xsi.RoutePointSubscriptionResync}), "snapshot 6000")
}

func TestAgentsAndServices(t *testing.T) {
	r := newRig(t)
	state := func(s xsi.AgentState) *xsi.AgentStateEvent {
		return &xsi.AgentStateEvent{Info: xsi.AgentStateInfo{State: s}}
	}
	r.want(r.say("1000", &xsi.AgentSubscriptionEvent{}), "agentloggedoff 1000")
	r.want(r.say("1000", state(xsi.AgentSignIn)), "agentloggedon 1000")
	r.want(r.say("1000", state(xsi.AgentAvailable)), "agentready 1000")
	r.want(r.say("1000", state(xsi.AgentUnavailable)), "agentnotready 1000")
	r.want(r.say("1000", state(xsi.AgentWrapUp)), "agentworkingaftercall 1000")
	r.want(r.say("1000", state(xsi.AgentSignOut)), "agentloggedoff 1000")
	r.want(r.say("1001", &xsi.AgentSubscriptionEvent{State: &xsi.AgentStateInfo{State: xsi.AgentAvailable}}), "agentloggedon 1001; agentready 1001")
	on := true
	r.want(r.say("1000", &xsi.ServiceEvent{Type: xsi.DoNotDisturb, Active: &on}), "donotdisturb 1000 true")
	r.want(r.say("1000", &xsi.ServiceEvent{Type: xsi.CallForwardingBusy, Active: &on, ForwardTo: xsi.Address{URI: "tel:1009"}}),
		"forwarding 1000 true forwardBusy 1009")
	r.want(r.say("1000", &xsi.HookStatusEvent{Status: xsi.OffHook}), "")
	r.want(r.say("1000", &xsi.UnknownEvent{}), "")
	if r.anomalies != 1 {
		t.Errorf("%d odd things were counted, want the unknown event", r.anomalies)
	}
}

// A snapshot is all that a user has; a conference is one call in it.
func TestSnapshot(t *testing.T) {
	r := newRig(t)
	answered := call("f", "tf", xsi.Terminator, xsi.CallAlerting, "1006")
	answered.AnswerTime = 5
	s := &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{
		call("a", "ta", xsi.Originator, xsi.CallActive, "1001"),
		call("b", "tb", xsi.Originator, xsi.CallActive, "1002"),
		call("c", "tc", xsi.Terminator, xsi.CallAlerting, "1003"),
		call("d", "td", xsi.Originator, xsi.CallAlerting, "1004"),
		call("e", "te", xsi.Terminator, xsi.CallHeld, "1005"),
		answered,
		call("g", "tg", xsi.Terminator, xsi.CallReleased, "1007"),
	}, Conference: &xsi.Conference{State: xsi.ConferenceActive, Participants: []xsi.Participant{{CallID: "a"}, {CallID: "b"}}}}
	r.want(r.say("1000", s),
		"snapshot 1000 tc:alerting:1003 td:connected:1004 te:hold:1005 tf:connected:1006 ta:connected:+1000+1001+1002=tb")
}

// What could be done with a call and can't be any more, after a failover, is a call
// without control.
func TestLostControl(t *testing.T) {
	r := newRig(t)
	c := call("a", "ta", xsi.Terminator, xsi.CallAlerting, "1001")
	c.AllowAnswer = true
	r.say("1000", told(xsi.CallReceived, c))
	c.AllowAnswer = false
	s := &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}
	r.want(r.say("1000", s), "snapshot 1000 ta:alerting:1001") // it may be the phone that can't
	c.AllowAnswer = true
	r.say("1000", told(xsi.CallUpdated, c))
	r.views.MarkOld()
	r.want(r.say("1000", s), "snapshot 1000 ta:alerting:1001!")
	r.want(r.say("1000", s), "snapshot 1000 ta:alerting:1001!") // and stays so
}

// A hold was refused because the call was already held, which its events had yet to show.
func TestRefusalOnAnOutdatedViewLosesNoControl(t *testing.T) {
	active, held := call("a", "ta", xsi.Terminator, xsi.CallActive, "1001"), call("a", "ta", xsi.Terminator, xsi.CallHeld, "1001")
	for _, withEvent := range []bool{false, true} {
		r := newRig(t)
		r.say("1000", told(xsi.CallAnswered, active))
		r.views.MarkOld()
		r.views.of("1000").half("a").noControl = true
		if withEvent {
			r.say("1000", told(xsi.CallWasHeld, held))
		}
		r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{held}}), "snapshot 1000 ta:hold:1001")
	}
}
