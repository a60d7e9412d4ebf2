package journal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func describeAgent(a *fsmpb.Agent, startMS int64) string {
	text := fmt.Sprintf("%s since %d", strings.TrimPrefix(a.State.String(), "AGENT_"), (a.SinceMs-startMS)/1000)
	if a.Unavailable {
		text += " unavailable"
	}
	for _, m := range a.Queues {
		if text += " " + m.Queue; m.Paused {
			text += ":paused:" + m.Reason
		}
	}
	return text
}

func TestAgentFollowsItsCallsServiceAndQueues(t *testing.T) {
	r := subscribed(t)
	start, seen := r.Now, uint64(0)
	agent := func(e *fsmpb.AgentEvent) func() {
		e.Device, e.AgentId = "A", "ada"
		return func() { r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: e}}) }
	}
	service := func(typ fsmpb.EventType) func() {
		return func() {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Device: "A"}}})
		}
	}
	call := func(line string) func() { return func() { r.Say(line) } }
	queues := func(items ...*fsmpb.Membership) *fsmpb.Memberships { return &fsmpb.Memberships{Items: items} }
	for i, step := range []struct {
		do   func()
		want []string
	}{
		0: {agent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Queues: queues(&fsmpb.Membership{Queue: "Q"})}), []string{"READY since 0 Q"}},
		1: {call("A: Delivered x/A calling=55 called=A"), nil},
		2: {call("A: Established x/A"), []string{"BUSY since 2 Q"}},
		3: {agent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_BUSY_EVENT}), nil},
		4: {agent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT}), nil},
		5: {call("A: ConnectionCleared x/A"), []string{"READY since 5 Q"}},
		6: {agent(&fsmpb.AgentEvent{Queues: queues(&fsmpb.Membership{Queue: "R", Paused: true, Reason: "lunch"}, &fsmpb.Membership{Queue: "Q"})}),
			[]string{"READY since 5 Q R:paused:lunch"}},
		7:  {service(fsmpb.EventType_OUT_OF_SERVICE), []string{"NOT_READY since 7 unavailable Q R:paused:lunch"}},
		8:  {service(fsmpb.EventType_BACK_IN_SERVICE), []string{"READY since 8 Q R:paused:lunch"}},
		9:  {agent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_NOT_READY_EVENT, Reason: "away"}), []string{"NOT_READY since 9 Q:paused:away R:paused:lunch"}},
		10: {call("A: Originated y/A calling=A called=55"), nil},
		11: {agent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_OFF}), []string{"STATE_UNKNOWN since 11"}},
	} {
		r.Now = start + int64(i)*1000
		step.do()
		var got []string
		for x := range r.M.View().JournalAfter("pbx", seen) {
			if seen = x.Number; fsm.EventOf(x).Agent != nil {
				got = append(got, describeAgent(fsm.EventOf(x).Agent, start))
			}
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("step %d: events %q, want %q", i, got, step.want)
		}
	}
}

func TestRemovedDeviceLogsItsAgentsOff(t *testing.T) {
	for _, c := range []struct {
		level uint32
		want  []string
	}{{14, nil}, {15, []string{"A ada Q logged on: false", "A ada R logged on: false"}}} {
		r := subscribed(t)
		r.Raise(c.level)
		r.Agent("AgentReady", "ada", "Q")
		r.Agent("AgentReady", "ada", "R")
		r.Change("A", func(d *fsmpb.Device) { d.Monitors = 0 })
		j, _ := r.M.View().Journal("pbx")
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"A"}}}})
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A"}}})
		if d, ok := r.M.View().Device("pbx", "A"); ok {
			t.Fatalf("level %d: the device remains: %v", c.level, d)
		}
		var got []string
		for x := range r.M.View().JournalAfter("pbx", j.Events.Last) {
			e := fsm.EventOf(x)
			got = append(got, fmt.Sprintf("%s %s %s logged on: %t", e.Device, e.Agent.GetAgentId(), e.Agent.GetGroup(), e.Agent.GetLoggedOn()))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("level %d: events %q, want %q", c.level, got, c.want)
		}
	}
}

func TestUpgradeTakesTheAgentsAsTheyAre(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(12)
	r.Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	r.Agent("AgentReady", "ada", "Q")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "B"}}})
	r.Change("B", func(d *fsmpb.Device) { d.Service = fsmpb.ServiceState_SERVICE_OUT })
	r.Now += 5000
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	v := r.M.View()
	d, _ := v.Device("pbx", "A")
	j, _ := v.Journal("pbx")
	if agents := v.JournalAgents(d); len(agents) != 1 || describeAgent(agents[0], r.Now) != "READY since 0 Q" || j.Events.Last != 3 || j.CoveredMs != r.Now {
		t.Errorf("agents %v, journal %v", agents, j)
	}
	for x := range v.JournalAfter("pbx", 2) {
		if e := fsm.EventOf(x); e.Device != "B" || describeAgent(e.Agent, r.Now) != "NOT_READY since 0 unavailable" {
			t.Errorf("the event of the corrected agent is %v", e)
		}
	}
}
