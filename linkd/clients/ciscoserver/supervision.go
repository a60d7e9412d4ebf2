package ciscoserver

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ged188"
)

// Fields of SUPERVISE_CALL_REQ.
const (
	tagSupervisorID         ged188.Tag = 69
	tagSupervisorInstrument ged188.Tag = 85
	tagAgentConnection      ged188.Tag = 90
	tagSupervisorConnection ged188.Tag = 91
)

// Values of SupervisoryAction.
const (
	supervisorClear   = 0
	supervisorMonitor = 1
	supervisorBargeIn = 3
)

// supervise reads SUPERVISE_CALL_REQ. A CSTA switch has no such service of its own.
func (c *conn) supervise(m *ged188.Message, x *ged188.SuperviseCall) (*fsmpb.Request, ged188.Status) {
	if !c.View().Emulates(c.o.Switch) {
		return nil, ged188.FunctionNotAvailable
	}
	supervisor := cmp.Or(m.Text(tagSupervisorInstrument), m.Text(tagSupervisorConnection), c.View().AgentAt(c.o.Switch, m.Text(tagSupervisorID)), c.device)
	agent := c.connection(x.AgentConnectionCallID, cmp.Or(m.Text(ged188.TagAgentInstrument), m.Text(tagAgentConnection)))
	agent.Device = cmp.Or(agent.Device, c.deviceIn(m.Fields))
	if x.AgentConnectionCallID == ged188.None {
		agent.Call = 0 // the agent's active call
	}
	r := &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: agent, Destination: supervisor, Option: "active"}
	switch x.SupervisoryAction {
	case supervisorClear:
		r = &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: agent.Call, Device: supervisor}}
	case supervisorMonitor:
		r.Option = "silent"
	case supervisorBargeIn:
	default:
		return nil, ged188.FunctionNotAvailable
	}
	if supervisor == "" || r.First.Device == "" {
		return nil, ged188.RequiredDataMissing
	}
	r.Reason = supervising
	return r, ged188.NoError
}

// supervising marks such a request, so that its outcome gets the right confirmation even on a
// later connection.
const supervising = "supervise"
