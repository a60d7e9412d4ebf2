package xsiviews

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

// These events have the elements that the Xsi interface specification gives them, in the sections named.

// receives passes an event in XML to the link, and returns its facts.
func (r *rig) receives(device, typ, children string) string {
	r.Helper()
	d, _, err := xsi.Decode(fmt.Appendf(nil, `<Event xmlns="http://schema.broadsoft.com/xsi" xmlns:i="http://www.w3.org/2001/XMLSchema-instance" `+
		`i:type="SubscriptionEvent"><eventID>e</eventID><eventData i:type="%s">%s</eventData></Event>`, typ, children))
	if err != nil {
		r.Fatal(err)
	}
	return r.say(device, d.(*xsi.SubscriptionEvent).Data)
}

const (
	queuedCall = `<callId>q1</callId><extTrackingId>t1</extTrackingId><remoteParty><address>tel:+15550100</address></remoteParty>`
	queueEntry = `<queueEntry>` + queuedCall + `<addTime>1</addTime></queueEntry>`
	redirected = `<redirect><address>tel:7001</address><reason>call-center</reason><redirectTime>2</redirectTime></redirect>`
)

// §4.7.2.5, §4.7.3.5 and §4.7.3.14 to §4.7.3.16: only the end of the announcement has the redirect.
func TestPolicyWithAnnouncement(t *testing.T) {
	for _, c := range []struct{ queue, applied, completed, call string }{
		{"7000", "ACDCallOverflowedEvent", "ACDCallOverflowedTreatmentCompletedEvent", queueEntry},
		{"7000", "ACDCallStrandedEvent", "ACDCallStrandedTreatementCompletedEvent", queueEntry},
		{"7000", "ACDCallStrandedUnavailableEvent", "ACDCallStrandedUnavailableTreatmentCompletedEvent", queueEntry},
		{"7000", "ACDNightPolicyAppliedEvent", "ACDNightPolicyTreatmentCompletedEvent", queuedCall},
		{"7000", "ACDCallForwardedEvent", "ACDCallForwardedTreatmentCompletedEvent", queuedCall},
		{"6000", "RoutePointCallOverflowedEvent", "RoutePointCallOverflowedTreatmentCompletedEvent", queueEntry},
		{"6000", "RoutePointHolidayPolicyAppliedEvent", "RoutePointHolidayPolicyTreatmentCompletedEvent", queuedCall},
	} {
		t.Run(c.applied, func(t *testing.T) {
			r := newRig(t)
			family := map[string]string{"7000": "ACD", "6000": "RoutePoint"}[c.queue]
			for end, want := range map[string]string{
				redirected + "<reason>EOF</reason>": "diverted t1/" + c.queue + " to=7001",
				"<reason>remoteRelease</reason>":    "connectioncleared t1/" + c.queue,
			} {
				r.receives(c.queue, family+"CallAddedEvent", queueEntry)
				r.want(r.receives(c.queue, c.applied, c.call+"<treatmentStarted/>"), "")
				r.want(r.receives(c.queue, family+"SubscriptionEvent", ""), "snapshot "+c.queue+" t1:queued:")
				r.want(r.receives(c.queue, c.completed, c.call+end), want)
			}
			r.want(r.receives(c.queue, c.applied, c.call+"<treatmentStarted/>"), "") // it never entered the queue
			r.want(r.receives(c.queue, c.completed, c.call+redirected), "")

			r.receives(c.queue, family+"CallAddedEvent", queueEntry)
			r.receives(c.queue, c.applied, c.call+"<treatmentStarted/>")
			r.want(r.receives(c.queue, family+"SubscriptionResyncEvent", ""), "snapshot "+c.queue)
		})
	}
}

// §4.7.3.9: a bounced call leaves the queue only by its policy.
func TestBouncedPolicy(t *testing.T) {
	r := newRig(t)
	r.receives("7000", "ACDCallAddedEvent", queueEntry)
	r.want(r.receives("7000", "ACDCallOfferedToAgentEvent", queueEntry), "")
	r.want(r.receives("7000", "ACDCallBouncedEvent", queueEntry+"<position>1</position>"), "")
	r.want(r.receives("7000", "ACDCallBouncedEvent", queueEntry+redirected), "diverted t1/7000 to=7001")
}

// §4.7.1.1.14, for a supervisor that is not monitored.
func TestBargeInOfUnmonitoredSupervisor(t *testing.T) {
	r := newRig(t)
	r.watch("1000")
	r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Terminator, xsi.CallActive, "+15550100")))
	r.want(r.say("1000", told(xsi.CallBargedIn, call("a1", "t2", xsi.Terminator, xsi.CallActive, "1009"))),
		"callinformation t2/1000 was=t1; conferenced t2/1000 other=1009 t2/+15550100<t2 t2/1000<t2 t2/1009<")
	r.want(r.say("1000", told(xsi.CallTransferred, call("a1", "t2", xsi.Terminator, xsi.CallActive, "+15550100"))), "connectioncleared t2/1009")
}

// §3.5.4.43: the supervisor's call is made like one to a feature access code.
func TestSilentMonitorByFeatureCode(t *testing.T) {
	r := newRig(t)
	r.watch("1000")
	r.watch("1009")
	r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Terminator, xsi.CallActive, "+15550100")))
	code := call("s1", "t2", xsi.Originator, xsi.CallAlerting, "")
	code.RemoteParty.Address.URI = "tel:#82"
	r.say("1009", told(xsi.CallOriginated, code))
	r.want(r.say("1000", told(xsi.CallMonitored, call("a1", "t2", xsi.Terminator, xsi.CallActive, "+15550100"))),
		"conferenced t1/1000 other=1009 second=t2 t1/+15550100<t1 t1/1000<t1 t1/1009<t2")
	r.want(r.say("1009", told(xsi.CallAnswered, call("s1", "t2", xsi.Originator, xsi.CallActive, "1000"))), "")
	r.want(r.say("1009", told(xsi.CallAnswered, call("s2", "t1", xsi.Originator, xsi.CallActive, "+15550100"))), "")
	r.want(r.receives("1009", "ConferenceStartedEvent", `<conference><state>Active</state><conferenceType>Silently Monitored</conferenceType><conferenceParticipantList>`+
		`<conferenceParticipant><callId>s1</callId></conferenceParticipant><conferenceParticipant><callId>s2</callId></conferenceParticipant>`+
		`</conferenceParticipantList></conference>`), "")
	r.want(r.receives("1009", "ConferenceReleasedEvent", `<conference><state>Released</state></conference>`), "")
	r.want(r.say("1009", told(xsi.CallWasReleased, call("s1", "t2", xsi.Originator, xsi.CallReleased, "1000"))), "")
	r.want(r.say("1009", told(xsi.CallWasReleased, call("s2", "t1", xsi.Originator, xsi.CallReleased, "+15550100"))), "connectioncleared t1/1009")
}

// §4.7.1.1.7: a barge-in changes a call's personality.
func TestBargeInThatChangesThePersonality(t *testing.T) {
	r := newRig(t)
	r.bargeIn()
	r.want(r.say("1009", told(xsi.CallUpdated, call("s1", "t2", xsi.Terminator, xsi.CallActive, "1000"))), "")
	r.want(r.say("1009", told(xsi.CallAnswered, call("s2", "t2", xsi.Originator, xsi.CallActive, "+15550100"))), "")
	r.want(r.receives("1009", "ConferenceStartedEvent", "<conference>"+bargeInConference+"</conference>"), "")
}

// §4.7.1.1.24: a stopped recording leaves the element recorded, without a recordingState.
func TestRecordingStatesOfASnapshot(t *testing.T) {
	for _, c := range []struct {
		call   xsi.Call
		listed int
		known  bool
	}{
		{xsi.Call{}, 0, true},
		{xsi.Call{RecordingState: "Pending", RecordingControls: "stop"}, 0, true},
		{xsi.Call{Recorded: true, RecordingState: "Started", RecordingControls: "pause"}, 1, true},
		{xsi.Call{Recorded: true, RecordingState: "Failed", RecordingControls: "none"}, 0, true},
		{xsi.Call{Recorded: true, RecordingControls: "record"}, 0, true},
		{xsi.Call{Recorded: true}, 0, false}, // before release 20
	} {
		if listed, known := recordingsOf("1000", &c.call); len(listed) != c.listed || known != c.known {
			t.Errorf("%+v: recordings %v, known %v", c, listed, known)
		}
	}
}

// §4.7.2.18, with the reason Stopped-OutOfQueue.
func TestTreatmentThatEndsAfterItsCallLeft(t *testing.T) {
	r := newRig(t)
	removed := `<queueEntry>` + queuedCall + `<addTime>1</addTime><removeTime>2</removeTime></queueEntry>`
	r.receives("6000", "RoutePointCallAddedEvent", queueEntry)
	r.receives("6000", "RoutePointCallAbandonedEvent", removed)
	r.receives("6000", "RoutePointTreatmentCompletedEvent", removed+
		"<playCollectResult><playCollectId>1</playCollectId><completionReason>Stopped-OutOfQueue</completionReason></playCollectResult>")
	if n := len(r.views.of("6000").live()); n != 0 {
		t.Errorf("%d calls are queued, want none", n)
	}
}

func TestConnectorCausesOfStop(t *testing.T) {
	r := newRig(t)
	r.views.o.GenesysConnector = true
	for reason, cause := range map[string]string{
		"NoMatch": "invalidNumberFormat", "Timeout": "timeout", "EOF": "terminationCharacterReceived", "Error": "reserved",
		"Stopped-OutOfQueue": "switchingFunctionTerminated", "Stopped-NewPlayCollect": "nextMessage", "Stopped-OfferedWithRingback": "distributed",
	} {
		result := "<playCollectResult><playCollectId>1</playCollectId><completionReason>" + reason + "</completionReason></playCollectResult>"
		r.want(r.receives("6000", "RoutePointTreatmentCompletedEvent", queueEntry+result), "stop t1/6000 message=4 "+cause)
	}
}

const bargeInConference = `<state>Active</state><conferenceType>Barge-In</conferenceType><conferenceParticipantList>` +
	`<conferenceParticipant><callId>s1</callId></conferenceParticipant><conferenceParticipant><callId>s2</callId></conferenceParticipant>` +
	`</conferenceParticipantList>`

// bargeIn has 1009 join the call of 1000, up to the agent's event. The supervisor's first leg is s1.
func (r *rig) bargeIn() {
	r.watch("1000", "1009")
	r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Terminator, xsi.CallActive, "+15550100")))
	r.receives("1009", "CallSubscriptionEvent", "")
	r.say("1009", told(xsi.CallOriginated, call("s1", "t2", xsi.Originator, xsi.CallAlerting, "1000")))
	r.say("1000", told(xsi.CallBargedIn, call("a1", "t2", xsi.Terminator, xsi.CallActive, "+15550100")))
}
