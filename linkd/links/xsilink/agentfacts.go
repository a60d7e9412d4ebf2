package xsilink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks has one state for all queues of an agent, and does not report that an agent is busy.
// The agent has no group. With Settings.GenesysConnector, a signed-in agent is also logged on to each
// queue that it has joined.

// agentEvents are the events that lead to an agent's states.
var agentEvents = map[xsi.AgentState]struct {
	event fsmpb.EventType
	state fsmpb.AgentState
}{
	xsi.AgentSignIn:      {fsmpb.EventType_AGENT_LOGGED_ON, fsmpb.AgentState_AGENT_NOT_READY},
	xsi.AgentAvailable:   {fsmpb.EventType_AGENT_READY_EVENT, fsmpb.AgentState_AGENT_READY},
	xsi.AgentUnavailable: {fsmpb.EventType_AGENT_NOT_READY_EVENT, fsmpb.AgentState_AGENT_NOT_READY},
	xsi.AgentWrapUp:      {fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT, fsmpb.AgentState_AGENT_WORKING_AFTER_CALL},
	xsi.AgentSignOut:     {fsmpb.EventType_AGENT_LOGGED_OFF, fsmpb.AgentState_AGENT_NULL},
}

func (vs *views) agentFact(typ fsmpb.EventType, device, group string) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{
		Type: typ, Via: device, Device: device, AgentId: vs.agentID(device), Group: group, Reason: vs.of(device).agent.GetReason(),
	}}}
}

// agentFacts maps the state of the agent at a device; nil is the state of a user who is not signed in.
func (vs *views) agentFacts(device string, info *xsi.AgentStateInfo) (facts []*fsmpb.Fact) {
	state := xsi.AgentSignOut
	if info != nil && info.State != "" {
		state = info.State
	}
	to, ok := agentEvents[state]
	if !ok {
		vs.odd("agent state")
		return nil
	}
	v := vs.of(device)
	signedIn := v.agent != nil
	v.agentKnown, v.agent = v.agentKnown || !vs.o.GenesysConnector, nil // its queues come with agentSnapshotFacts
	if state == xsi.AgentSignOut {
		if _, hosts := vs.desks.guestAt(device); hosts {
			vs.guestSignedOut(device)
		}
		return []*fsmpb.Fact{vs.agentFact(to.event, device, "")}
	}
	v.agent = &fsmpb.Agent{AgentId: vs.agentID(device), State: to.state, LoggedOn: true, Reason: strings.Clone(info.UnavailableCode)}
	if state == xsi.AgentSignIn || !signedIn { // the sign-in may predate this link
		for _, group := range append([]string{""}, v.queues...) {
			facts = append(facts, vs.agentFact(fsmpb.EventType_AGENT_LOGGED_ON, device, group))
		}
	}
	if state != xsi.AgentSignIn {
		facts = append(facts, vs.agentFact(to.event, device, ""))
	}
	return facts
}

// agentSnapshotFacts maps an agent's state and queues.
func (vs *views) agentSnapshotFacts(device string, e *xsi.AgentSubscriptionEvent) (facts []*fsmpb.Fact) {
	v := vs.of(device)
	for _, queue := range v.queues {
		if !slices.ContainsFunc(e.Joined, func(j xsi.JoinInfo) bool { return vs.device(j.QueueUserID) == queue }) {
			facts = append(facts, vs.setJoined(device, queue, false)...)
		}
	}
	for i := range e.Joined {
		facts = append(facts, vs.joinFacts(device, &e.Joined[i])...)
	}
	v.agentKnown = true
	return append(facts, vs.agentFacts(device, e.State)...)
}

// joinFacts maps that an agent has joined or left a queue (§4.7.4.3).
func (vs *views) joinFacts(device string, j *xsi.JoinInfo) []*fsmpb.Fact {
	if !vs.o.GenesysConnector || j == nil || j.QueueUserID == "" {
		return nil
	}
	return vs.setJoined(device, vs.device(j.QueueUserID), j.Joined)
}

func (vs *views) setJoined(device, queue string, joined bool) []*fsmpb.Fact {
	v := vs.of(device)
	was := slices.Contains(v.queues, queue)
	v.queues = slices.DeleteFunc(slices.Clone(v.queues), func(q string) bool { return q == queue })
	if !joined {
		return []*fsmpb.Fact{vs.agentFact(fsmpb.EventType_AGENT_LOGGED_OFF, device, queue)}
	}
	if v.queues = append(v.queues, queue); was || v.agent == nil {
		return nil
	}
	facts := []*fsmpb.Fact{vs.agentFact(fsmpb.EventType_AGENT_LOGGED_ON, device, queue)}
	for state, to := range agentEvents {
		if state != xsi.AgentSignIn && to.state == v.agent.State {
			facts = append(facts, vs.agentFact(to.event, device, queue))
		}
	}
	return facts
}

// agents are the signed-in agent's entries in a snapshot.
func (v *view) agents() []*fsmpb.Agent {
	all := []*fsmpb.Agent{v.agent}
	for _, queue := range v.queues {
		all = append(all, &fsmpb.Agent{AgentId: v.agent.AgentId, Group: queue, State: v.agent.State, LoggedOn: true, Reason: v.agent.Reason})
	}
	return all
}

func agentSetting(state xsi.AgentState, q *fsmpb.Request) xsi.CallCenter {
	if state != xsi.AgentUnavailable {
		return xsi.CallCenter{State: state}
	}
	return xsi.CallCenter{State: state, UnavailableCode: q.Reason}
}
