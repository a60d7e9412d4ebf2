package ciscoserver

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

const all = ged188.ServiceAllEvents | ged188.ServiceClientControl

// A client of all events hears each once, and of each call by one name.
func TestEverything(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		cl.ring("old")
		a := follower(t, cl, clients.Options{}).dial(14)
		a.open(all)
		a.expect("SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1 snapshot")
		cl.talk("old")
		cl.hang("old")
		cl.ring("new")
		a.expect("ESTABLISHED 1 call1", "CONNECTION_CLEARED 1 call1", "CONNECTION_CLEARED 1 call1", "CLEARED 1 call1", "END_CALL 1 call1",
			"BEGIN_CALL 2 call2", "ORIGINATED 2 call2", "DELIVERED 2 call2")
	})
}

// Two calls become one: the one that went into the other ends.
func TestTransfer(t *testing.T) {
	for services, want := range map[uint32][]string{
		all:                        {"TRANSFERRED 1 call1 and 2 call2: 1 1000, 1 1002", "END_CALL 2 call2"},
		ged188.ServiceClientEvents: {"TRANSFERRED 1 1001 and 2 1001: 1 1000, 1 1002", "END_CALL 2 1001", "END_CALL 1 1001"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "1001", "1002")
			a := follower(t, cl, clients.Options{}).dial(24)
			a.open(services)
			cl.ring("a")
			cl.talk("a")
			cl.call("a", fsmpb.EventType_HELD, "1001", fsmpb.ConnectionState_HOLD)
			cl.callOf("b", fsmpb.EventType_ORIGINATED, "1001", fsmpb.ConnectionState_CONNECTED, "1001", "1002")
			cl.callOf("b", fsmpb.EventType_ESTABLISHED, "1002", fsmpb.ConnectionState_CONNECTED, "1001", "1002")
			a.hear()
			list := func(call, device string) *fsmpb.ListItem {
				return &fsmpb.ListItem{NewConnection: &fsmpb.SwitchConn{Call: "a", Device: device}, OldConnection: &fsmpb.SwitchConn{Call: call, Device: device}}
			}
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
				Type: fsmpb.EventType_TRANSFERRED, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "a", Device: "1001"}, SecondaryOld: &fsmpb.SwitchConn{Call: "b", Device: "1001"},
				Device: party("1001"), Other: party("1002"), Connections: []*fsmpb.ListItem{list("a", "1000"), list("b", "1002")}, HasLocal: true,
			}}})
			if got := a.hear(); !slices.Equal(got, want) {
				t.Errorf("heard\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

// To whom a call is transferred doesn't hear of the one that it was in before, if the consultation goes on.
func TestToWhomACallIsTransferred(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.openReq(control, nil, instrumentOf("1002"))
		a.next()
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		a.hear()
		cl.join(fsmpb.EventType_TRANSFERRED, "b", "1000")
		a.expect("TRANSFERRED 2 1002 and 4294967295 : 2 1000, 2 1002") // which is nobody
	})
}

// On BroadWorks, the target's release can overtake the transfer, which then lists it as gone.
func TestTransferNamesOnlyBegunCallsForATargetThatHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.openReq(control, nil, instrumentOf("1002"))
		a.next()
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		a.hear()
		conn := func(call, device string) *fsmpb.SwitchConn { return &fsmpb.SwitchConn{Call: call, Device: device} }
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: fsmpb.EventType_TRANSFERRED, Via: "1001", Subject: conn("a", "1001"), SecondaryOld: conn("b", "1001"), Device: party("1001"), Other: party("1002"),
			Connections: []*fsmpb.ListItem{
				{NewConnection: conn("a", "1000"), OldConnection: conn("a", "1000")},
				{NewConnection: conn("a", "1002"), OldConnection: conn("b", "1002"), HasState: true, State: fsmpb.ConnectionState_NULL},
			},
		}}})
		a.expect("BEGIN_CALL 1 1002", "TRANSFERRED 1 1002 and 2 1002: 1 1000", "END_CALL 2 1002", "END_CALL 1 1002")
	})
}

// What one client puts on a call all hear: what changed, and named variables as a whole.
func TestCallData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a, b := n.dial(20), n.dial(14)
		a.open(ged188.ServiceClientEvents)
		b.openReq(all, nil, ged188.Text(ged188.TagClientSignature, "b"))
		b.next()
		cl.ring("a")
		a.hear()
		b.hear()
		set := func(n ged188.Named, fields ...ged188.Field) {
			a.send(ged188.TypeSetCallDataReq, &ged188.SetCallData{InvokeID: 7, ConnectionCallID: 1, Named: n}, append(fields, connection("1001"))...)
		}
		hears := func(want string) {
			t.Helper()
			for _, c := range []*application{a, b} {
				m := c.next()
				if m.Type != ged188.TypeCallDataUpdateEvent {
					t.Fatal(line(m))
				}
				var data []string
				for _, f := range m.Fields[2:] { // behind the connection
					data = append(data, fmt.Sprintf("%d=%s", f.Tag, strings.TrimRight(strings.ReplaceAll(string(f.Data), "\x00", " "), " ")))
				}
				if got := strings.Join(data, ", "); got != want {
					t.Errorf("%s: %s, want %s", m.Type, got, want)
				}
			}
			a.expect("SET_CALL_DATA_CONF 7")
		}
		set(ged188.Named{NumNamedVariables: 1, NumNamedArrays: 1}, ged188.Text(ged188.TagCallVariable1, "gold"), ged188.NamedVariable("user.x", "1"), ged188.NamedArray("user.y", 0, "2"))
		hears("13=gold, 82=user.x 1, 83=\x20user.y 2")
		set(ged188.Named{NumNamedVariables: 1}, ged188.NamedVariable("user.x", "3"))
		hears("82=user.x 3, 83=\x20user.y 2") // clients take the set for all that there is
		set(ged188.Named{NumNamedVariables: 2}, ged188.NamedVariable("user.x", "3"))
		a.expect("FAILURE_CONF 7 77")

		c := n.dial(24)
		c.openReq(all, nil, ged188.Text(ged188.TagClientSignature, "c"))
		c.next()
		c.next()
		begin := c.next()
		if v := begin.Variables(); begin.Text(ged188.TagCallVariable1) != "gold" || len(v) != 2 || v[0].Value != "3" || begin.Text(ged188.TagANI) != "1000" {
			t.Errorf("%s: %v", begin.Type, begin.Fields)
		}
	})
}

func TestAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(all | ged188.ServiceClientEvents)
		a.hear()
		agent := func(typ fsmpb.EventType, pending fsmpb.AgentState) {
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: "1001", Device: "1001", AgentId: "4711", Pending: pending}}})
		}
		agent(fsmpb.EventType_AGENT_LOGGED_ON, 0)
		agent(fsmpb.EventType_AGENT_READY_EVENT, 0)
		agent(fsmpb.EventType_AGENT_BUSY_EVENT, fsmpb.AgentState_AGENT_NOT_READY)
		a.expect("AGENT_STATE 0 4711", "AGENT_STATE 3 4711", "AGENT_STATE 4 4711")
		a.send(ged188.TypeQueryAgentStateReq, &ged188.QueryAgentState{InvokeID: 7}, ged188.Text(ged188.TagAgentID, "4711"))
		m := a.next()
		if s, ok := m.Fixed.(*ged188.AgentStateAnswer); !ok || s.AgentState != ged188.AgentTalking || m.Text(ged188.TagAgentInstrument) != "1001" {
			t.Errorf("%s: %+v", m.Type, m.Fixed)
		}
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE, Via: "1001", Device: "1001"}}})
		a.expect("SYSTEM 10 5000 1001")
	})
}

func TestSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(all)
		cl.ring("a")
		a.hear()
		a.send(ged188.TypeSnapshotCallReq, &ged188.Connection{InvokeID: 7, ConnectionCallID: 1}, connection("1000"))
		if m := a.next(); m.Type != ged188.TypeSnapshotCallConf || m.Fixed.(*ged188.CallSnapshot).NumCallDevices != 2 || m.Text(ged188.TagSnapshotDevice) != "1000" {
			t.Errorf("%s: %+v", line(m), m.Fixed)
		}
		a.send(ged188.TypeSnapshotDeviceReq, &ged188.SnapshotDevice{InvokeID: 8}, ged188.Text(ged188.TagAgentInstrument, "1001"))
		m := a.next()
		if state, _ := m.Get(ged188.TagCallState); m.Type != ged188.TypeSnapshotDeviceConf || len(state) != 2 || state[1] != 2 {
			t.Errorf("%s: %+v", line(m), m.Fields)
		}
		a.send(ged188.TypeSnapshotCallReq, &ged188.Connection{InvokeID: 9, ConnectionCallID: 77})
		a.expect("FAILURE_CONF 9 13")
	})
}

// Monitors beside the session's own.
func TestMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.openReq(ged188.ServicePeripheralMonitor, nil)
		a.next()
		a.send(ged188.TypeMonitorStartReq, &ged188.MonitorStart{InvokeID: 7, CallMsgMask: ged188.CallMsgs}, ged188.Text(ged188.TagMonitoredDevice, "1001"))
		id := a.next().Fixed.(*ged188.Monitor).MonitorID
		cl.ring("a")
		a.expect("BEGIN_CALL 1 1001", "DELIVERED 1 1001")
		a.send(ged188.TypeChangeMonitorMaskReq, &ged188.ChangeMonitorMask{InvokeID: 8, MonitorID: id, CallMsgMask: ged188.MaskEstablished})
		if got := line(a.next()); got != "CHANGE_MONITOR_MASK_CONF 8" {
			t.Error(got)
		}
		cl.talk("a")
		cl.hang("a")
		a.expect("ESTABLISHED 1 1001")
		a.send(ged188.TypeMonitorStopReq, &ged188.Monitor{InvokeID: 9, MonitorID: id})
		if got := line(a.next()); got != "MONITOR_STOP_CONF 9" {
			t.Error(got)
		}
		cl.ring("b")
		a.expect()
	})
}

// Clients that all come at once are served soon, and none waits for another one's sign of life.
func TestStampede(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const many = 300
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		opened := func(n *node) (list []*application) {
			for i := range many {
				a := n.dial(20)
				a.openReq(all, nil, ged188.Text(ged188.TagClientSignature, fmt.Sprint(i)))
				list = append(list, a)
			}
			for _, a := range list {
				if got := line(a.next()); got != "OPEN_CONF 1" {
					t.Fatal(got)
				}
			}
			return list
		}
		opened(n)
		cl.ring("a")
		time.Sleep(time.Second)
		n.stop()
		begin := time.Now()
		for _, a := range opened(m) {
			a.expect("SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1 snapshot")
		}
		if d := time.Since(begin); d > 5*time.Second {
			t.Errorf("they waited %v", d)
		}
	})
}

func TestConferenceRestatesAConsultationThatTheControllerHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(24)
		a.openReq(ged188.ServiceClientEvents, nil, instrumentOf("1001"))
		a.next()
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		cl.callOf("b", fsmpb.EventType_CONNECTION_CLEARED, "1001", fsmpb.ConnectionState_NULL, "1001", "1002")
		a.hear()
		cl.join(fsmpb.EventType_CONFERENCED, "a", "1000", "1001")
		m := a.next()
		if got, want := line(m)+" from "+m.Text(ged188.TagANI)+" to "+m.Text(ged188.TagDNIS), "BEGIN_CALL 2 1001 from 1001 to 1002"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
