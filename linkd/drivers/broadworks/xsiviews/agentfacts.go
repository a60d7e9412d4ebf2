package xsiviews

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks has one state for all queues of an agent, and does not report that an agent is busy.
// The agent has no group. With Options.GenesysConnector, a signed-in agent is also logged on to each
// queue that it has joined. Without it, only applications see the queues.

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

func (vs *Views) agentFact(typ fsmpb.EventType, device, group string) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{
		Type: typ, Via: device, Device: device, AgentId: vs.users.AgentID(device), Group: group, Reason: vs.of(device).agent.GetReason(),
	}}}
}

// agentFacts maps the state of the agent at a device; nil is the state of a user who is not signed in.
func (vs *Views) agentFacts(device string, info *xsi.AgentStateInfo) (facts []*fsmpb.Fact) {
	state := xsi.AgentSignOut
	if info != nil && info.State != "" {
		state = info.State
	}
	to, ok := agentEvents[state]
	if !ok {
		vs.o.CountAnomaly("agent state")
		return nil
	}
	v := vs.of(device)
	signedIn := v.agent != nil
	v.agent = nil
	v.agentKnown = v.agentKnown || !vs.o.GenesysConnector // its queues come with agentSnapshotFacts
	if state == xsi.AgentSignOut {
		return []*fsmpb.Fact{vs.agentFact(to.event, device, "")}
	}
	v.agent = &fsmpb.Agent{AgentId: vs.users.AgentID(device), State: to.state, LoggedOn: true, Reason: strings.Clone(info.UnavailableCode)}
	if state == xsi.AgentSignIn || !signedIn { // the sign-in may predate this link
		for _, group := range append([]string{""}, vs.groups(v)...) {
			facts = append(facts, vs.agentFact(fsmpb.EventType_AGENT_LOGGED_ON, device, group))
		}
	}
	if state != xsi.AgentSignIn {
		facts = append(facts, vs.agentFact(to.event, device, ""))
	}
	return facts
}

// agentSnapshotFacts maps an agent's state and queues.
func (vs *Views) agentSnapshotFacts(device string, e *xsi.AgentSubscriptionEvent) (facts []*fsmpb.Fact) {
	v := vs.of(device)
	for _, queue := range v.queues {
		if !slices.ContainsFunc(e.Joined, func(j xsi.JoinInfo) bool { return vs.users.Device(j.QueueUserID) == queue }) {
			facts = append(facts, vs.setJoined(device, queue, false)...)
		}
	}
	for i := range e.Joined {
		facts = append(facts, vs.applyJoin(device, &e.Joined[i])...)
	}
	v.agentKnown = true
	return vs.withQueues(device, append(facts, vs.agentFacts(device, e.State)...))
}

// joinFacts maps that an agent has joined or left a queue (§4.7.4.3).
func (vs *Views) joinFacts(device string, j *xsi.JoinInfo) []*fsmpb.Fact {
	return vs.withQueues(device, vs.applyJoin(device, j))
}

// withQueues adds the agent's queues to the first of its facts, or as a fact of their own.
func (vs *Views) withQueues(device string, facts []*fsmpb.Fact) []*fsmpb.Fact {
	if vs.o.GenesysConnector {
		return facts
	}
	if len(facts) == 0 {
		facts = append(facts, vs.agentFact(fsmpb.EventType_EVENT_UNKNOWN, device, ""))
	}
	facts[0].GetAgent().Queues = vs.of(device).memberships()
	return facts
}

// memberships has no pauses, because BroadWorks has none for a single queue.
func (v *view) memberships() *fsmpb.Memberships {
	all := new(fsmpb.Memberships)
	for _, queue := range v.queues {
		all.Items = append(all.Items, &fsmpb.Membership{Queue: queue})
	}
	return all
}

// groups are the queues to which a signed-in agent is logged on.
func (vs *Views) groups(v *view) []string {
	if !vs.o.GenesysConnector {
		return nil
	}
	return v.queues
}

func (vs *Views) applyJoin(device string, j *xsi.JoinInfo) []*fsmpb.Fact {
	if j == nil || j.QueueUserID == "" {
		return nil
	}
	return vs.setJoined(device, vs.users.Device(j.QueueUserID), j.Joined)
}

func (vs *Views) setJoined(device, queue string, joined bool) []*fsmpb.Fact {
	v := vs.of(device)
	was := slices.Contains(v.queues, queue)
	v.queues = slices.DeleteFunc(slices.Clone(v.queues), func(q string) bool { return q == queue })
	if joined {
		v.queues = append(v.queues, queue)
	}
	switch {
	case !vs.o.GenesysConnector, joined && (was || v.agent == nil):
		return nil
	case !joined:
		return []*fsmpb.Fact{vs.agentFact(fsmpb.EventType_AGENT_LOGGED_OFF, device, queue)}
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
func (vs *Views) agents(v *view) []*fsmpb.Agent {
	all := []*fsmpb.Agent{v.agent}
	for _, queue := range vs.groups(v) {
		all = append(all, &fsmpb.Agent{AgentId: v.agent.AgentId, Group: queue, State: v.agent.State, LoggedOn: true, Reason: v.agent.Reason})
	}
	return all
}
