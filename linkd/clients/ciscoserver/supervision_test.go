package ciscoserver

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

func TestSupervisionAndReasonCodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: pbx, Protocol: "asterisk"}}}})
		grant := func(may ...string) {
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "desk", Addresses: []string{"192.0.2.1"}, May: may}}}})
			synctest.Wait()
		}
		grant()
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(control)
		cl.ring("a")
		cl.talk("a")
		a.hear()
		supervise := func(action uint16) {
			a.send(ged188.TypeSuperviseCallReq, &ged188.SuperviseCall{InvokeID: 7, AgentConnectionCallID: 1, SupervisoryAction: action},
				ged188.Text(tagAgentConnection, "1001"), ged188.Text(tagSupervisorInstrument, "1000"))
		}
		supervise(supervisorMonitor)
		if m := a.next(); m.Type != ged188.TypeControlFailureConf {
			t.Errorf("without the right: %s", line(m))
		}
		grant("monitor", "control", "listen")
		done := &fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}
		for action, mode := range map[uint16]string{supervisorMonitor: "silent", supervisorBargeIn: "active"} {
			supervise(action)
			if r := cl.Done(done); r.Service != fsmpb.Service_SINGLE_STEP_CONFERENCE || r.Option != mode || r.First.Device != "1001" || r.Destination != "1000" || !r.Audited {
				t.Errorf("action %d became %v", action, r)
			}
			a.expect("SUPERVISE_CALL_CONF 7")
		}

		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "1001", AgentId: "1001"}}})
		a.hear()
		for _, agent := range []ged188.Field{ged188.Text(ged188.TagAgentExtension, "1001"), ged188.Text(ged188.TagAgentID, "1001")} {
			for _, call := range []uint32{1, ged188.None} {
				a.send(ged188.TypeSuperviseCallReq, &ged188.SuperviseCall{InvokeID: 7, AgentConnectionCallID: call, SupervisoryAction: supervisorMonitor},
					agent, ged188.Text(tagSupervisorInstrument, "1000"))
				if r := cl.Done(done); r.First.Call != 1 || r.First.Device != "1001" || r.Destination != "1000" {
					t.Errorf("by field %d and call %d: %v", agent.Tag, call, r)
				}
				a.expect("SUPERVISE_CALL_CONF 7")
			}
		}

		a.send(ged188.TypeSetAgentStateReq, &ged188.SetAgentState{InvokeID: 8, AgentState: ged188.AgentNotReady, EventReasonCode: 12}, ged188.Text(ged188.TagAgentInstrument, "1001"))
		if r := cl.Done(done); r.Reason != "12" {
			t.Errorf("the switch was sent %v", r)
		}
		a.hear()
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_NOT_READY_EVENT, Device: "1001", AgentId: "1001", Reason: "12"}}})
		if e, ok := a.next().Fixed.(*ged188.AgentStateEvent); !ok || e.EventReasonCode != 12 {
			t.Errorf("the client received %+v", e)
		}
	})
}
