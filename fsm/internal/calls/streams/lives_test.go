package streams_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestRouteRequestUnderAReusedCallID(t *testing.T) {
	for name, c := range map[string]struct {
		exit, caller string
		same         bool
	}{
		"another caller":       {"Diverted x/100 to=900", "+2", false},
		"a redial":             {"ConnectionCleared x/100", "+1", false},
		"a call that was sent": {"Diverted x/100 to=900", "+1", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(state.MaxLevel)
			r.Copies("100: Delivered x/100 calling=+1 called=100 local=alerting\n100: " + c.exit + " local=null")
			r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
				SwitchRoute: "r", Device: "9000", Call: fsmtest.Conn("x/" + c.caller), Calling: fsmtest.Party(c.caller),
			}}})
			routed := fsmtest.LayersOf(r.M).Txn.BindingFor(r.Link, "x").GetId()
			if (routed == 1) != c.same {
				t.Errorf("the router receives call %d", routed)
			}
			r.Seen()
			r.Copies("200: Delivered x/200 called=100 last=9000 local=alerting calling=" + c.caller)
			r.want(fmt.Sprintf("200: delivered %d/200", routed))
		})
	}
}

// The request waits, for example for a failover, while another call has the ID that it then gets.
func TestResponseDoesNotNameACallThatBeganAfterTheRequest(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	intent := r.Client()(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "100", Destination: "200", Relay: &fsmpb.Relay{Name: "MakeCall"}})
	r.Copies("300: Queued x/300 calling=+1 called=300 local=queued\n300: ConnectionCleared x/300 local=null").Seen()
	r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE, Connection: fsmtest.Conn("x/100"),
	}}})
	if ids := r.Seen()[0].GetReply().GetDone().GetVerbatim().GetIds(); !slices.Equal(ids, []uint64{2}) {
		t.Errorf("the response names the calls %v", ids)
	}
	r.Copies("100: ServiceInitiated x/100 local=initiated")
	r.want("100: serviceinitiated 2/100")
}

func TestMonitorFollowsATransferredCall(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`100: Originated x/100 calling=100 called=+1 local=connected
		100: Established x/+1 calling=100 called=+1 local=connected
		100: Transferred x/100 other=+2 list=x/+1<x/+1 local=null`).Seen()
	r.Copies("100: Delivered x/+2 calling=100 called=+2 local=null")
	r.want("100: delivered 1/+2")
}

// No other event names the agent who did not answer.
func TestLaggingFirstAgentOfAnAbandonedCall(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`200: Delivered x/200 calling=+1 called=700 last=700 local=alerting
		200: ConnectionCleared x/+1 local=alerting
		200: ConnectionCleared x/200 local=null`).Pass(200).Seen()
	r.Copies("100: Delivered x/100 calling=+1 called=700 last=700 local=alerting")
	r.want("100: delivered 1/100")
}

// The transferrer is no party of the call that it is named in.
func TestCallReturnsWithItsTransferrerAsTheCaller(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`100: Delivered x/100 calling=+1 called=100 local=alerting
		100: Established x/100 calling=+1 called=100 local=connected
		100: Transferred x/100 other=+2 list=x/+1<x/+1,x/+2 local=null`).Pass(20 * state.Second).Seen()
	r.Copies("200: Delivered x/200 calling=100 called=200 last=900 local=alerting")
	r.want("200: delivered 1/200")
	r.WantCalls("2 200=alerting")
}

// A party's hang-up ends no conference, so the call can still be transferred.
func TestTransferAfterAPartyHasLeftTheConferenceKeepsTheCall(t *testing.T) {
	for name, c := range map[string]struct {
		caller, called, next, want string
	}{
		"the transferrer is the caller": {"100", "200", "300: Delivered x/300 calling=100 called=900 last=900 local=alerting", "300: delivered 1/300"},
		"the caller has left":           {"200", "100", "300: Delivered x/300 calling=200 called=900 last=900 local=alerting", "300: delivered 1/300"},
		"the party returns":             {"200", "100", "200: Delivered x/200 calling=200 called=900 last=900 local=alerting", "200: delivered 1/200"},
		"the party dials again":         {"100", "200", "200: ServiceInitiated x/200 local=initiated", "200: serviceinitiated 2/200"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(state.MaxLevel)
			r.Copies(fmt.Sprintf(`%[1]s: Originated x/%[1]s calling=%[1]s called=%[2]s local=connected
				%[1]s: Established x/%[2]s calling=%[1]s called=%[2]s local=connected
				%[2]s: Delivered x/%[2]s calling=%[1]s called=%[2]s local=alerting
				%[2]s: Established x/%[2]s calling=%[1]s called=%[2]s local=connected
				100: Conferenced x/100 other=+1 list=x/100<x/100,x/200<x/200,x/+1 local=connected
				200: Conferenced x/100 other=+1 list=x/100<x/100,x/200<x/200,x/+1 local=connected`, c.caller, c.called)).Pass(5 * state.Second)
			r.Copies("100: ConnectionCleared x/200 local=connected\n200: ConnectionCleared x/200 local=null").Pass(2 * state.Second)
			r.Copies("100: Transferred x/100 other=900 list=x/+1<x/+1 local=null").Seen()
			r.Copies(c.next)
			r.want(c.want)
		})
	}
}
