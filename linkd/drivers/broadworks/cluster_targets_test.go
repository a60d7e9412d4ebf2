package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

const firstCaller, nextCaller = "+19005550100", "+19005550101"

// desk is a cluster of one node, whose phones are operated by hand.
type desk struct{ linktest.Phones }

func withDesk(t *testing.T, test func(desk)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		test(desk{linktest.Phones{Rig: r}})
	})
}

func (d desk) press(action, device, to string) {
	d.Do(switchsim.Move{Action: action, Device: device, To: to})
	time.Sleep(100 * time.Millisecond)
}

// conn returns the connection of 1900 that is in a state.
func (d desk) conn(state string) *fsmpb.Conn {
	return &fsmpb.Conn{Call: d.CallAt("1900", state), Device: "1900"}
}

// take has 1900 answer a caller.
func (d desk) take(caller string) *fsmpb.Conn {
	d.press("inbound", caller, "1900")
	d.press("answer", "1900", "")
	return d.conn("connected")
}

// consult has a phone consult another, which answers.
func (d desk) consult(from, to string) {
	d.press("consult", from, to)
	d.press("answer", to, "")
}

// overload has the server refuse the next request of a service, and ask for a pause of 3 s.
func (d desk) overload(service string) {
	d.Fault(switchsim.Fault{Kind: "answer", Services: []string{service}, HTTPStatus: 429, RetryAfter: 3, Count: 1})
}

// result returns the error value of a request, or "" if it has succeeded.
func (d desk) result(q *fsmpb.Request) string { return d.Reply(d.Request(q), time.Minute).Value }

func (d desk) wantResult(q *fsmpb.Request, want string) {
	d.T.Helper()
	if got := d.result(q); got != want {
		d.T.Errorf("%v has the result %q, want %q", q.Service, got, want)
	}
	time.Sleep(time.Second)
}

func TestDelayedRequestLeavesTheNextCallerAlone(t *testing.T) {
	dnd := &fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900"}
	for _, service := range []fsmpb.Service{
		fsmpb.Service_HOLD_CALL, fsmpb.Service_CLEAR_CONNECTION, fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_CONSULTATION_CALL,
		fsmpb.Service_SINGLE_STEP_CONFERENCE,
	} {
		for _, isConference := range []bool{false, true} {
			withDesk(t, func(d desk) {
				q := &fsmpb.Request{Service: service, First: d.take(firstCaller), Destination: "1903"}
				d.overload("DoNotDisturb")
				d.Request(dnd)
				time.Sleep(100 * time.Millisecond)
				pending := d.Request(q)
				d.press("transferto", "1900", "1901")
				d.press("answer", "1901", "")
				d.take(nextCaller)
				if isConference {
					d.consult("1900", "1902")
					d.press("conference", "1900", "")
				}
				next := d.conn("connected").Call
				before := d.Parties(next)
				isMet := service == fsmpb.Service_CLEAR_CONNECTION // the transfer has cleared the connection
				if got := d.Reply(pending, time.Minute).Value; got != "invalidConnectionID" && !isMet {
					t.Errorf("%v has the result %q, want invalidConnectionID", service, got)
				}
				time.Sleep(5 * time.Second)
				d.Want(next, before)
			})
		}
	}
}

// These actions of Xsi name the user, and not its call.
func TestRepeatedActionWithoutACallIDLeavesTheNextCallAlone(t *testing.T) {
	t.Run("barge-in", func(t *testing.T) {
		withDesk(t, func(d desk) {
			q := &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: d.take(firstCaller), Destination: "1903"}
			d.overload("DirectedCallPickupBargeIn")
			pending := d.Request(q)
			time.Sleep(100 * time.Millisecond)
			d.press("transferto", "1900", "1901")
			next := d.take(nextCaller)
			if d.Reply(pending, time.Minute).Value == "" {
				t.Error("the request has succeeded")
			}
			time.Sleep(5 * time.Second)
			d.Want(next.Call, nextCaller+" connected, 1900 connected")
		})
	})
	t.Run("answer", func(t *testing.T) {
		withDesk(t, func(d desk) {
			d.press("inbound", firstCaller, "1900")
			q := &fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: d.conn("alerting")}
			d.overload("Talk")
			pending := d.Request(q)
			time.Sleep(100 * time.Millisecond)
			d.press("answer", "1900", "")
			d.press("hold", "1900", "")
			d.Reply(pending, time.Minute)
			time.Sleep(time.Second)
			d.Want(q.First.Call, firstCaller+" connected, 1900 hold")
		})
	})
}

func TestAnswerAndRetrievalDoNotStandInForEachOther(t *testing.T) {
	withDesk(t, func(d desk) {
		d.press("inbound", firstCaller, "1900")
		x := d.conn("alerting")
		d.wantResult(&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: x}, "noHeldCall")
		d.Want(x.Call, firstCaller+" connected, 1900 alerting")
		d.press("answer", "1900", "")
		d.press("hold", "1900", "")
		d.wantResult(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: x}, "noCallToAnswer")
		d.Want(x.Call, firstCaller+" connected, 1900 hold")
	})
}

func TestReconnectClearsOnlyTheNamedCall(t *testing.T) {
	for _, isOverloaded := range []bool{false, true} {
		withDesk(t, func(d desk) {
			third := d.take(firstCaller)
			d.press("hold", "1900", "")
			held := d.take(nextCaller)
			d.consult("1900", "1901")
			active := d.conn("connected")
			if isOverloaded {
				d.overload("Talk")
			}
			d.wantResult(&fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: held, Second: active}, "noHeldCall")
			d.wantResult(&fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: active, Second: held}, "")
			d.Want(active.Call, "")
			d.Want(held.Call, nextCaller+" connected, 1900 connected")
			d.Want(third.Call, firstCaller+" connected, 1900 hold")
		})
	}
}

func TestReconnectReturnsToAHeldConference(t *testing.T) {
	withDesk(t, func(d desk) {
		d.take(firstCaller)
		d.consult("1900", "1901")
		d.press("conference", "1900", "")
		conference := d.conn("connected")
		d.consult("1900", "1902")
		d.wantResult(&fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: d.conn("connected"), Second: conference}, "")
		d.Want(conference.Call, firstCaller+" connected, 1900 connected, 1901 connected")
	})
}

// Two callers can have one number, such as their firm's.
func TestClearingACallerLeavesItsNamesakeInAnotherConference(t *testing.T) {
	withDesk(t, func(d desk) {
		d.take(firstCaller)
		d.consult("1900", "1901")
		d.press("conference", "1900", "")
		conference := d.conn("connected").Call
		d.press("inbound", firstCaller, "1902")
		d.press("answer", "1902", "")
		d.result(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: d.CallAt("1902", "connected"), Device: firstCaller}})
		time.Sleep(time.Second)
		d.Want(conference, firstCaller+" connected, 1900 connected, 1901 connected")
		d.wantResult(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: conference, Device: firstCaller}}, "")
		d.Want(conference, "1900 connected, 1901 connected")
	})
}

// A proxy responds with 503, before or after it has forwarded the step.
func TestStepThatSetsAStateSurvivesAProxys503(t *testing.T) {
	for _, isForwarded := range []bool{false, true} {
		withDesk(t, func(d desk) {
			x := d.take(firstCaller)
			for _, step := range []struct {
				service       fsmpb.Service
				action, state string
			}{
				{fsmpb.Service_HOLD_CALL, "Hold", firstCaller + " connected, 1900 hold"},
				{fsmpb.Service_RETRIEVE_CALL, "Talk", firstCaller + " connected, 1900 connected"},
				{fsmpb.Service_CLEAR_CONNECTION, "release", ""},
			} {
				before := d.Sim.Xsi().Counters.Injected
				d.Fault(switchsim.Fault{Kind: "answer", Services: []string{step.action}, HTTPStatus: 503, Execute: isForwarded, Count: 1})
				got := d.result(&fsmpb.Request{Service: step.service, First: x})
				time.Sleep(time.Second)
				d.Want(x.Call, step.state)
				if got != "" || d.Sim.Xsi().Counters.Injected != before+1 {
					t.Errorf("forwarded %v: %v has the result %q, or has met no 503", isForwarded, step.service, got)
				}
			}
		})
	}
}
