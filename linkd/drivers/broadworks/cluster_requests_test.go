package broadworks_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// Clients' requests become Xsi-Actions, and the events that follow the calls.
func TestBroadWorksCallControl(t *testing.T) {
	for name, script := range map[string]func(p linktest.Phones){
		"hold and retrieve": func(p linktest.Phones) {
			call := p.Call("1900", "1901").Connection.Call
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			p.Want(call, "1900 connected, 1901 connected")
			p.Ask(fsmpb.Service_HOLD_CALL, "1900", "connected", "", "")
			p.Want(call, "1900 hold, 1901 connected")
			p.Ask(fsmpb.Service_RETRIEVE_CALL, "1900", "hold", "", "")
			p.Ask(fsmpb.Service_HOLD_CALL, "1901", "connected", "", "")
			p.Ask(fsmpb.Service_RETRIEVE_CALL, "1901", "hold", "", "")
			p.Want(call, "1900 connected, 1901 connected")
			p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1901", "connected", "", "")
			p.Want(call, "")
		},
		"decline": func(p linktest.Phones) {
			call := p.Call("1900", "1901").Connection.Call
			p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1901", "alerting", "", "")
			if got := p.Parties(call); strings.Contains(got, "1901 alerting") {
				p.T.Errorf("it rings on: %s", got)
			}
		},
		"consultation, alternate and reconnect": func(p linktest.Phones) {
			first := p.Call("1900", "1901").Connection.Call
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			second := p.Ask(fsmpb.Service_CONSULTATION_CALL, "1900", "connected", "", "1902").Connection.Call
			p.Want(first, "1900 hold, 1901 connected")
			p.Want(second, "1900 connected, 1902 alerting")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1902", "alerting", "", "")
			p.Ask(fsmpb.Service_ALTERNATE_CALL, "1900", "connected", "hold", "")
			p.Want(first, "1900 connected, 1901 connected")
			p.Want(second, "1900 hold, 1902 connected")
			p.Ask(fsmpb.Service_RECONNECT_CALL, "1900", "connected", "hold", "")
			p.Want(first, "")
			p.Want(second, "1900 connected, 1902 connected")
		},
		"transfer": func(p linktest.Phones) {
			first := p.Call("1900", "1901").Connection.Call
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			p.Ask(fsmpb.Service_CONSULTATION_CALL, "1900", "connected", "", "1902")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1902", "alerting", "", "")
			p.Ask(fsmpb.Service_TRANSFER_CALL, "1900", "connected", "hold", "")
			call := p.CallAt("1901", "connected")
			p.Want(call, "1901 connected, 1902 connected")
			p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1902", "connected", "", "")
			p.Want(call, "")
			p.Want(first, "")
		},
		"transfer while it rings": func(p linktest.Phones) {
			p.Call("1900", "1901")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			p.Ask(fsmpb.Service_CONSULTATION_CALL, "1900", "connected", "", "1902")
			p.Ask(fsmpb.Service_TRANSFER_CALL, "1900", "connected", "hold", "")
			call := p.CallAt("1902", "alerting")
			p.Want(call, "1901 connected, 1902 alerting")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1902", "alerting", "", "")
			p.Want(call, "1901 connected, 1902 connected")
		},
		"single step transfer": func(p linktest.Phones) {
			p.Call("1900", "1901")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			p.Ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "1901", "connected", "", "1902")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1902", "alerting", "", "")
			p.Want(p.CallAt("1902", "connected"), "1900 connected, 1902 connected")
		},
		"deflect": func(p linktest.Phones) {
			p.Call("1900", "1901")
			p.Ask(fsmpb.Service_DEFLECT_CALL, "1901", "alerting", "", "1902")
			p.Want(p.CallAt("1902", "alerting"), "1900 connected, 1902 alerting")
		},
		"conference of four": func(p linktest.Phones) {
			p.Call("1900", "1901")
			p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
			for _, other := range []string{"1902", "1903"} {
				p.Ask(fsmpb.Service_CONSULTATION_CALL, "1900", "connected", "", other)
				p.Ask(fsmpb.Service_ANSWER_CALL, other, "alerting", "", "")
				p.Ask(fsmpb.Service_CONFERENCE_CALL, "1900", "connected", "hold", "")
			}
			call := p.CallAt("1900", "connected")
			p.Want(call, "1900 connected, 1901 connected, 1902 connected, 1903 connected")
			p.Ask(fsmpb.Service_HOLD_CALL, "1900", "connected", "", "")
			p.Want(call, "1900 hold, 1901 connected, 1902 connected, 1903 connected")
			p.Ask(fsmpb.Service_RETRIEVE_CALL, "1900", "hold", "", "")
			p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1902", "connected", "", "")
			p.Want(call, "1900 connected, 1901 connected, 1903 connected")
			p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1900", "connected", "", "")
			p.Want(call, "")
		},
	} {
		for _, percent := range []float64{0, 100} { // whether BroadWorks holds the active call for another one isn't known
			t.Run(fmt.Sprintf("%s, %g%% not held", name, percent), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, linktest.BroadWorks, "n1")
					defer r.Close()
					r.Begin("n1")
					r.Fault(switchsim.Fault{Kind: "nohold", Percent: percent})
					script(linktest.Phones{Rig: r})
					c := r.State().Counters()
					if c.Unsynced != 0 || c.Illegal != 0 || c.Ambiguous != 0 {
						t.Errorf("unsynced %d, illegal %d, ambiguous %d", c.Unsynced, c.Illegal, c.Ambiguous)
					}
					r.Violations()
				})
			})
		}
	}
}

// What Xsi has no words for is refused, and so is what BroadWorks refuses, in CSTA's
// words.
func TestBroadWorksRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		p := linktest.Phones{Rig: r}
		p.Call("1900", "1901")
		p.Ask(fsmpb.Service_ANSWER_CALL, "1901", "alerting", "", "")
		call := p.CallAt("1900", "connected")
		conn := &fsmpb.Conn{Call: call, Device: "1900"}
		for _, c := range []struct {
			q    *fsmpb.Request
			want string
		}{
			{&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: conn}, "stateIncompatibility/noCallToAnswer"},
			{&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: conn}, "stateIncompatibility/noHeldCall"},
			{&fsmpb.Request{Service: fsmpb.Service_ESCAPE, First: conn}, "operation/serviceNotSupported"},
			{&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1900", Option: "ready"}, "operation/invalidAgentState"},
			{linktest.MakeCall("1900", "7777777"), "operation/invalidDestination"},
			{&fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: conn, Destination: "7777777"}, "operation/invalidDestination"},
		} {
			reply := r.Reply(r.Request(c.q), 5*time.Second)
			if got := reply.Category + "/" + reply.Value; got != c.want {
				t.Errorf("%v: %s, want %s", c.q.Service, got, c.want)
			}
		}
		p.Settle()
		p.Want(call, "1900 connected, 1901 connected") // it was taken back
	})
}

// After an Application Server's failover some calls live on and can't be controlled:
// the first request finds out, and the others are refused at once.
func TestBroadWorksCallsWithoutControl(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Agents = 40
		}, "n1")
		defer r.Close()
		r.Begin("n1")
		fill(r, stations(r), 20)
		r.Fault(switchsim.Fault{Kind: "failover", Server: 1, Percent: 100, Uncontrolled: 100})
		time.Sleep(5 * time.Second)
		r.Await(time.Minute, "compared", linktest.Ready)
		lost := map[string]string{}
		for _, u := range r.Sim.Xsi().Users {
			for _, c := range u.Calls {
				if c.Uncontrolled && c.State == "Active" {
					lost[u.Device] = c.Tracking
				}
			}
		}
		n := 0
		for device := range lost {
			d, _ := r.State().Device("sw", device)
			if c, _ := r.State().Call(d.Calls[0]); c.NoControl {
				continue // the other end was tried
			}
			q := &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: &fsmpb.Conn{Call: d.Calls[0], Device: device}}
			reply := r.Reply(r.Request(q), 5*time.Second)
			if got := reply.Category + "/" + reply.Value; got != "operation/requestIncompatibleWithConnection" {
				t.Errorf("the first request at %s: %s", device, got)
			}
			time.Sleep(time.Second)
			asked, _ := r.Asked("Hold")
			if c, _ := r.State().Call(d.Calls[0]); !c.NoControl {
				t.Errorf("call %d is not marked", c.Id)
			}
			r.Client(&fsmpb.ClientCommand{Invoke: 1, Body: &fsmpb.ClientCommand_Request{Request: q}})
			time.Sleep(time.Second)
			if again, _ := r.Asked("Hold"); again != asked {
				t.Errorf("BroadWorks was asked again about a call that it can't control")
			}
			n++
		}
		if n < 3 {
			t.Errorf("%d calls were tried", n)
		}
	})
}

func TestBroadWorksRefusalLeavesASurvivingCallUnderControl(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		fill(r, stations(r), 1)
		r.Fault(switchsim.Fault{Kind: "resync"})
		time.Sleep(5 * time.Second)
		var conn *fsmpb.Conn
		for _, device := range stations(r) {
			if d, _ := r.State().Device("sw", device); len(d.Calls) > 0 {
				conn = &fsmpb.Conn{Call: d.Calls[0], Device: device}
			}
		}
		if reply := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: conn}), 5*time.Second); reply.Value == "" {
			t.Fatal("an active call was retrieved")
		}
		time.Sleep(time.Second)
		if c, _ := r.State().Call(conn.Call); c.NoControl {
			t.Fatal("the call is marked as beyond control")
		}
		if reply := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: conn}), 5*time.Second); reply.Value != "" {
			t.Errorf("HoldCall failed with %s", reply.Value)
		}
	})
}
