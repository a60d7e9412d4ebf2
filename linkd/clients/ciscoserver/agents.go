package ciscoserver

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/ged188"
)

// agent tells what an agent does.
func (s *scene) agent(k *fsmpb.AgentChange) {
	states := map[fsmpb.EventType]uint16{
		fsmpb.EventType_AGENT_LOGGED_ON:                ged188.AgentLogin,
		fsmpb.EventType_AGENT_LOGGED_OFF:               ged188.AgentLogout,
		fsmpb.EventType_AGENT_NOT_READY_EVENT:          ged188.AgentNotReady,
		fsmpb.EventType_AGENT_READY_EVENT:              ged188.AgentAvailable,
		fsmpb.EventType_AGENT_BUSY_EVENT:               ged188.AgentTalking,
		fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT: workState(k.Pending),
	}
	state, ok := states[k.Type]
	if !ok {
		return
	}
	if !s.wants.current {
		s.wants.replayed[k.Device] = true
	}
	if a := s.remainingGroup(k); a != nil {
		k, state = &fsmpb.AgentChange{Device: k.Device, AgentId: a.AgentId, Pending: a.Pending, Reason: a.Reason}, stateOf(a)
	}
	s.agentState(k, state)
}

// remainingGroup is an agent's entry for another group, if k logs the agent off from one group
// only. The protocol has one state per agent, which is then not LOGOUT.
func (s *scene) remainingGroup(k *fsmpb.AgentChange) *fsmpb.Agent {
	if k.Type != fsmpb.EventType_AGENT_LOGGED_OFF || k.Group == "" {
		return nil
	}
	d, _ := s.c.View().Device(s.c.o.Switch, k.Device)
	for _, a := range d.GetAgents() {
		if a.LoggedOn && a.AgentId == k.AgentId && a.Group != "" && a.Group != k.Group {
			return a
		}
	}
	return nil
}

// agentsAt reports the agents that are logged on at a device, to a session that has just opened.
func (s *scene) agentsAt(d *fsm.Device) {
	var told []string // an agent has an entry for each group
	for _, a := range d.Agents {
		if a.LoggedOn && !slices.Contains(told, a.AgentId) {
			told = append(told, a.AgentId)
			s.agentState(&fsmpb.AgentChange{Device: d.Id, AgentId: a.AgentId, Pending: a.Pending, Reason: a.Reason}, stateOf(a))
		}
	}
}

func (s *scene) agentState(k *fsmpb.AgentChange, state uint16) {
	if s.wants.agents&(1<<state) == 0 {
		return
	}
	fields := append(agentFields(cmp.Or(k.AgentId, s.c.agentAt(k.Device).GetAgentId())), instrument(k.Device)...)
	if k.Pending != fsmpb.AgentState_AGENT_STATE_UNKNOWN {
		fields = append(fields, ged188.Short(ged188.TagNextAgentState, nextState(k.Pending)))
	}
	reason, _ := strconv.ParseUint(k.Reason, 10, 16) // 0 for a reason in words
	s.c.send(ged188.TypeAgentStateEvent, &ged188.AgentStateEvent{
		MonitorID: s.monitorID(), PeripheralID: s.c.peripheral, PeripheralType: peripheralType, SkillGroupState: state,
		SkillGroup: noGroup, AgentState: state, MRDID: voice, MaxTaskLimit: 1, ICMAgentID: ged188.None, AgentAvailabilityStatus: available(state),
		EventReasonCode: uint16(reason),
	}, fields...)
}

// voice is the media routing domain of calls.
const voice = 1

// available tells whether an agent in a state gets calls.
func available(state uint16) uint32 {
	if state == ged188.AgentAvailable {
		return 1
	}
	return 0
}

// workState is the state of an agent after a call, by what is to follow.
func workState(next fsmpb.AgentState) uint16 {
	if next == fsmpb.AgentState_AGENT_NOT_READY {
		return ged188.AgentWorkNotReady
	}
	return ged188.AgentWorkReady
}

func nextState(s fsmpb.AgentState) uint16 {
	switch s {
	case fsmpb.AgentState_AGENT_NULL:
		return ged188.AgentLogout
	case fsmpb.AgentState_AGENT_NOT_READY:
		return ged188.AgentNotReady
	case fsmpb.AgentState_AGENT_READY:
		return ged188.AgentAvailable
	case fsmpb.AgentState_AGENT_BUSY:
		return ged188.AgentTalking
	case fsmpb.AgentState_AGENT_WORKING_AFTER_CALL:
		return ged188.AgentWorkReady
	}
	return ged188.AgentUnknown
}

// stateOf is an agent's state as it is; nil: nobody is signed on.
func stateOf(a *fsmpb.Agent) uint16 {
	switch {
	case !a.GetLoggedOn():
		return ged188.AgentLogout
	case a.State == fsmpb.AgentState_AGENT_STATE_UNKNOWN, a.State == fsmpb.AgentState_AGENT_NULL:
		return ged188.AgentLogin // no more was told
	case a.State == fsmpb.AgentState_AGENT_WORKING_AFTER_CALL:
		return workState(a.Pending)
	}
	return nextState(a.State)
}

// agentAt is who is signed on at a device, else who was there; nil: nobody.
func (c *conn) agentAt(device string) (agent *fsmpb.Agent) {
	d, ok := c.View().Device(c.o.Switch, device)
	if !ok {
		return nil
	}
	for _, a := range d.Agents {
		if agent == nil || a.LoggedOn && !agent.LoggedOn {
			agent = a
		}
	}
	return agent
}

func agentFields(id string) []ged188.Field { return text(ged188.TagAgentID, id) }

// instrument names a device as an agent's.
func instrument(device string) []ged188.Field {
	return append(text(ged188.TagAgentExtension, device), text(ged188.TagAgentInstrument, device)...)
}

// service tells that a device can be used or not.
func (s *scene) service(k *fsmpb.FeatureChange, wallMS int64) {
	event := uint32(ged188.InstrumentOutOfService)
	switch k.Type {
	case fsmpb.EventType_OUT_OF_SERVICE:
	case fsmpb.EventType_BACK_IN_SERVICE:
		event = ged188.InstrumentBackInService
	default:
		return
	}
	s.c.tellSystem(wallMS, event, s.c.peripheral, k.Device, deviceField(ged188.TagEventDevice, k.Device))
}

// queryAgent answers what an agent does.
func (c *conn) queryAgent(m *ged188.Message) ged188.Status {
	device := c.deviceIn(m.Fields)
	if device == "" {
		return ged188.AgentNotLoggedOn
	}
	c.fresh(m, auth.Object{Device: device}, []string{device}, func(*fsm.State) {
		a := c.agentAt(device)
		state := stateOf(a)
		c.send(m.Type+1, &ged188.AgentStateAnswer{
			InvokeID: m.InvokeID, AgentState: state, MRDID: voice, MaxTaskLimit: 1, ICMAgentID: ged188.None, AgentAvailabilityStatus: available(state),
		}, append(agentFields(a.GetAgentId()), instrument(device)...)...)
	})
	return ged188.NoError
}
