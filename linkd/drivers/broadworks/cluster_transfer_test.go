package broadworks_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// Whoever is told first of a transfer, and whatever tracking ID the call has from then on:
// clients hear Transferred once, and the two who were joined have their call.
func TestBroadWorksTransferInAnyOrder(t *testing.T) {
	for _, farFirst := range short.First([]float64{0, 100}) {
		for _, renumber := range short.First([]float64{0, 100}) {
			for _, who := range []string{"caller", "called"} {
				t.Run(fmt.Sprintf("far ends first %g%%, renumbered %g%%, by the %s", farFirst, renumber, who), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { transferOnce(t, farFirst, renumber, who == "called") })
				})
			}
		}
	}
}

func transferOnce(t *testing.T, farFirst, renumber float64, called bool) {
	r := linktest.New(t, linktest.BroadWorks, "n1")
	defer r.Close()
	r.Begin("n1")
	r.Fault(switchsim.Fault{Kind: "farfirst", Percent: farFirst})
	r.Fault(switchsim.Fault{Kind: "renumber", Percent: renumber})
	p := linktest.Phones{Rig: r}
	for round := range 4 { // the switch keeps the one call's ID or the other's
		by, first := "1900", "1901"
		if called {
			by, first = first, by
		}
		p.Call("1900", "1901")
		p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
		p.Ask(fsmpb.Service_CONSULTATION_CALL, by, "connected", "", "1902")
		p.Ask(fsmpb.Service_ANSWER_CALL, "1902", "alerting", "", "")
		at := r.End()
		p.Ask(fsmpb.Service_TRANSFER_CALL, by, "connected", "hold", "")
		p.Want(p.CallAt(first, "connected"), first+" connected, 1902 connected")
		p.Ask(fsmpb.Service_HOLD_CALL, first, "connected", "", "")
		p.Ask(fsmpb.Service_RETRIEVE_CALL, first, "hold", "", "")
		p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1902", "connected", "", "")
		if told, want := r.CallsTold(at), "TRANSFERRED HELD RETRIEVED CONNECTION_CLEARED CONNECTION_CLEARED"; told != want {
			t.Errorf("round %d: told %s, want %s", round, told, want)
		}
		if n := r.State().CallCount(); n != 0 {
			t.Errorf("round %d: %d calls are left", round, n)
		}
	}
	if c := r.State().Counters(); c.Unsynced != 0 || c.Illegal != 0 || c.Ambiguous != 0 {
		t.Errorf("unsynced %d, illegal %d, ambiguous %d", c.Unsynced, c.Illegal, c.Ambiguous)
	}
	r.Violations()
}

// Of a transfer by somebody whom nobody watches both far ends tell, and clients hear it once.
func TestBroadWorksTransferByAStranger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Nodes["n1"].Lead()
		r.Await(5*time.Second, "link up", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.LinkUp })
		for _, d := range []string{"1900", "1902"} {
			r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: d, Filter: ^uint64(0)}}})
		}
		time.Sleep(time.Second)
		r.Await(5*time.Second, "compared", linktest.Ready)
		do := func(m switchsim.Move) string {
			t.Helper()
			defer time.Sleep(time.Second)
			return r.Do(m)
		}
		for _, ringing := range []bool{false, true} {
			first := do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
			do(switchsim.Move{Action: "answer", Device: "1901", Call: first})
			second := do(switchsim.Move{Action: "consult", Device: "1901", Call: first, To: "1902"})
			at := r.End()
			if !ringing {
				do(switchsim.Move{Action: "answer", Device: "1902", Call: second})
			}
			call := do(switchsim.Move{Action: "transfer", Device: "1901", Call: first, Other: second})
			if ringing {
				do(switchsim.Move{Action: "answer", Device: "1902", Call: call})
			}
			do(switchsim.Move{Action: "clearcall", Call: call})
			want := map[bool]string{
				false: "ESTABLISHED TRANSFERRED CONNECTION_CLEARED CONNECTION_CLEARED",
				true:  "TRANSFERRED ESTABLISHED CONNECTION_CLEARED CONNECTION_CLEARED",
			}[ringing]
			if told := r.CallsTold(at); told != want {
				t.Errorf("ringing %v: told %s, want %s", ringing, told, want)
			}
			if n := r.State().CallCount(); n != 0 {
				t.Errorf("ringing %v: %d calls are left", ringing, n)
			}
		}
		if c := r.State().Counters(); c.Unsynced != 0 || c.Ambiguous != 0 {
			t.Errorf("unsynced %d, ambiguous %d", c.Unsynced, c.Ambiguous)
		}
	})
}

// A transfer right after a leader's death, before the new one has seen what the users have:
// the call goes on under another tracking ID and is the one that it was.
func TestBroadWorksTransferAtATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		r.Fault(switchsim.Fault{Kind: "renumber", Percent: 100})
		first := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: first})
		second := r.Do(switchsim.Move{Action: "consult", Device: "1900", Call: first, To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: second})
		time.Sleep(time.Second)
		at, before := r.End(), r.State().Counters()
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5}) // no snapshots
		r.Nodes["n1"].Kill()
		r.Nodes["n2"].Lead()
		time.Sleep(time.Second)
		r.Do(switchsim.Move{Action: "transfer", Device: "1900", Call: first, Other: second})
		time.Sleep(10 * time.Second)
		r.Await(time.Minute, "compared", linktest.Ready)
		r.CompareXsi()
		if told := r.CallsTold(at); told != "TRANSFERRED" {
			t.Errorf("told %s, want TRANSFERRED", told)
		}
		if c := r.State().Counters(); c.Unsynced != before.Unsynced || c.FoundCalls != before.FoundCalls {
			t.Errorf("unsynced %d, found %d", c.Unsynced-before.Unsynced, c.FoundCalls-before.FoundCalls)
		}
	})
}

// oneSecret gives a request's authorisation code once, as the proposer does.
type oneSecret struct{ given bool }

func (s *oneSecret) Take(uint64, uint64, uint64) ([]byte, bool) {
	first := !s.given
	s.given = true
	return (&secret.Secret{AuthCode: []byte("42")}).Append(nil), first
}

// The first call is put on hold before the other one is made: two requests to the
// switch, and one authorisation code.
func TestBroadWorksConsultationWithAuthCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Nodes["n1"].Stop()
		r.Nodes["n1"].Adjust = func(o *linktest.Setup) { o.Secrets = new(oneSecret) }
		r.Nodes["n1"].Start()
		r.Begin("n1")
		p := linktest.Phones{Rig: r}
		p.Call("1900", "1901")
		p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
		q := &fsmpb.Request{
			Service: fsmpb.Service_CONSULTATION_CALL, First: &fsmpb.Conn{Call: p.CallAt("1900", "connected"), Device: "1900"}, Destination: "1902", Secret: true,
		}
		if done := r.Reply(r.Request(q), 20*time.Second).GetDone(); done.GetResult() != fsmpb.OutcomeResult_DONE {
			t.Errorf("the consultation is %v", done.GetResult())
		}
	})
}
