package broadworks_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// wantAgents checks a device's agents and forwardings.
func wantAgents(r *linktest.Rig, device, want string) {
	r.T.Helper()
	time.Sleep(time.Second)
	d, _ := r.State().Device("sw", device)
	var got []string
	for _, a := range d.Agents {
		got = append(got, fmt.Sprintf("%s/%s %s", a.AgentId, a.Group, strings.TrimPrefix(a.State.String(), "AGENT_")))
	}
	for _, f := range d.Forwarding {
		got = append(got, f.Type+" "+f.Destination)
	}
	if strings.Join(got, ", ") != want {
		r.T.Errorf("device %s has %q, want %q", device, got, want)
	}
}

// Xsi §4.2.4.6: the event package list is from release 23.
func TestBroadWorksSubscribesToEachPackageBeforeRelease23(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &linktest.Router{Rig: linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.Release, o.Xsi.SubscriptionExpires, o.Agents = 22, 200, 2
		}, "n1", "n2")}
		defer r.Close()
		r.Begin("n1")
		check := func(state, want string) {
			t.Helper()
			r.Do(switchsim.Move{Action: "agent", Device: "1000", State: state})
			wantAgents(r.Rig, "1000", want)
			n := 0
			for _, s := range r.Sim.Xsi().Subscriptions {
				if s.Target == "1000@pbx.example" {
					n++
				}
			}
			if n != 6 {
				t.Errorf("%d subscriptions, want one per package", n)
			}
		}
		wantAgents(r.Rig, "1000", "1000/ READY")
		check("notReady", "1000/ NOT_READY")
		r.Script()
		made := r.Sim.Xsi().Counters.Subscribed
		r.Failover("n1", "n2")
		check("ready", "1000/ READY")
		time.Sleep(220 * time.Second) // beyond their lifetime
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SET_FORWARDING, Device: "1000", On: true, Destination: "1001"})
		check("notReady", "1000/ NOT_READY, forwardImmediate 1001")
		if x := r.Sim.Xsi().Counters; x.Subscribed != made || x.Expired != 0 || r.State().Counters().Unsynced != 0 {
			t.Errorf("%d subscriptions made again, %d expired, %d corrections", x.Subscribed-made, x.Expired, r.State().Counters().Unsynced)
		}
		r.Fault(switchsim.Fault{Kind: "forgetsubscription", Device: "1000"})
		time.Sleep(70 * time.Second)
		check("ready", "1000/ READY, forwardImmediate 1001")
		r.CompareXsi()
		r.Unmonitor("1000")
		for _, s := range r.Sim.Xsi().Subscriptions {
			if s.Target == "1000@pbx.example" {
				t.Errorf("subscription to %v outlives its monitor", s.Packages)
			}
		}
		r.Violations()
	})
}

// withConnector runs a test with genesys_connector.
func withConnector(t *testing.T, release int, test func(*linktest.Router)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { linktest.BroadWorks(o); o.Xsi.Release, o.Agents = release, 2 }, "n1", "n2")
		defer r.Close()
		r.Configure("hoteling", "true")
		r.Configure("genesys_connector", "true")
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("n1")
		test(&linktest.Router{Rig: r})
		r.Violations()
	})
}

func TestConnectorReportsQueues(t *testing.T) {
	withConnector(t, 24, func(r *linktest.Router) {
		move := func(state, group string) {
			r.Do(switchsim.Move{Action: "agent", Device: "1902", State: state, Group: group})
		}
		move("loggedOn", "7000")
		move("ready", "")
		wantAgents(r.Rig, "1902", "1902/ READY, 1902/7000 READY")
		move("loggedOn", "7001")
		wantAgents(r.Rig, "1902", "1902/ READY, 1902/7000 READY, 1902/7001 READY")
		r.News()
		r.Failover("n1", "n2")
		time.Sleep(time.Second)
		for _, rec := range r.News() {
			if rec.GetAgent() != nil {
				t.Errorf("the failover caused %v", rec.GetAgent())
			}
		}
		move("loggedOff", "7000")
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1902", Group: "7001", Option: "notReady"})
		wantAgents(r.Rig, "1902", "1902/ NOT_READY, 1902/7001 NOT_READY")
		move("loggedOff", "")
		wantAgents(r.Rig, "1902", "")
	})
}

func TestConnectorReportsAGuestAtItsHost(t *testing.T) {
	for _, release := range []int{22, 24} {
		t.Run(fmt.Sprint("release ", release), func(t *testing.T) {
			withConnector(t, release, func(r *linktest.Router) {
				set := func(want, device, agent, state string) {
					t.Helper()
					r.Asks(want, &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: device, AgentId: agent, Option: state})
				}
				takesCall := func(dialled string) {
					t.Helper()
					r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: dialled})
					time.Sleep(time.Second)
					at := &fsmpb.Conn{Call: r.CallAt("1900", "alerting"), Device: "1900"}
					r.Asks("", &fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: at})
					time.Sleep(time.Second)
					r.Want(at.Call, "+19005550001 connected, 1900 connected")
					r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: at})
				}
				r.Unmonitor("1901")
				set("invalidAgentIdentifier", "1900", "nobody", "loggedOn")
				set("", "1900", "1901", "loggedOn")
				wantAgents(r.Rig, "1900", "1901/ NOT_READY, 1901/7001 NOT_READY, forwardImmediate 1901")
				set("invalidAgentState", "1900", "1902", "loggedOn")
				set("invalidAgentState", "1903", "1901", "loggedOn")
				takesCall("1900")
				r.Failover("n1", "n2")
				set("", "1900", "", "ready")
				wantAgents(r.Rig, "1900", "1901/ READY, 1901/7001 READY, forwardImmediate 1901")
				takesCall("1901")
				set("", "1900", "", "loggedOff")
				wantAgents(r.Rig, "1900", "")
				takesCall("1900")

				set("", "1900", "1902", "loggedOn") // a monitored DN, which signs out at the phone
				takesCall("1902")
				r.Do(switchsim.Move{Action: "agent", Device: "1902", State: "loggedOff"})
				wantAgents(r.Rig, "1900", "")
				r.Await(2*time.Minute, "the guest is monitored again", func(v *fsm.State) bool { d, _ := v.Device("sw", "1902"); return v.Reported(d) })
				takesCall("1900")
			})
		})
	}
}

// The server has one subscription for a user, so that of the guest's own DN would replace the host's.
func TestGuestLogsOnAtAHostWhileItsOwnMonitorStarts(t *testing.T) {
	for _, release := range []int{22, 24} {
		t.Run(fmt.Sprint("release ", release), func(t *testing.T) {
			withConnector(t, release, func(r *linktest.Router) {
				r.Unmonitor("1902")
				r.Nodes["n1"].Lag(10 * time.Millisecond)
				r.Fault(switchsim.Fault{Kind: "slow", DelayMS: 400})
				start := &fsmpb.StartMonitor{Device: "1902", Filter: ^uint64(0)}
				r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: start}})
				time.Sleep(100 * time.Millisecond)
				r.Fault(switchsim.Fault{Kind: "slow"})
				r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1900", AgentId: "1902", Option: "loggedOn"})
				time.Sleep(time.Second)
				r.Do(switchsim.Move{Action: "agent", Device: "1902", State: "ready"})
				wantAgents(r.Rig, "1900", "1902/ READY, 1902/7000 READY, forwardImmediate 1902")
				r.Do(switchsim.Move{Action: "agent", Device: "1902", State: "loggedOff"})
				wantAgents(r.Rig, "1900", "")
			})
		})
	}
}
