package asterisk_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
)

// installed starts a rig whose Asterisk has a set-up, with the aliases that it needs. n1 leads.
func installed(t *testing.T, setup amiface.Setup, nodes ...string) *linktest.Rig {
	r := linktest.NewUnstarted(t, func(o *switchsim.Options) { linktest.Asterisk(o); o.AMI.Setup = setup }, nodes...)
	var devices []*fsmpb.DeviceSetup
	for d := range r.State().Devices("sw") {
		aliases := []string{"desk-" + d.Id, "99" + d.Id}
		if d.Kind == fsmpb.DeviceKind_ACD {
			aliases = []string{"queue-" + d.Id}
		}
		devices = append(devices, &fsmpb.DeviceSetup{Id: d.Id, Kind: d.Kind, Aliases: aliases})
	}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: devices}}})
	for _, id := range nodes {
		r.Nodes[id].Start()
	}
	r.Begin("n1")
	return r
}

func resyncAll(r *linktest.Rig) {
	r.T.Helper()
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "test"}}})
	r.Await(5*time.Second, "the resync", func(v *fsm.State) bool { return v.UnverifiedCount() == 0 })
}

// Under traffic, in any set-up, neither a resync nor a failover finds anything to repair.
func TestAsteriskSetups(t *testing.T) {
	for _, names := range short.First([]string{"chan-sip aliases apps local-members subroutine late-hangup", "numeric-trunk early-media aliases", "dahdi apps"}) {
		t.Run(names, func(t *testing.T) {
			setup, err := amiface.ParseSetup(strings.Fields(names)...)
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				r := installed(t, setup, "n1", "n2")
				defer r.Close()
				r.Sim.SetRate(4)
				leader, parts := "n1", 0
				for _, next := range []string{"n2", "n1", "n2"} {
					time.Sleep(8 * time.Second)
					resyncAll(r)
					parts += compareAMI(r)
					before := r.Epoch()
					r.Nodes[leader].Kill()
					r.Nodes[next].Lead()
					r.Await(5*time.Second, "everything is compared", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
					r.Revive(leader)
					leader = next
					if parts += compareAMI(r); t.Failed() {
						return
					}
				}
				if r.AllInLine(); parts < 50 || r.State().Counters().StuckCleared != 0 {
					t.Errorf("%d connections compared, %d cleared as stuck", parts, r.State().Counters().StuckCleared)
				}
			})
		})
	}
}

// Requests name DNs and reach Asterisk with its own names. Members that change without events are
// found after a reload.
func TestAsteriskAgentRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := installed(t, amiface.Aliases|amiface.LocalMembers|amiface.Reloads, "n1")
		defer r.Close()
		ask := func(state, group string) string {
			got := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: state, Group: group}), 6*time.Second)
			time.Sleep(time.Second)
			return got.GetValue()
		}
		d, _ := r.State().Device("sw", "1000")
		if !r.LoggedOn("1000") {
			t.Fatalf("not an agent: %v", d)
		}
		var group string
		for _, a := range r.Sim.Truth().Agents {
			if a.Device == "1000" {
				group = a.Groups[0].Group
			}
		}
		if got := ask("loggedOn", group); got != "invalidAgentState" {
			t.Errorf("a second logon gave %q", got)
		}
		if n, _ := r.Asked("QueueAdd"); n != 0 {
			t.Error("a second member was added")
		}
		for _, x := range []struct {
			state, group string
			on           bool
		}{{"notReady", group, true}, {"loggedOff", "", false}, {"loggedOn", group, true}} {
			if got := ask(x.state, x.group); got != "" || r.LoggedOn("1000") != x.on {
				t.Errorf("%s: %q, logged on: %t", x.state, got, r.LoggedOn("1000"))
			}
		}
	})
}

// Asterisk drops a caller that is sent to an extension it does not have, so the request is refused.
func TestAsteriskUnknownDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := installed(t, amiface.Aliases, "n1")
		defer r.Close()
		p := linktest.Phones{Rig: r}
		call := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), 6*time.Second).GetDone().GetConnection().GetCall()
		time.Sleep(time.Second)
		refused := func(s fsmpb.Service, parties string) {
			t.Helper()
			q := &fsmpb.Request{Service: s, First: &fsmpb.Conn{Call: call, Device: "1901"}, Destination: "4444"}
			if got := r.Reply(r.Request(q), 6*time.Second); got.GetValue() != "invalidDestination" {
				t.Errorf("%v: %v", s, got)
			}
			time.Sleep(time.Second)
			p.Want(call, parties)
		}
		refused(fsmpb.Service_DEFLECT_CALL, "1900 connected, 1901 alerting")
		r.Do(switchsim.Move{Action: "answer", Device: "1901"})
		time.Sleep(time.Second)
		refused(fsmpb.Service_SINGLE_STEP_TRANSFER, "1900 connected, 1901 connected")
		redirects, _ := r.Asked("Redirect")
		if transfers, _ := r.Asked("BlindTransfer"); redirects+transfers != 0 {
			t.Errorf("%d redirects and %d transfers were sent", redirects, transfers)
		}
	})
}

// Three idle nodes add a few lines a minute to Asterisk's verbose log, and still prove that events arrive.
func TestAsteriskVerboseLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := installed(t, 0, "n1", "n2", "n3")
		defer r.Close()
		time.Sleep(10 * time.Second)
		before, epoch := r.Sim.AMI().VerboseLines, r.Epoch()
		time.Sleep(2 * time.Minute)
		if n := r.Sim.AMI().VerboseLines - before; n < 2 || n > 10 || r.Epoch() != epoch {
			t.Errorf("%d lines in two minutes; epoch %d, was %d", n, r.Epoch(), epoch)
		}
	})
}
