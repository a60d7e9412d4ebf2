package links

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// asterisk makes the simulated switch of a rig an Asterisk.
func asterisk(o *switchsim.Options) { o.AMI.User = "cti" }

// compareAMI compares the state with what Asterisk's channels are, and tells how many parts it
// compared.
func (r *rig) compareAMI() (parts int) {
	r.t.Helper()
	r.settle()
	truth := r.sim.AMI()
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
		for x := range r.state().Calls() {
			if slices.ContainsFunc(append([]string{x.Linkage}, x.Joined...), func(l string) bool { return truth.Tracking[l] == c.ID }) {
				call = x
			}
		}
		if call == nil {
			r.t.Errorf("missing: call %s with %v", c.ID, c.Parts)
			continue
		}
		explained[call.Id] = true
		have := make(map[string]string)
		for _, x := range call.Connections {
			have[x.Device] = stateNames[x.State]
		}
		for _, p := range c.Parts {
			if parts++; have[p.Device] != string(p.State) {
				r.t.Errorf("call %d (%s), device %s: %q, Asterisk says %q\n%s", call.Id, c.ID, p.Device, have[p.Device], p.State, r.history(call.Id))
			}
			delete(have, p.Device)
		}
		if len(have) > 0 {
			r.t.Errorf("call %d (%s): stuck parties %v, at Asterisk %v\n%s", call.Id, c.ID, have, c.Parts, r.history(call.Id))
		}
	}
	for x := range r.state().Calls() {
		if !explained[x.Id] {
			r.t.Errorf("stuck: call %d (%s)\n%s", x.Id, x.Linkage, r.history(x.Id))
		}
	}
	return parts
}

func (r *rig) allInLine() {
	r.t.Helper()
	c := r.state().Counters()
	r.t.Logf("facts %d, twins %d, late %d, illegal %d, unsynced %d, found %d, stuck %d, ambiguous %d",
		c.Facts, c.Twins, c.LateFacts, c.Illegal, c.Unsynced, c.FoundCalls, c.StuckCleared, c.Ambiguous)
	if c.Unsynced+c.Illegal+c.Ambiguous != 0 {
		r.t.Error("not all was in line")
	}
}

func TestAsteriskTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, asterisk, "n1")
		defer r.close()
		r.begin("n1")
		r.sim.SetRate(2)
		for range 10 {
			time.Sleep(6 * time.Second)
			r.compareAMI()
			if t.Failed() {
				return
			}
		}
		r.sim.SetRate(0)
		r.script()
		time.Sleep(300 * time.Millisecond)
		if n := r.compareAMI(); n < 5 {
			t.Errorf("%d parts were compared", n)
		}
		r.allInLine()
	})
}

// The leader dies under traffic, and the next one has heard all that the log lacks.
func TestAsteriskLeaderDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, asterisk, "n1", "n2", "n3")
		defer r.close()
		r.begin("n1")
		r.sim.SetRate(5)
		leader := "n1"
		for _, next := range []string{"n2", "n3", "n1", "n2"} {
			time.Sleep(20 * time.Second)
			before := r.epoch()
			r.nodes[leader].kill()
			r.nodes[next].lead()
			r.await(5*time.Second, "everything is compared", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
			r.revive(leader)
			leader = next
			time.Sleep(100 * time.Millisecond)
			r.compareAMI()
			if t.Failed() {
				break
			}
		}
		r.allInLine()
	})
}

// Clients' requests become actions, each carried out once; what Asterisk can't do is refused.
func TestAsteriskRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, asterisk, "n1")
		defer r.close()
		r.begin("n1")
		p := phones{r}
		ask := func(q *fsmpb.Request) *fsmpb.Reply {
			t.Helper()
			got := r.reply(r.request(q), 6*time.Second)
			time.Sleep(time.Second)
			r.compareAMI()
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
			return &fsmpb.Request{Service: s, First: &fsmpb.Conn{Call: p.callAt(device, state), Device: device}, Destination: to}
		}
		for _, bad := range []string{"1901,PIN=1", "1901&PJSIP/1902"} { // what a dialplan may take for more than a number
			if got := ask(makeCall("1900", bad)); got.GetValue() != "invalidDestination" {
				t.Errorf("called %s: %v", bad, got)
			}
		}
		call := done(makeCall("1900", "1901")).GetConnection()
		if call.GetDevice() != "1900" || call.GetCall() == 0 {
			t.Errorf("made %v", call)
		}
		p.want(call.GetCall(), "1900 connected, 1901 alerting")
		done(at(fsmpb.Service_DEFLECT_CALL, "1901", "alerting", "1902"))
		p.want(call.GetCall(), "1900 connected, 1902 alerting")
		r.do(switchsim.Move{Action: "answer", Device: "1902"})
		done(at(fsmpb.Service_SINGLE_STEP_TRANSFER, "1902", "connected", "1903"))
		p.want(call.GetCall(), "1900 connected, 1903 alerting")
		r.do(switchsim.Move{Action: "answer", Device: "1903"})
		for _, s := range []fsmpb.Service{fsmpb.Service_HOLD_CALL, fsmpb.Service_ESCAPE} {
			if got := ask(at(s, "1903", "connected", "1904")); got.GetValue() != "serviceNotSupported" {
				t.Errorf("%v: %v", s, got)
			}
		}
		done(at(fsmpb.Service_CLEAR_CONNECTION, "1903", "connected", ""))
		p.want(call.GetCall(), "")
		for _, state := range []string{"notReady", "ready"} {
			done(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: state})
		}
		if n, carriedOut := r.asked("Originate"); n != 1 || carriedOut != 1 {
			t.Errorf("%d calls were asked for, %d made", n, carriedOut)
		}
		r.allInLine()
	})
}

// The leader dies between a request and its answer: the call is made once, and the client hears so.
func TestAsteriskCallIsMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, asterisk, "n1", "n2")
		defer r.close()
		r.begin("n1")
		r.nodes["n1"].Lag(50 * time.Millisecond) // the answer takes so long to count
		before := r.epoch()
		intent := r.request(makeCall("1900", "1901"))
		for n, _ := r.asked("Originate"); n == 0; n, _ = r.asked("Originate") {
			time.Sleep(time.Millisecond)
			synctest.Wait()
		}
		r.nodes["n1"].kill()
		r.nodes["n2"].lead()
		r.await(5*time.Second, "everything is compared", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
		if got := r.reply(intent, 10*time.Second); got.GetDone().GetConnection().GetDevice() != "1900" {
			t.Errorf("answered with %v", got)
		}
		if n, made := r.asked("Originate"); n != 1 || made != 1 {
			t.Errorf("asked %d times, made %d calls", n, made)
		}
		r.compareAMI()
	})
}
