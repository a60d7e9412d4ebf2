package fsm

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

var everything = &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Filter: 1}

// While a client monitors everything, all provisioned devices are watched, those too that come
// later; and for the release time after that.
func TestMonitorOnEverything(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) { t.level = LevelCisco })
	c, other := r.connect("all", "a"), r.connect("desk", "b")
	other.start(&fsmpb.StartMonitor{Device: "2000"}) // isn't provisioned
	r.take()
	unwatched := func(what string, want ...string) {
		t.Helper()
		if got := unwatchedOf(r); !slices.Equal(got, want) {
			t.Errorf("%s: to be monitored or released are %v, want %v", what, got, want)
		}
	}
	unwatched("before", "2000")
	x := c.start(everything)
	if got := r.replies(); len(got) != 1 || got[0].GetMonitor().GetXref() != x || got[0].GetMonitor().Existing {
		t.Errorf("answer %v, want one that doesn't wait for the switch, and knows no calls yet", got)
	}
	unwatched("monitored", "1000", "1001", "1002", "2000")
	r.devices("1003")
	unwatched("another device", "1000", "1001", "1002", "1003", "2000")
	for _, d := range []string{"1000", "1001", "1002", "1003", "2000"} {
		r.monitored(d)
	}
	unwatched("all are up")
	y := other.start(everything)
	c.stop(x)
	r.wait(r.m.s.settings.MonitorReleaseMs)
	unwatched("another client has one")
	other.stop(y)
	r.wait(r.m.s.settings.MonitorReleaseMs - 1)
	other.stop(other.start(everything)) // which begins the time anew
	r.wait(r.m.s.settings.MonitorReleaseMs - 1)
	unwatched("nobody has one, for a moment")
	r.wait(1)
	unwatched("nobody has one", "1000", "1001", "1002", "1003")
}

func TestMonitorOnEverythingIsRefused(t *testing.T) {
	singleRun(t, "it sets its feature levels itself")
	r := newStand(t)
	c := r.connect("all", "a")
	r.take()
	refused := func(what string, m *fsmpb.StartMonitor, want string) {
		t.Helper()
		c.start(m)
		if got := r.replies(); len(got) != 1 || got[0].Value != want {
			t.Errorf("%s: %v, want %s", what, got, want)
		}
	}
	refused("below its feature level", everything, "invalidMonitorObject")
	r.in(func(t *txn) { t.level = LevelCisco })
	// Else who may monitor one device could hear of all.
	refused("with a device", &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Device: "1000"}, "invalidMonitorObject")
	refused("with a call", &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING, Call: 1}, "invalidMonitorObject")
	refused("nothing", &fsmpb.StartMonitor{}, "invalidMonitorObject")
	r.in(func(t *txn) { t.switches.put(&Switch{Name: "pbx"}) })
	refused("without a link", everything, "") // it hears when there is one
}

// A client that comes back claims its monitor, and is told from where it was.
func TestMonitorOnEverythingIsClaimed(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) { t.level = LevelCisco })
	c := r.connect("all", "a")
	x := c.start(everything)
	at := c.progress()
	again := r.attach(c.session, "b")
	r.take()
	if got := again.start(everything); got != x {
		t.Errorf("monitor %d, want the old one, %d", got, x)
	}
	if m := r.replies()[0].GetMonitor(); !m.Resumed || PositionOf(m.ResumeFrom) != at {
		t.Errorf("answer %v, want it resumed from %v", m, at)
	}
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.session}}})
	r.wait(r.m.s.settings.MonitorReleaseMs)
	if sw, _ := r.m.View().Switch("pbx"); sw.Watched {
		t.Error("the devices are watched without a client")
	}
}

// Calls are followed at devices that nobody monitors by themselves, and their end is told. What
// nobody follows any more ends when the time is over, whether the switch can be reached or not.
func TestCallsOfEverything(t *testing.T) {
	r := newRig(t, "A", "B")
	r.change("A", func(d *Device) { d.Monitors = 0 })
	r.change("B", func(d *Device) { d.Monitors = 0 })
	r.txn().devices.watchAll("pbx")
	r.say(`B: Delivered x/B calling=A called=B
		B: ConnectionCleared x/B
		A: ConnectionCleared x/A`)
	r.want(r.sinceLevel(LevelMembers, "1 originated* A | A=connected") + `1 delivered B | A=connected B=alerting
		1 connectioncleared B | A=connected B=null
		1 connectioncleared A | A=null
		1 callcleared`)
	r.say(`B: Delivered y/B calling=A called=B`).seen()
	x := r.txn()
	x.links.eachDevice("pbx", func(*Device) bool { return true }, func(d *Device) { d.MonitoredEpoch = 0 })
	x.devices.release("pbx")
	for _, d := range Due(r.m.View(), r.now) {
		r.apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	r.wantCalls("")
}

// What an agent will be when its call ends is kept, though the switch says it in its answer alone, and
// outlasts the link.
func TestPendingAgentStateIsKept(t *testing.T) {
	r := newRig(t, "A")
	r.raise(LevelCisco)
	r.agent("agentbusy", "7", "g1").agent("agentbusy", "7", "g2").seen()
	done := func() {
		x := r.txn()
		id := x.intents.add(&Intent{Switch: "pbx", Request: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "A", Group: "g1", Option: "notReady"}}, 0)
		x.intents.outcome(x.links.at(r.link), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Option: "agentNotReady"})
	}
	pending := func(what string) {
		t.Helper()
		d, _ := r.m.View().Device("pbx", "A")
		if d.Agents[0].Pending != fsmpb.AgentState_AGENT_NOT_READY || d.Agents[1].Pending != 0 {
			t.Errorf("%s: %v", what, d.Agents)
		}
	}
	done()
	r.want(`agent agentbusyevent 7@g1 A`)
	pending("answered")
	done()
	r.want(``)
	r.claim("two")
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", CallsKnown: true, AgentsKnown: true, Agents: []*fsmpb.Agent{
		{AgentId: "7", Group: "g1", State: fsmpb.AgentState_AGENT_BUSY, LoggedOn: true}, {AgentId: "7", Group: "g2", State: fsmpb.AgentState_AGENT_BUSY, LoggedOn: true}}}}})
	pending("on another link")
}
