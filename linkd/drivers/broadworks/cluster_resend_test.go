package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestOnlyARequestRefusedForOverloadIsSentAgain(t *testing.T) {
	for name, c := range map[string]struct {
		fault    switchsim.Fault
		attempts uint64
		calls    int
	}{
		"503 with ErrorInfo":   {switchsim.Fault{HTTPStatus: 503, Reason: "Overload", Count: 3}, 3, 1},
		"503 of a proxy":       {switchsim.Fault{HTTPStatus: 503, Count: 3}, 1, 0},
		"503 after forwarding": {switchsim.Fault{HTTPStatus: 503, Execute: true, Count: 3}, 1, 1},
		"429 with Retry-After": {switchsim.Fault{HTTPStatus: 429, RetryAfter: 1, Count: 2}, 2, 1},
		"beyond the deadline":  {switchsim.Fault{HTTPStatus: 429, RetryAfter: 60, Count: 2}, 1, 0},
		"500":                  {switchsim.Fault{HTTPStatus: 500, Count: 2}, 1, 0},
		"504":                  {switchsim.Fault{HTTPStatus: 504, Count: 2}, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, linktest.BroadWorks, "n1")
				defer r.Close()
				r.Begin("n1")
				c.fault.Kind, c.fault.Services = "answer", []string{"new"}
				r.Fault(c.fault)
				r.Request(linktest.MakeCall("1900", "1901"))
				time.Sleep(time.Minute)
				_, calls := r.Asked("new")
				if refused := r.Sim.Xsi().Counters.Injected; refused != c.attempts || calls != c.calls {
					t.Errorf("%d attempts failed and %d made a call, want %d and %d", refused, calls, c.attempts, c.calls)
				}
			})
		})
	}
}

func TestOverloadRepeatsOnlyTheRefusedStepOfAConsultation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		q := &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, Destination: "1901"}
		for call := range r.State().Calls() {
			q.First = &fsmpb.Conn{Call: call.Id, Device: "1900"}
		}
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"new"}, HTTPStatus: 503, Reason: "Overload", Count: 2})
		if reply := r.Reply(r.Request(q), 5*time.Second); reply.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Errorf("the response is %v", reply)
		}
		for service, want := range map[string]int{"Hold": 1, "Talk": 0, "new": 1} {
			if _, done := r.Asked(service); done != want {
				t.Errorf("%s was carried out %d times, want %d", service, done, want)
			}
		}
	})
}
