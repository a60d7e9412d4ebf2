package cstaserver

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// aboutDevice answers out of the verified state of one device.
func (c *conn) aboutDevice(invoke uint16, id csta.DeviceID, give func(*fsm.State, *fsm.Device)) *csta.ErrorCode {
	device := cstamap.Number(id)
	if device == "" {
		return refuse(csta.ErrorOperation, csta.OpInvalidDeviceID)
	}
	c.fresh(invoke, auth.Object{Device: device}, []string{device}, func(v *fsm.State) {
		d, ok := v.Device(c.o.Switch, device)
		if !ok {
			c.fail(invoke, refuse(csta.ErrorOperation, csta.OpInvalidDeviceID))
			return
		}
		give(v, d)
	})
	return nil
}

func forwarding(d *fsm.Device) csta.Message {
	r := &csta.GetForwardingResponse{ForwardingList: []csta.ForwardListItem{}}
	for _, f := range d.Forwarding {
		r.ForwardingList = append(r.ForwardingList, csta.ForwardListItem{
			ForwardingType: csta.ForwardingType(f.Type), ForwardStatus: f.On, ForwardDN: csta.DeviceID{Value: f.Destination},
		})
	}
	return r
}

func (c *conn) getAgentState(invoke uint16, m *csta.GetAgentState) *csta.ErrorCode {
	group := cstamap.Number(m.AcdGroup)
	if m.Device.IsZero() && group != "" {
		c.fresh(invoke, auth.Object{Device: group}, nil, func(v *fsm.State) {
			var agents []*fsmpb.Agent
			for d := range v.Devices(c.o.Switch) {
				agents = append(agents, inGroup(d.Agents, group)...)
			}
			c.send(invoke, agentStates(agents))
		})
		return nil
	}
	return c.aboutDevice(invoke, m.Device, func(_ *fsm.State, d *fsm.Device) { c.send(invoke, agentStates(inGroup(d.Agents, group))) })
}

// inGroup gives the agents of a group; all if group is empty.
func inGroup(agents []*fsmpb.Agent, group string) []*fsmpb.Agent {
	if group == "" {
		return agents
	}
	return slices.DeleteFunc(slices.Clone(agents), func(a *fsmpb.Agent) bool { return a.Group != group })
}

// agentStates gives agents with an entry for each agent and in it an item for
// each group.
func agentStates(agents []*fsmpb.Agent) *csta.GetAgentStateResponse {
	r := &csta.GetAgentStateResponse{AgentStateList: []csta.AgentStateEntry{}}
	at := make(map[string]int)
	for _, a := range agents {
		i, ok := at[a.AgentId]
		if !ok {
			i = len(r.AgentStateList)
			at[a.AgentId] = i
			r.AgentStateList = append(r.AgentStateList, csta.AgentStateEntry{AgentID: a.AgentId})
		}
		e := &r.AgentStateList[i]
		e.LoggedOnState = e.LoggedOnState || a.LoggedOn
		state := cstamap.AgentState(a.State)
		switch {
		case state != "":
		case a.LoggedOn: // and the switch didn't tell yet which state that is
			state = csta.AgentNotReady
		default:
			state = csta.AgentNull
		}
		e.AgentInfo = append(e.AgentInfo, csta.AgentInfoItem{
			AcdGroup: csta.DeviceID{Value: a.Group}, AgentState: state, PendingAgentState: cstamap.AgentState(a.Pending),
		})
	}
	return r
}
