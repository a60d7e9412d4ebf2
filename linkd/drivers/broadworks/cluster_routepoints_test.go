package broadworks_test

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// An agent's call stays at the route point until it is answered, and comes back if it is declined.
func TestBroadWorksDistributes(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		route := r.Arrives("+19005550001")
		r.Selects(route, "1000")
		time.Sleep(100 * time.Millisecond)
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: route.Call, Device: "1000"}})
		r.Hears(200*time.Millisecond, "reroute")
		r.Selects(route, "1001")
		r.Hears(10*time.Second, "used 1001, end")
		r.Want(route.Call, "+19005550001 connected, 1001 connected")
		if asked, done := r.Asked("Distribute"); asked != 2 || done != 2 {
			t.Errorf("Distribute was requested %d times and done %d times", asked, done)
		}
	})
}

func TestBroadWorksRoutesAfterServerFailover(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		fail := func(percentKept float64) {
			for server := range 2 {
				r.Fault(switchsim.Fault{Kind: "failover", Server: server + 1, Percent: percentKept})
			}
		}
		route := r.Arrives("+19005550001")
		fail(100)
		r.Hears(4*time.Second, "")
		r.Selects(route, "1901")
		r.Hears(time.Second, "used 1901, end")
		r.Do(switchsim.Move{Action: "clear", Device: "+19005550001"})

		r.Arrives("+19005550002")
		before := r.State().Counters().Unsynced
		fail(0)
		r.Hears(4*time.Second, "end invalidCallID")
		if r.State().Counters().Unsynced == before {
			t.Error("no record 37205 for the lost call")
		}
	})
}

func TestBroadWorksAgentCodesAndHotDesks(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		set := func(device, agent, state, reason string) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: device, AgentId: agent, Option: state, Reason: reason}
		}
		r.Asks("", set("1000", "", "notReady", "12"))
		time.Sleep(time.Second)
		if d, _ := r.State().Device("sw", "1000"); d.Agents[0].Reason != "12" {
			t.Errorf("agents: %v", d.Agents)
		}
		r.Asks("", set("1000", "", "loggedOff", ""))
		r.Asks("", set("1001", "", "loggedOff", ""))
		r.Asks("", set("1900", "1000", "loggedOn", ""))
		r.Asks("invalidAgentState", set("1900", "1001", "loggedOn", ""))
		r.Asks("", set("1900", "1000", "loggedOff", ""))
		r.Asks("", set("1900", "1001", "loggedOn", ""))
		r.Asks("invalidAgentIdentifier", set("1900", "nobody", "loggedOn", ""))
	})
}
