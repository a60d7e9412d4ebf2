package asterisk_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// compareAMI compares the state with what Asterisk's channels are, and tells how many parts it
// compared.
func compareAMI(r *linktest.Rig) (parts int) {
	r.T.Helper()
	r.Settle()
	truth := r.Sim.AMI()
	explained := make(map[uint64]bool)
	for _, c := range truth.Calls {
		seen := false // by somebody who is watched
		for _, p := range c.Parts {
			seen = seen || len(p.Device) == 4
		}
		if !seen {
			continue
		}
		var call *fsm.Call
		for x := range r.State().Calls() {
			if slices.ContainsFunc(append([]string{x.Linkage}, x.Joined...), func(l string) bool { return truth.Tracking[l] == c.ID }) {
				call = x
			}
		}
		if call == nil {
			r.T.Errorf("missing: call %s with %v", c.ID, c.Parts)
			continue
		}
		explained[call.Id] = true
		have := make(map[string]string)
		for _, x := range call.Connections {
			have[x.Device] = linktest.StateNames[x.State]
		}
		for _, p := range c.Parts {
			if parts++; have[p.Device] != string(p.State) {
				r.T.Errorf("call %d (%s), device %s: %q, Asterisk says %q\n%s", call.Id, c.ID, p.Device, have[p.Device], p.State, r.History(call.Id))
			}
			delete(have, p.Device)
		}
		if len(have) > 0 {
			r.T.Errorf("call %d (%s): stuck parties %v, at Asterisk %v\n%s", call.Id, c.ID, have, c.Parts, r.History(call.Id))
		}
	}
	for x := range r.State().Calls() {
		if !explained[x.Id] {
			r.T.Errorf("stuck: call %d (%s)\n%s", x.Id, x.Linkage, r.History(x.Id))
		}
	}
	return parts
}

func TestAsteriskTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Sim.SetRate(2)
		for range 10 {
			time.Sleep(6 * time.Second)
			compareAMI(r)
			if t.Failed() {
				return
			}
		}
		r.Sim.SetRate(0)
		r.Script()
		time.Sleep(300 * time.Millisecond)
		if n := compareAMI(r); n < 5 {
			t.Errorf("%d parts were compared", n)
		}
		r.AllInLine()
	})
}

// The leader dies under traffic, and the next one has heard all that the log lacks.
func TestAsteriskLeaderDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1", "n2", "n3")
		defer r.Close()
		r.Begin("n1")
		r.Sim.SetRate(5)
		leader := "n1"
		for _, next := range short.First([]string{"n2", "n3", "n1", "n2"}) {
			time.Sleep(20 * time.Second)
			before := r.Epoch()
			r.Nodes[leader].Kill()
			r.Nodes[next].Lead()
			r.Await(5*time.Second, "everything is compared", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
			r.Revive(leader)
			leader = next
			time.Sleep(100 * time.Millisecond)
			compareAMI(r)
			if t.Failed() {
				break
			}
		}
		r.AllInLine()
	})
}

// Clients' requests become actions, each carried out once; what Asterisk can't do is refused.
func TestAsteriskRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1")
		defer r.Close()
		r.Begin("n1")
		p := linktest.Phones{Rig: r}
		ask := func(q *fsmpb.Request) *fsmpb.Reply {
			t.Helper()
			got := r.Reply(r.Request(q), 6*time.Second)
			time.Sleep(time.Second)
			compareAMI(r)
			return got
		}
		done := func(q *fsmpb.Request) *fsmpb.RequestDone {
			t.Helper()
			got := ask(q)
			if got.GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
				t.Errorf("%v: %v", q, got)
			}
			return got.GetDone()
		}
		at := func(s fsmpb.Service, device, state, to string) *fsmpb.Request {
			t.Helper()
			return &fsmpb.Request{Service: s, First: &fsmpb.Conn{Call: p.CallAt(device, state), Device: device}, Destination: to}
		}
		for _, bad := range []string{"1901,PIN=1", "1901&PJSIP/1902"} { // what a dialplan may take for more than a number
			if got := ask(linktest.MakeCall("1900", bad)); got.GetValue() != "invalidDestination" {
				t.Errorf("called %s: %v", bad, got)
			}
		}
		call := done(linktest.MakeCall("1900", "1901")).GetConnection()
		if call.GetDevice() != "1900" || call.GetCall() == 0 {
			t.Errorf("made %v", call)
		}
		p.Want(call.GetCall(), "1900 connected, 1901 alerting")
		done(at(fsmpb.Service_DEFLECT_CALL, "1901", "alerting", "1902"))
		p.Want(call.GetCall(), "1900 connected, 1902 alerting")
		r.Do(switchsim.Move{Action: "answer", Device: "1902"})
		done(at(fsmpb.Service_SINGLE_STEP_TRANSFER, "1902", "connected", "1903"))
		p.Want(call.GetCall(), "1900 connected, 1903 alerting")
		r.Do(switchsim.Move{Action: "answer", Device: "1903"})
		for _, s := range []fsmpb.Service{fsmpb.Service_HOLD_CALL, fsmpb.Service_ESCAPE} {
			if got := ask(at(s, "1903", "connected", "1904")); got.GetValue() != "serviceNotSupported" {
				t.Errorf("%v: %v", s, got)
			}
		}
		done(at(fsmpb.Service_CLEAR_CONNECTION, "1903", "connected", ""))
		p.Want(call.GetCall(), "")
		for _, state := range []string{"notReady", "ready"} {
			done(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: state})
		}
		if n, carriedOut := r.Asked("Originate"); n != 1 || carriedOut != 1 {
			t.Errorf("%d calls were asked for, %d made", n, carriedOut)
		}
		r.AllInLine()
	})
}

// The leader dies between a request and its answer: the call is made once, and the client hears so.
func TestAsteriskCallIsMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		r.Nodes["n1"].Lag(50 * time.Millisecond) // the answer takes so long to count
		before := r.Epoch()
		intent := r.Request(linktest.MakeCall("1900", "1901"))
		for n, _ := r.Asked("Originate"); n == 0; n, _ = r.Asked("Originate") {
			synctest.Sleep(time.Millisecond)
		}
		r.Nodes["n1"].Kill()
		r.Nodes["n2"].Lead()
		r.Await(5*time.Second, "everything is compared", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
		if got := r.Reply(intent, 10*time.Second); got.GetDone().GetConnection().GetDevice() != "1900" {
			t.Errorf("answered with %v", got)
		}
		if n, made := r.Asked("Originate"); n != 1 || made != 1 {
			t.Errorf("asked %d times, made %d calls", n, made)
		}
		compareAMI(r)
	})
}
