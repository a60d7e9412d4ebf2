package sessions_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

var everything = &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Filter: 1}

// While a client monitors everything, all provisioned devices are watched, those too that come
// later; and for the release time after that.
func TestMonitorOnEverything(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelCisco })
	c, other := r.Connect("all", "a"), r.Connect("desk", "b")
	other.Start(&fsmpb.StartMonitor{Device: "2000"}) // isn't provisioned
	r.Take()
	unwatched := func(what string, want ...string) {
		t.Helper()
		if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, want) {
			t.Errorf("%s: to be monitored or released are %v, want %v", what, got, want)
		}
	}
	unwatched("before", "2000")
	x := c.Start(everything)
	if got := r.Replies(); len(got) != 1 || got[0].GetMonitor().GetXref() != x || got[0].GetMonitor().Existing {
		t.Errorf("answer %v, want one that doesn't wait for the switch, and knows no calls yet", got)
	}
	unwatched("monitored", "1000", "1001", "1002", "2000")
	r.Devices("1003")
	unwatched("another device", "1000", "1001", "1002", "1003", "2000")
	for _, d := range []string{"1000", "1001", "1002", "1003", "2000"} {
		r.Monitored(d)
	}
	unwatched("all are up")
	y := other.Start(everything)
	c.Stop(x)
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs)
	unwatched("another client has one")
	other.Stop(y)
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs - 1)
	other.Stop(other.Start(everything)) // which begins the time anew
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs - 1)
	unwatched("nobody has one, for a moment")
	r.Wait(1)
	unwatched("nobody has one", "1000", "1001", "1002", "1003")
}

func TestMonitorOnEverythingIsRefused(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewStand(t)
	c := r.Connect("all", "a")
	r.Take()
	refused := func(what string, m *fsmpb.StartMonitor, want string) {
		t.Helper()
		c.Start(m)
		if got := r.Replies(); len(got) != 1 || got[0].Value != want {
			t.Errorf("%s: %v, want %s", what, got, want)
		}
	}
	refused("below its feature level", everything, "invalidMonitorObject")
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelCisco })
	// Else who may monitor one device could hear of all.
	refused("with a device", &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Device: "1000"}, "invalidMonitorObject")
	refused("with a call", &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Call: 1}, "invalidMonitorObject")
	refused("nothing", &fsmpb.StartMonitor{}, "invalidMonitorObject")
	r.In(func(t *machine.Layers) { t.Store.Writers().Switches.Put(&fsmpb.Switch{Name: "pbx"}) })
	refused("without a link", everything, "") // it hears when there is one
}

// A client that comes back claims its monitor, and is told from where it was.
func TestMonitorOnEverythingIsClaimed(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelCisco })
	c := r.Connect("all", "a")
	x := c.Start(everything)
	at := c.Progress()
	again := r.Attach(c.Session, "b")
	r.Take()
	if got := again.Start(everything); got != x {
		t.Errorf("monitor %d, want the old one, %d", got, x)
	}
	if m := r.Replies()[0].GetMonitor(); !m.Resumed || fsm.PositionOf(m.ResumeFrom) != at {
		t.Errorf("answer %v, want it resumed from %v", m, at)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs)
	if sw, _ := r.M.View().Switch("pbx"); sw.Watched {
		t.Error("the devices are watched without a client")
	}
}

// Calls are followed at devices that nobody monitors by themselves, and their end is told. What
// nobody follows any more ends when the time is over, whether the switch can be reached or not.
func TestCallsOfEverything(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Change("A", func(d *fsmpb.Device) { d.Monitors = 0 })
	r.Change("B", func(d *fsmpb.Device) { d.Monitors = 0 })
	r.Txn().Devices.WatchAll("pbx")
	r.Say(`B: Delivered x/B calling=A called=B
		B: ConnectionCleared x/B
		A: ConnectionCleared x/A`)
	r.Want(r.SinceLevel(fsm.LevelMembers, "1 originated* A | A=connected") + `1 delivered B | A=connected B=alerting
		1 connectioncleared B | A=connected B=null
		1 connectioncleared A | A=null
		1 callcleared`)
	r.Say(`B: Delivered y/B calling=A called=B`).Seen()
	x := r.Txn()
	x.Devices.EditEach("pbx", func(*fsmpb.Device) bool { return true }, func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
	x.Devices.Release("pbx")
	for _, d := range fsm.Due(r.M.View(), r.Now) {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	r.WantCalls("")
}

// What an agent will be when its call ends is kept, though the switch says it in its answer alone, and
// outlasts the link.
func TestPendingAgentStateIsKept(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCisco)
	r.Agent("agentbusy", "7", "g1").Agent("agentbusy", "7", "g2").Seen()
	done := func() {
		x := r.Txn()
		id := x.Intents.Add(&fsmpb.Intent{Switch: "pbx", Request: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "A", Group: "g1", Option: "notReady"}}, 0)
		x.Intents.Outcome(x.Txn.Links.At(r.Link), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Option: "agentNotReady"})
	}
	pending := func(what string) {
		t.Helper()
		d, _ := r.M.View().Device("pbx", "A")
		if d.Agents[0].Pending != fsmpb.AgentState_AGENT_NOT_READY || d.Agents[1].Pending != 0 {
			t.Errorf("%s: %v", what, d.Agents)
		}
	}
	done()
	r.Want(`agent agentbusyevent 7@g1 A`)
	pending("answered")
	done()
	r.Want(``)
	r.Claim("two")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", CallsKnown: true, AgentsKnown: true, Agents: []*fsmpb.Agent{
		{AgentId: "7", Group: "g1", State: fsmpb.AgentState_AGENT_BUSY, LoggedOn: true}, {AgentId: "7", Group: "g2", State: fsmpb.AgentState_AGENT_BUSY, LoggedOn: true}}}}})
	pending("on another link")
}
