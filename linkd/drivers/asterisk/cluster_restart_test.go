package asterisk_test

import (
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A node that restarts during an alternated consultation leads as if it had not, whether it first stands
// by or finds no leader.
func TestAsteriskRestartDuringConsultation(t *testing.T) {
	for name, standsBy := range map[string]bool{"rolling": true, "all at once": false} {
		t.Run(name, func(t *testing.T) {
			linktest.OnSwitch(t, "asterisk", func(t *testing.T, r *linktest.Router) {
				at := func(call uint64) *fsmpb.Conn { return &fsmpb.Conn{Call: call, Device: "1900"} }
				call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+19005550001"})
				time.Sleep(time.Second)
				r.Do(switchsim.Move{Action: "answer", Device: "+19005550001", Call: call})
				time.Sleep(time.Second)
				first := r.CallAt("1900", "connected")
				second := r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: at(first), Destination: "1901"}).GetConnection().GetCall()
				r.Do(switchsim.Move{Action: "answer", Device: "1901"})
				time.Sleep(time.Second)
				r.Asks("", &fsmpb.Request{Service: fsmpb.Service_ALTERNATE_CALL, First: at(second), Second: at(first)})
				time.Sleep(time.Second)
				events := callEvents(r.Rig)
				if !standsBy {
					r.Nodes["n1"].Kill()
				}
				r.Nodes["n2"].Restart()
				time.Sleep(2 * time.Second)
				if standsBy {
					r.Nodes["n1"].Kill()
				}
				r.Leads("n2")
				time.Sleep(time.Second)
				if got := callEvents(r.Rig); !slices.Equal(got, events) {
					t.Errorf("the restart caused %q", got[len(events):])
				}
				r.Asks("", &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: at(first), Second: at(second)})
				time.Sleep(time.Second)
				r.Want(first, "")
				r.Want(second, "1900 connected, 1901 connected")
				r.AllInLine()

				r.Do(switchsim.Move{Action: "clear", Device: "1901"})
				time.Sleep(time.Minute)
				if notes := slices.Collect(r.State().Notes("sw")); len(notes) != 1 {
					t.Errorf("without calls, the notes are %v", notes)
				}
			})
		})
	}
}

func TestAsteriskStoresEachCallAndChannel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "n1")
		defer r.Close()
		r.Nodes["n1"].Start()
		r.Begin("n1")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005551901", To: "1901"})
		time.Sleep(time.Second)
		if notes := slices.Collect(r.State().Notes("sw")); len(notes) != 2+4+1 {
			t.Errorf("two calls of two channels have the notes %v", notes)
		}
	})
}

func TestAsteriskLinksToDifferentServers(t *testing.T) {
	for name, differ := range map[string]bool{"one server": false, "two servers": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, linktest.Asterisk, "n1")
				defer r.Close()
				preferred := &fsmpb.Link{Name: "l1", Switch: "sw", Address: "switch:1", Priority: 2, Disabled: true}
				if differ {
					preferred.Address = "other:1"
					port, err := r.Net.Listen(preferred.Address)
					if err != nil {
						t.Fatal(err)
					}
					o := switchsim.Options{Seed: 7, Agents: 12, Queues: 2, Manual: 10}
					o.AMI.Ports, o.AMI.User = []net.Listener{port}, "cti"
					other, err := switchsim.New(o)
					if err != nil {
						t.Fatal(err)
					}
					r.Work.Go(func() { _ = other.Run(r.Context) })
				}
				put := func() { r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: preferred}}}) }
				put()
				r.Nodes["n1"].Start()
				r.Begin("n1")
				r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
				r.Do(switchsim.Move{Action: "answer", Device: "1900"})
				preferred.Disabled = false
				put()
				time.Sleep(90 * time.Second)
				sw, _ := r.State().Switch("sw")
				if failedBack := sw.Link == "l1"; failedBack == differ || r.State().CallCount() != 1 {
					t.Errorf("link %s is active, with %d calls", sw.Link, r.State().CallCount())
				}
				for _, link := range []string{"l1", "l2"} {
					if report := r.Nodes["n1"].Link(link).LastError; strings.HasPrefix(report, driver.DifferentServers) != differ {
						t.Errorf("link %s reports %q", link, report)
					}
				}
			})
		})
	}
}

func TestAsteriskAgentKeepsItsStateInASecondQueue(t *testing.T) {
	for state, want := range map[string]fsmpb.AgentState{"ready": fsmpb.AgentState_AGENT_READY, "notReady": fsmpb.AgentState_AGENT_NOT_READY} {
		synctest.Test(t, func(t *testing.T) {
			r := installed(t, 0, "n1")
			defer r.Close()
			var queues []string
			for d := range r.State().Devices("sw") {
				if d.Kind == fsmpb.DeviceKind_ACD {
					queues = append(queues, d.Id)
				}
			}
			for _, x := range [][2]string{{"loggedOff", ""}, {"loggedOn", queues[0]}, {state, ""}, {"loggedOn", queues[1]}, {"loggedOff", queues[0]}} {
				if got := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: x[0], Group: x[1]}), 6*time.Second); got.GetValue() != "" {
					t.Errorf("%s: %v", x, got)
				}
				time.Sleep(time.Second)
			}
			if d, _ := r.State().Device("sw", "1000"); len(d.Agents) != 1 || d.Agents[0].State != want {
				t.Errorf("%s: %v", state, d.Agents)
			}
		})
	}
}
