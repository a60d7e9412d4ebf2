package broadworks_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// Xsi §4.7.1.1.14 and §3.5.4.32: the agent's call keeps its ID and its parties, whoever reports first.
func TestBroadWorksSupervisorJoinsAndLeaves(t *testing.T) {
	for _, c := range []struct {
		customer, mode       string
		agentFirst, renumber float64
		leaves               string
	}{
		{"+19005550001", "active", 0, 0, "request"}, {"+19005550001", "silent", 100, 0, "request"},
		{"+19005550001", "silent", 0, 100, "phone"}, {"+19005550001", "active", 100, 100, "request"},
		{"+19005550001", "active", 0, 100, "after failover"},
		{"1905", "active", 0, 0, "phone"}, {"1905", "silent", 100, 100, "request"},
		{"+19005550001", "active", 0, 0, "unmonitored"}, {"+19005550001", "active", 0, 100, "unmonitored"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
				r.Fault(switchsim.Fault{Kind: "farfirst", Percent: c.agentFirst})
				r.Fault(switchsim.Fault{Kind: "renumber", Percent: c.renumber})
				if c.leaves == "unmonitored" {
					r.Unmonitor("1901")
				}
				both, all := "+19005550001 connected, 1900 connected", "+19005550001 connected, 1900 connected, 1901 connected"
				if c.customer == "1905" {
					both, all = "1900 connected, 1905 connected", "1900 connected, 1901 connected, 1905 connected"
					r.Do(switchsim.Move{Action: "dial", Device: c.customer, To: "1900"})
				} else {
					r.Do(switchsim.Move{Action: "inbound", Device: c.customer, To: "1900"})
				}
				r.Do(switchsim.Move{Action: "answer", Device: "1900"})
				time.Sleep(time.Second)
				call := r.CallAt("1900", "connected")
				r.News()
				done := r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: &fsmpb.Conn{Call: call, Device: "1900"}, Destination: "1901", Option: c.mode})
				time.Sleep(40 * time.Second) // beyond an audit
				if r.Want(call, all); done.Connection.Call != call || r.State().CallCount() != 1 {
					t.Errorf("the response names call %d, want %d; %d calls", done.Connection.Call, call, r.State().CallCount())
				}
				if c.leaves == "after failover" {
					r.Failover("n1", "n2")
				}
				if c.leaves == "phone" {
					r.Do(switchsim.Move{Action: "clear", Device: "1901"})
				} else {
					r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: call, Device: "1901"}})
				}
				time.Sleep(40 * time.Second)
				r.Want(call, both)
				if got, want := r.EventsOf(call), "CONFERENCED 1900, CONNECTION_CLEARED 1901"; got != want {
					t.Errorf("events: %s\nwant:   %s", got, want)
				}
				if k, _ := r.State().Call(call); k.GetCalling().GetId() != c.customer || k.Called.GetId() != "1900" || len(r.Sim.Truth().Calls) != 1 {
					t.Errorf("call from %v to %v; the switch has %v", k.GetCalling(), k.GetCalled(), r.Sim.Truth().Calls)
				}
				if n := r.State().Counters(); n.Unsynced != 0 {
					t.Errorf("%d corrections", n.Unsynced)
				}
				r.Do(switchsim.Move{Action: "clear", Device: c.customer})
				time.Sleep(time.Second)
				r.Want(call, "")
			})
		})
	}
}

// A supervisor that BroadWorks does not let leave stays: every other request would release a party.
func TestBroadWorksSupervisorNeverReleasesAParty(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		call := r.CallAt("1900", "connected")
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: &fsmpb.Conn{Call: call, Device: "1900"}, Destination: "1901"})
		time.Sleep(time.Second)
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"ConsultTransfer"}, HTTPStatus: 403})
		r.Asks("noConnectionToClear", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: call, Device: "1901"}})
		r.Sent(map[string]int{"endconference": 0, "release": 0})
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: &fsmpb.Conn{Call: call}})
		time.Sleep(time.Second)
		r.Want(call, "")
	})
}

// A snapshot's recordingState supplies the recording events that were lost, and repeats no others.
func TestBroadWorksRecordingInSnapshots(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at, nodes := &fsmpb.Conn{Call: r.CallAt("1900", "connected"), Device: "1900"}, []string{"n1", "n2", "n3"}
		for i, step := range []struct {
			service fsmpb.Service
			events  int
			want    string
		}{
			{fsmpb.Service_RECORD_MESSAGE, 2, "record"}, {fsmpb.Service_SUSPEND_RECORDING, 1, "suspend_record"},
			{fsmpb.Service_RESUME_RECORDING, 1, "record"}, {fsmpb.Service_STOP_RECORDING, 1, "stop"},
		} {
			r.Fault(switchsim.Fault{Kind: "losenumbers", Next: step.events})
			r.Asks("", &fsmpb.Request{Service: step.service, First: at})
			r.Hears(40*time.Second, step.want)
			r.Failover(nodes[i%3], nodes[(i+1)%3])
			r.Hears(time.Second, "")
		}
	})
}
