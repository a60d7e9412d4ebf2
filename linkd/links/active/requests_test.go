package active_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

func TestRequestIsCarriedOutAndAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		p := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second)
		done := p.GetDone()
		if done.Result != fsmpb.OutcomeResult_DONE || done.Connection.GetDevice() != "1900" {
			t.Fatalf("answer %v", p)
		}
		call, ok := r.State().Call(done.Connection.Call)
		if !ok || len(call.Connections) != 2 {
			t.Fatalf("call %v", call)
		}
		// The call is named as the switch names it on this link.
		id := r.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: call.Id, Device: "1901"}})
		if p := r.Reply(id, time.Second); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Fatalf("answer %v", p)
		}
		id = r.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: call.Id, Device: "1901"}})
		if p := r.Reply(id, time.Second); p.GetDone().Result != fsmpb.OutcomeResult_REFUSED || p.Value != "noCallToAnswer" && p.Category != "stateIncompatibility" {
			t.Fatalf("answer %v", p)
		}
		r.Compare()
		r.Violations()
	})
}

// A request that the switch never answers is left to its deadline, and is not
// asked again by the same leader or by the next.
func TestRequestWithoutAnswerIsNeverSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"AnswerCall"}})
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "1900"})
		var call uint64
		for c := range r.State().Calls() {
			call = c.Id
		}
		id := r.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: call, Device: "1900"}})
		time.Sleep(time.Second)
		if n, _ := r.Asked("AnswerCall"); n != 1 {
			t.Fatalf("asked %d times", n)
		}
		r.Nodes["a"].Kill()
		r.Nodes["b"].Lead()
		p := r.Reply(id, 10*time.Second)
		t.Logf("answer %v", p)
		if p.GetDone().Result == fsmpb.OutcomeResult_DONE {
			t.Error("answered as done")
		}
		time.Sleep(5 * time.Second)
		if n, _ := r.Asked("AnswerCall"); n != 1 {
			t.Fatalf("asked %d times", n)
		}
	})
}

// What a dead leader had to send is nobody's to send: it may have done so. Its client
// hears soon that nobody knows.
func TestIntentsOfADeadLeaderStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		r.Configure("resync_rate", "1") // so it matters which device is asked about first
		time.Sleep(5 * time.Second)     // b's link is opened anew
		r.Nodes["a"].Kill()
		id := r.Request(linktest.MakeCall("1907", "1901")) // committed, while nobody leads
		r.Nodes["b"].Lead()
		if p := r.Reply(id, 1500*time.Millisecond); p.GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
			t.Errorf("answer %v", p)
		}
		if n, _ := r.Asked("MakeCall"); n != 0 {
			t.Errorf("asked %d times", n)
		}
	})
}

// A request that was not written when its link died goes out on the next one.
func TestLinkDiesBeforeTheRequestIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("max_outstanding", "1")
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"SetDoNotDisturb"}})
		first := r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900", On: true})
		second := r.Request(linktest.MakeCall("1901", "1902")) // waits for the first one's answer
		time.Sleep(100 * time.Millisecond)
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		p := r.Reply(second, time.Second)
		if p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Errorf("the second: %v", p)
		}
		p = r.Reply(first, 10*time.Second)
		if p.GetDone().Result == fsmpb.OutcomeResult_DONE {
			t.Errorf("the first, which was muted: %v", p)
		}
		for _, service := range []string{"SetDoNotDisturb", "MakeCall"} {
			if n, _ := r.Asked(service); n != 1 {
				t.Errorf("%s was sent %d times, want 1", service, n)
			}
		}
	})
}

// The leader cannot commit the expiry of a request that waits for a free slot. Another leader may
// already have responded to its client.
func TestRequestIsNotWrittenAfterItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("max_outstanding", "1")
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"SetDoNotDisturb"}})
		r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900", On: true})
		r.Request(linktest.MakeCall("1901", "1902"))
		time.Sleep(100 * time.Millisecond)
		r.Nodes["a"].Mute(true)
		time.Sleep(7 * time.Second) // the deadline is after 4 s, and the first request times out after 5 s
		if n, _ := r.Asked("MakeCall"); n != 0 {
			t.Errorf("MakeCall was sent %d times, want 0", n)
		}
	})
}

// After a link failover a request waits for the call's snapshot, and then names
// the call as the new link does.
func TestRequestOnARenamedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.CSTA.Rename = host.RenameSwapped }, "a")
		defer r.Close()
		r.Begin("a")
		r.Script()
		var held uint64
		for c := range r.State().Calls() {
			if slices.ContainsFunc(c.Connections, func(p *fsm.Connection) bool { return p.Device == "1901" }) {
				held = c.Id
			}
		}
		r.Configure("resync_rate", "20") // of the connection to come
		r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 60})
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		r.Await(time.Second, "the other link", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.Link == "l2" })
		id := r.Request(&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: &fsmpb.Conn{Call: held, Device: "1901"}})
		if p := r.Reply(id, 2*time.Second); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Errorf("answer %v", p)
		}
		r.Await(5*time.Second, "verified", linktest.Ready)
		r.Compare()
		r.Violations()
	})
}

func TestRouting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		res := r.Client(&fsmpb.ClientCommand{Invoke: 2, Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		if res.Err != nil {
			t.Fatal(res.Err)
		}
		routed := func() {
			t.Helper()
			r.Await(time.Second, "registered", func(v *fsm.State) bool {
				for g := range v.Registrations() {
					return !g.Pending
				}
				return false
			})
			time.Sleep(100 * time.Millisecond)
			r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "6000"})
			var route *fsm.Route
			r.Await(time.Second, "asked for a route", func(v *fsm.State) bool {
				for route = range v.Routes() {
					return true
				}
				return false
			})
			res := r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: &fsmpb.RouteAnswer{
				Kind: fsmpb.RouteAnswer_SELECT, Route: route.Id, Destination: "1905",
			}}})
			if res.Err != nil {
				t.Fatal(res.Err)
			}
			r.Await(time.Second, "routed to 1905", func(v *fsm.State) bool {
				d, _ := v.Device("sw", "1905")
				return len(d.Calls) == 1
			})
			r.Do(switchsim.Move{Action: "answer", Device: "1905"})
			r.Do(switchsim.Move{Action: "clear", Device: "1905"})
			r.Await(time.Second, "over", func(v *fsm.State) bool { return v.CallCount() == 0 })
		}
		routed()
		r.Nodes["a"].Kill()
		r.Nodes["b"].Lead()
		r.Await(time.Second, "b drives", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" && linktest.Ready(v) })
		routed() // the registration was made again
		r.Compare()
		r.Violations()
	})
}

// A monitor that the switch ends is started again.
func TestEndedMonitorsAreStartedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		n := r.Nodes["a"].Links.Status()[0].Monitors
		r.Fault(switchsim.Fault{Kind: "stopmonitor"})
		time.Sleep(100 * time.Millisecond)
		r.Await(10*time.Second, "monitors up again", func(v *fsm.State) bool {
			for range v.Unwatched("sw") {
				return false
			}
			return linktest.Ready(v)
		})
		if again := r.Nodes["a"].Links.Status()[0].Monitors; again != n || n == 0 {
			t.Errorf("%d monitors, %d before", again, n)
		}
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "1900"})
		if calls, _ := r.Compare(); calls != 1 {
			t.Errorf("compared %d calls", calls)
		}
	})
}

// A switch that goes silent is left for the other link.
func TestSilentSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "blackhole", Link: 1})
		r.Await(40*time.Second, "the other link", linktest.LinkUp("l2"))
	})
}

// A switch does what it is asked, tells of it, and answers nothing: clients hear that it is
// done before they give up.
func TestSwitchThatActsWithoutAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "mute", Execute: true, Services: []string{
			"MakeCall", "AnswerCall", "HoldCall", "RetrieveCall", "ConsultationCall", "TransferCall", "ClearConnection",
		}})
		done := func(q *fsmpb.Request) *fsmpb.Conn {
			t.Helper()
			// A second, and one more if the devices are being compared at that moment: so they
			// are once the first answer is overdue, as events may be lost, too.
			p := r.Reply(r.Request(q), 2100*time.Millisecond)
			if p.GetDone().Result != fsmpb.OutcomeResult_DONE {
				t.Fatalf("%s: %s/%s", q.Service, p.Category, p.Value)
			}
			return p.GetDone().Connection
		}
		first := done(linktest.MakeCall("1900", "1901"))
		callee := &fsmpb.Conn{Call: first.Call, Device: "1901"}
		done(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: callee})
		done(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: callee})
		done(&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: callee})
		second := done(&fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: callee, Destination: "1902"})
		far := &fsmpb.Conn{Call: second.Call, Device: "1902"}
		done(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: far})
		done(&fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL, First: second, Second: callee})
		for c := range r.State().Calls() {
			done(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: c.Id, Device: "1902"}})
		}
		r.Compare()
		if n := r.State().CallCount(); n != 0 {
			t.Errorf("%d calls are left", n)
		}
	})
}

// A party outside is cleared by the name that the switch gives its connection, though no
// event told it.
func TestRequestAboutPartyOutside(t *testing.T) {
	for _, trunks := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.New(t, func(o *switchsim.Options) { o.Habits.TrunkConnections = trunks }, "a")
			defer r.Close()
			r.Begin("a")
			name := r.Do(switchsim.Move{Action: "inbound", Device: "+19001", To: "1900"})
			r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: name})
			var call uint64
			r.Await(time.Second, "the call", func(v *fsm.State) bool {
				for c := range v.Calls() {
					if c.Answered {
						call = c.Id
					}
				}
				return call != 0
			})
			p := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: call, Device: "+19001"}}), time.Second)
			if p.GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
				t.Errorf("connections named by trunks %v: %v", trunks, p)
			}
		})
	}
}

// lateSecrets has every secret from some time on, as a new leader does.
type lateSecrets struct{ from atomic.Pointer[time.Time] }

func (s *lateSecrets) Take(_, _, _ uint64) ([]byte, bool) {
	if time.Now().Before(*s.from.Load()) {
		return nil, false
	}
	return (&secret.Secret{AuthCode: []byte("42")}).Append(nil), true
}

func TestRequestWaitsForItsSecretAndIsNotOvertaken(t *testing.T) {
	for delay, want := range map[time.Duration]fsmpb.OutcomeResult{
		300 * time.Millisecond: fsmpb.OutcomeResult_DONE, time.Hour: fsmpb.OutcomeResult_NOT_DONE,
	} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.New(t, nil, "a")
			defer r.Close()
			secrets := new(lateSecrets)
			r.Nodes["a"].Stop()
			r.Nodes["a"].Adjust = func(o *linktest.Setup) { o.Secrets = secrets }
			r.Nodes["a"].Start()
			r.Begin("a")
			secrets.from.Store(new(time.Now().Add(delay)))
			q := linktest.MakeCall("1900", "1901")
			q.Secret = true
			first, second := r.Request(q), r.Request(linktest.MakeCall("1902", "+15550001"))
			time.Sleep(200 * time.Millisecond)
			if asked, _ := r.Asked("MakeCall"); asked != 0 {
				t.Errorf("%d requests were sent before the first one's secret had come", asked)
			}
			if got := r.Reply(first, 2*time.Second).GetDone().GetResult(); got != want {
				t.Errorf("with the secret after %v, the request is %v", delay, got)
			}
			if got := r.Reply(second, time.Second).GetDone().GetResult(); got != fsmpb.OutcomeResult_DONE {
				t.Errorf("the next request is %v", got)
			}
		})
	}
}

func TestRequestOfAResumedTermIsSentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		r.Nodes["a"].Resign()
		r.Nodes["a"].LeadIn(r.State().Term())
		time.Sleep(5 * time.Second)
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"MakeCall"}})
		r.Request(linktest.MakeCall("1900", "1901"))
		time.Sleep(100 * time.Millisecond)
		if n, _ := r.Asked("MakeCall"); n != 1 {
			t.Fatalf("the resumed leader sent MakeCall %d times, want 1", n)
		}
		r.Nodes["a"].Resign()
		r.Nodes["b"].Lead()
		time.Sleep(10 * time.Second)
		if n, _ := r.Asked("MakeCall"); n != 1 {
			t.Errorf("MakeCall was sent %d times, want 1", n)
		}
	})
}
