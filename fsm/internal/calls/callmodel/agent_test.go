package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestAgentEvents(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Agent("agentloggedon", "7", "g2").Agent("agentloggedon", "7", "g1")
	r.Agent("agentworkingaftercall", "7", "g1").Agent("agentnotready", "7", "").Agent("agentloggedoff", "7", "g2")
	r.Agent("agentloggedoff", "7", "g2").Agent("agentready", "8", "")
	r.Want(`agent agentloggedon 7@g2 A
		agent agentloggedon 7@g1 A
		agent agentworkingaftercallevent 7@g1 A
		agent agentnotreadyevent 7@ A
		agent agentloggedoff 7@g2 A
		agent agentreadyevent 8@ A`)
	d, _ := fsmtest.Live(r.M).Device("pbx", "A")
	if len(d.Agents) != 2 || d.Agents[0].AgentId != "8" || d.Agents[1].Group != "g1" || d.Agents[1].State != fsmpb.AgentState_AGENT_NOT_READY {
		t.Errorf("agents %v", d.Agents)
	}
	// What is pending stays with the state.
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_BUSY_EVENT, Via: "A", AgentId: "7", Group: "g1",
		Pending: fsmpb.AgentState_AGENT_NOT_READY}}})
	d, _ = fsmtest.Live(r.M).Device("pbx", "A")
	if d.Agents[1].Pending != fsmpb.AgentState_AGENT_NOT_READY {
		t.Errorf("agents %v", d.Agents)
	}
}

func TestFeatureEvents(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Change("B", func(d *fsmpb.Device) { d.ServiceFrom = fsmpb.ServiceFrom_FROM_REGISTER })
	feature := func(typ, dev string, on bool, f *fsmpb.Forward) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmtest.EventType(r, typ), Via: dev, Device: dev, On: on, Forward: f}}})
	}
	for range 2 {
		feature("donotdisturb", "A", true, nil)
	}
	for range 2 {
		feature("forwarding", "A", false, &fsmpb.Forward{Type: "forwardBusy", On: true, Destination: "9"})
	}
	feature("forwarding", "A", false, &fsmpb.Forward{Type: "forwardBusy"})
	feature("outofservice", "A", false, nil)
	feature("outofservice", "B", false, nil) // registration decides there
	feature("backinservice", "A", false, nil)
	feature("donotdisturb", "Z", true, nil)
	r.Want(`feature donotdisturb A true
		feature forwarding A false forwardBusy>9
		feature forwarding A false forwardBusy>
		feature outofservice A false
		feature backinservice A false`)
	if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); !d.Dnd || len(d.Forwarding) != 0 || d.Service != fsmpb.ServiceState_IN_SERVICE {
		t.Errorf("device %v", d)
	}
}

func TestPrivateEvent(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Private{Private: &fsmpb.PrivateEvent{Via: "A", Private: []byte("x")}}})
	if recs := r.Seen(); len(recs) != 1 || string(recs[0].GetPrivate().GetPrivate()) != "x" {
		t.Errorf("records %v", recs)
	}
}

// An agent that says itself what it does is heard, and neither an event nor a snapshot of the
// switch undoes it.
func TestAgentsReport(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelSites)
	r.Agent("agentready", "8", "g1")
	r.Change("A", func(d *fsmpb.Device) { d.ServiceFrom = fsmpb.ServiceFrom_FROM_CLIENT })
	report := func(dn, agent string, s fsmpb.AgentState) string {
		t.Helper()
		res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_AgentReport{AgentReport: &fsmpb.AgentReport{Switch: "pbx", Device: dn, AgentId: agent, State: s}}})
		if res[0].Err == nil {
			return ""
		}
		return res[0].Err.Value
	}
	const ready, notReady, off = fsmpb.AgentState_AGENT_READY, fsmpb.AgentState_AGENT_NOT_READY, fsmpb.AgentState_AGENT_NULL
	for _, c := range []struct {
		dn    string
		state fsmpb.AgentState
		want  string
	}{
		{"A", ready, "invalidObjectState"}, // nobody is signed on
		{"A", off, ""},                     // nor does the switch's agent go
		{"A", fsmpb.AgentState_AGENT_BUSY, "invalidParameterValue"},
		{"B", ready, "requestIncompatibleWithObject"},
		{"Z", ready, "invalidDeviceID"},
	} {
		if got := report(c.dn, "7", c.state); got != c.want {
			t.Errorf("%s reports %v: %q, want %q", c.dn, c.state, got, c.want)
		}
	}
	r.Change("A", func(d *fsmpb.Device) { d.Service = fsmpb.ServiceState_IN_SERVICE })
	report("A", "7", ready)
	report("A", "7", ready)
	r.Agent("agentnotready", "7", "").Agent("agentloggedoff", "", "")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Began: r.Ordinal, CallsKnown: true, AgentsKnown: true}}})
	report("A", "7", notReady)
	r.Change("A", func(d *fsmpb.Device) { d.Service = fsmpb.ServiceState_SERVICE_OUT }) // the agent stays
	report("A", "7", off)
	r.Agent("agentready", "8", "g1") // now the switch's word counts again
	r.Want(`agent agentreadyevent 8@g1 A
		agent agentloggedoff 8@g1 A
		agent agentloggedon 7@ A
		agent agentreadyevent 7@ A
		agent agentnotreadyevent 7@ A
		agent agentloggedoff 7@ A
		agent agentreadyevent 8@g1 A`)
}
