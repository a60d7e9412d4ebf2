package broadworks

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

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

// clears executes ClearConnection on a server that has the supervisor's conference, and returns the
// actions that it receives.
func (r *rig) clears(device string) string {
	r.Helper()
	actions := make(chan string, 8)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.Method == http.MethodGet {
			fmt.Fprint(w, `<Conference xmlns="http://schema.broadsoft.com/xsi">`+bargeInConference+`</Conference>`)
			return
		}
		_, action, _ := strings.Cut(q.URL.Path, "/calls/")
		actions <- q.Method + " " + action
	}))
	defer server.Close()
	var err error
	if r.c.link.conn.Client, err = xsi.NewClient(xsi.Options{URL: server.URL}); err != nil {
		r.Fatal(err)
	}
	defer r.c.link.conn.Client.Close()
	order := &driver.Request{
		Params: &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: 1, Device: device}},
		First:  &fsmpb.SwitchConn{Call: "t2", Device: device},
	}
	result, err := r.c.requests.carryOut(r.Context(), 1, 1, func() (*driver.Request, error) { return order, nil })
	if result.GetResult() != fsmpb.OutcomeResult_DONE || len(actions) != 1 {
		r.Fatalf("outcome %v, error %v, %d actions", result, err, len(actions))
	}
	return <-actions
}

// §3.5.4.32: releasing one of the conference's calls would release its party.
func TestSupervisorLeavesBeforeItsEventsArrive(t *testing.T) {
	r := newRig(t)
	r.bargeIn()
	r.want(r.clears("1009"), "PUT s1/ConsultTransfer/s2")
}

// §4.7.1.2.1: a supervisor's calls are halves of one session, so they can share a tracking ID.
func TestClearingTheSupervisedCustomerReleasesItsLeg(t *testing.T) {
	r := newRig(t)
	r.bargeIn()
	r.say("1009", told(xsi.CallAnswered, call("s2", "t2", xsi.Originator, xsi.CallActive, "+15550100")))
	r.receives("1009", "ConferenceStartedEvent", "<conference>"+bargeInConference+"</conference>")
	r.want(r.clears("+15550100"), "DELETE s2")
}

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
