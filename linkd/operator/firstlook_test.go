package operator

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/api/apipb"
)

// provisioned has switch pbx with the station 1000 and the queue 7000.
func provisioned(t *testing.T) (*fsm.Machine, func(*fsmpb.Command)) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000"}, {Id: "7000", Kind: fsmpb.DeviceKind_ACD}}}}})
	return m, apply
}

func TestEmptyListsHaveAReason(t *testing.T) {
	m, _ := provisioned(t)
	v, s := m.View(), New(Options{Replica: fixed{m}, Raft: with(&fakeRaft{})})
	up := &fsm.Switch{Name: "pbx", LinkUp: true, Epoch: 1}
	calls, _ := s.calls(v, &apipb.CallsRequest{})
	history, _ := s.callHistory(t.Context(), v, &apipb.CallHistoryRequest{Switch: "pbz"})
	for got, want := range map[string]string{
		calls.EmptyBecause:                "switch pbx has no active link",
		history.EmptyBecause:              `switch "pbz" is not configured`,
		whyIdle(fsm.New().View(), "", ""): "no switch is configured",
		switchIdle(v, up, ""):             "no DN of switch pbx is monitored, so it reports no calls: set monitor_all = true",
		switchIdle(v, up, "1000"):         "1000 is not monitored on switch pbx",
		switchIdle(v, &fsm.Switch{Name: "new", LinkUp: true, Epoch: 1}, ""): "switch new has no provisioned DN",
	} {
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestStateFilters(t *testing.T) {
	m, _ := provisioned(t)
	s := New(Options{Replica: fixed{m}, Raft: with(&fakeRaft{})})
	for state, want := range map[string]int{"": 2, "idle": 2, "unmonitored": 2, "in_call": 0, "monitored": 0, "ready": 0} {
		if r, err := s.devices(m.View(), &apipb.DevicesRequest{State: state}); err != nil || len(r.Devices) != want {
			t.Errorf("%q: %v, %v", state, r, err)
		}
	}
	if _, err := s.devices(m.View(), &apipb.DevicesRequest{State: "asleep"}); err == nil {
		t.Error("an unknown state is accepted")
	}
	held := &fsm.Call{Connections: []*fsmpb.Connection{{State: fsmpb.ConnectionState_CONNECTED}, {State: fsmpb.ConnectionState_HOLD}}}
	for state, want := range map[string]bool{"": true, "hold": true, "connected": true, "queued": false} {
		if in, err := callsIn(state); err != nil || in(held) != want {
			t.Errorf("%q: want %t, %v", state, want, err)
		}
	}
}

// Paging in either direction yields each call once, though pairs of calls share a position.
func TestHistoryCursors(t *testing.T) {
	var all []*endedCall
	for id := range uint64(7) {
		all = append(all, &endedCall{EndedCall: &apipb.EndedCall{Id: id + 1}, last: fsm.Position{Index: 1 + id/2}})
	}
	for forward, want := range map[bool]string{true: "[1 2 3 4][5 6 7]", false: "[7 6 5][4 3 2 1]"} {
		got, h, left := "", &historyList{most: 3}, &candidates{calls: slices.Clone(all)}
		if forward {
			h.after = new(historyCursor)
		} else {
			slices.Reverse(left.calls)
		}
		for len(left.calls) > 0 {
			var ids []uint64
			for _, c := range h.take([]*candidates{left}) {
				ids = append(ids, c.Id)
			}
			got += fmt.Sprint(ids)
		}
		if got != want {
			t.Errorf("forward %t: pages %s, want %s", forward, got, want)
		}
	}
}

func TestAgentOfACall(t *testing.T) {
	log := make(agentLog)
	var calls []*endedCall
	answer := func(device string) {
		calls = append(calls, &endedCall{EndedCall: &apipb.EndedCall{Switch: "pbx"}})
		log.answered(calls[len(calls)-1], device)
	}
	event := func(device string, typ fsmpb.EventType, agent string) {
		log.changed("pbx", &fsmpb.AgentChange{Device: device, Type: typ, AgentId: agent})
	}
	answer("1") // ada logged on before the feed begins
	event("1", fsmpb.EventType_AGENT_LOGGED_OFF, "ada")
	answer("1")
	event("1", fsmpb.EventType_AGENT_LOGGED_ON, "bob")
	answer("1")
	answer("2") // eve logs on only afterwards
	event("2", fsmpb.EventType_AGENT_LOGGED_ON, "eve")
	log.finish(fsm.New().View())
	for i, want := range []string{"ada", "", "bob", ""} {
		if calls[i].Agent != want {
			t.Errorf("call %d: agent %q, want %q", i, calls[i].Agent, want)
		}
	}
}

func TestQueueAndAnswerTime(t *testing.T) {
	m, _ := provisioned(t)
	summary := func(changes ...*fsmpb.CallChange) *endedCall {
		records, e := fsm.NewCallHistory(m.View()), &endedCall{EndedCall: new(apipb.EndedCall)}
		for i, c := range changes {
			c.Call, c.Heard = 1, []*fsmpb.Hearer{{Device: c.Device, State: fsmpb.ConnectionState_CONNECTED}}
			records.Add(&fsm.Record{Switch: "pbx", TimeMs: int64(10 + i), Kind: &fsmpb.Record_Call{Call: c}})
		}
		e.summarise(records.Ended(1), trace.Mask{Own: func(id string) string { return id }})
		return e
	}
	from := &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "7000"}
	for c, want := range map[*fsmpb.CallChange]string{
		{Type: fsmpb.EventType_QUEUED, Device: "7001"}:                           "7001",
		{Type: fsmpb.EventType_QUEUED, Device: "71", Cause: "park"}:              "",
		{Type: fsmpb.EventType_DELIVERED, Device: "1000", LastRedirection: from}: "7000",
		{Type: fsmpb.EventType_DELIVERED, Device: "1000"}:                        "",
	} {
		if got := summary(c).Queue; got != want {
			t.Errorf("%v: queue %q, want %q", c, got, want)
		}
	}
	answer := func(device string) *fsmpb.CallChange {
		return &fsmpb.CallChange{Type: fsmpb.EventType_ESTABLISHED, Device: device}
	}
	if e := summary(&fsmpb.CallChange{Type: fsmpb.EventType_DELIVERED, Device: "1000"}, answer("1000"), answer("1001")); e.AnsweredMs != 11 {
		t.Errorf("answered at %d", e.AnsweredMs)
	}
}

func TestPartiesOfAnEvent(t *testing.T) {
	m, _ := provisioned(t)
	c := &fsmpb.CallChange{
		Calling: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "+4930123456"}, Called: &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED, Id: "secret"},
		Heard: []*fsmpb.Hearer{{Device: "1000", State: fsmpb.ConnectionState_ALERTING}},
	}
	for numbers, calling := range map[bool]string{true: "+4930123456", false: "•••56"} {
		e := new(apipb.WatchEvent)
		addParties(e, c, new(Service).mask(m.View(), "pbx", numbers))
		if e.Calling != calling || e.Called != "restricted" || e.Parties[0].Device != "1000" || e.Parties[0].State != "alerting" {
			t.Errorf("numbers %t: %v", numbers, e)
		}
	}
}

func TestPutDevicesWarns(t *testing.T) {
	m, apply := provisioned(t)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "0042"}}}}})
	r, err := New(Options{Replica: fixed{m}}).PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{
		Switch: "pbx", DryRun: true, Devices: []*apipb.DeviceInfo{{Id: "42", Site: "New York"}},
	}))
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(r.Msg.Results[0].Warnings, "\n"); !strings.Contains(got, `site "New York" is accepted`) || !strings.Contains(got, "0042 exists") {
		t.Error(got)
	}
}
