package links

import (
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A node that restarts during an alternated consultation leads as if it had not, whether it first stands
// by or finds no leader.
func TestAsteriskRestartDuringConsultation(t *testing.T) {
	for name, standsBy := range map[string]bool{"rolling": true, "all at once": false} {
		t.Run(name, func(t *testing.T) {
			onSwitch(t, "asterisk", func(t *testing.T, r *router) {
				at := func(call uint64) *fsmpb.Conn { return &fsmpb.Conn{Call: call, Device: "1900"} }
				call := r.do(switchsim.Move{Action: "dial", Device: "1900", To: "+19005550001"})
				time.Sleep(time.Second)
				r.do(switchsim.Move{Action: "answer", Device: "+19005550001", Call: call})
				time.Sleep(time.Second)
				first := r.callAt("1900", "connected")
				second := r.asks("", &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: at(first), Destination: "1901"}).GetConnection().GetCall()
				r.do(switchsim.Move{Action: "answer", Device: "1901"})
				time.Sleep(time.Second)
				r.asks("", &fsmpb.Request{Service: fsmpb.Service_ALTERNATE_CALL, First: at(second), Second: at(first)})
				time.Sleep(time.Second)
				events := r.callEvents()
				if !standsBy {
					r.nodes["n1"].kill()
				}
				r.nodes["n2"].restart()
				time.Sleep(2 * time.Second)
				if standsBy {
					r.nodes["n1"].kill()
				}
				r.leads("n2")
				time.Sleep(time.Second)
				if got := r.callEvents(); !slices.Equal(got, events) {
					t.Errorf("the restart caused %q", got[len(events):])
				}
				r.asks("", &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: at(first), Second: at(second)})
				time.Sleep(time.Second)
				r.want(first, "")
				r.want(second, "1900 connected, 1901 connected")
				r.allInLine()

				r.do(switchsim.Move{Action: "clear", Device: "1901"})
				time.Sleep(time.Minute)
				if notes := slices.Collect(r.state().Notes("sw")); len(notes) != 1 {
					t.Errorf("without calls, the notes are %v", notes)
				}
			})
		})
	}
}

// While a node of the release may be a member, no fact carries notes. They begin with the level.
func TestAsteriskNotesNeedTheirLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRigAt(t, fsm.LevelNotes-1, asterisk, "n1")
		defer r.close()
		r.nodes["n1"].start()
		r.begin("n1")
		r.do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		time.Sleep(time.Second)
		if notes := slices.Collect(r.state().Notes("sw")); len(notes) != 0 || r.state().CallCount() != 1 {
			t.Errorf("%d calls, and the notes %v", r.state().CallCount(), notes)
		}
		r.raise(fsm.LevelNotes)
		r.do(switchsim.Move{Action: "inbound", Device: "+19005551901", To: "1901"})
		time.Sleep(time.Second)
		if notes := slices.Collect(r.state().Notes("sw")); len(notes) != 2+4+1 {
			t.Errorf("two calls of two channels have the notes %v", notes)
		}
	})
}

func TestAsteriskLinksToDifferentServers(t *testing.T) {
	for name, differ := range map[string]bool{"one server": false, "two servers": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, asterisk, "n1")
				defer r.close()
				preferred := &fsmpb.Link{Name: "l1", Switch: "sw", Address: "switch:1", Priority: 2, Disabled: true}
				if differ {
					preferred.Address = "other:1"
					port, err := r.net.Listen(preferred.Address)
					if err != nil {
						t.Fatal(err)
					}
					o := switchsim.Options{Options: model.Options{Seed: 7, Agents: 12, Queues: 2, Manual: 10}}
					o.AMI.Ports, o.AMI.User = []net.Listener{port}, "cti"
					other, err := switchsim.New(o)
					if err != nil {
						t.Fatal(err)
					}
					r.work.Go(func() { _ = other.Run(r.ctx) })
				}
				put := func() { r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: preferred}}}) }
				put()
				r.nodes["n1"].start()
				r.begin("n1")
				r.do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
				r.do(switchsim.Move{Action: "answer", Device: "1900"})
				preferred.Disabled = false
				put()
				time.Sleep(90 * time.Second)
				sw, _ := r.state().Switch("sw")
				if failedBack := sw.Link == "l1"; failedBack == differ || r.state().CallCount() != 1 {
					t.Errorf("link %s is active, with %d calls", sw.Link, r.state().CallCount())
				}
				for _, link := range []string{"l1", "l2"} {
					if report := r.nodes["n1"].link(link).LastError; strings.HasPrefix(report, driver.DifferentServers) != differ {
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
			defer r.close()
			var queues []string
			for d := range r.state().Devices("sw") {
				if d.Kind == fsmpb.DeviceKind_ACD {
					queues = append(queues, d.Id)
				}
			}
			for _, x := range [][2]string{{"loggedOff", ""}, {"loggedOn", queues[0]}, {state, ""}, {"loggedOn", queues[1]}, {"loggedOff", queues[0]}} {
				if got := r.reply(r.request(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: x[0], Group: x[1]}), 6*time.Second); got.GetValue() != "" {
					t.Errorf("%s: %v", x, got)
				}
				time.Sleep(time.Second)
			}
			if d, _ := r.state().Device("sw", "1000"); len(d.Agents) != 1 || d.Agents[0].State != want {
				t.Errorf("%s: %v", state, d.Agents)
			}
		})
	}
}
