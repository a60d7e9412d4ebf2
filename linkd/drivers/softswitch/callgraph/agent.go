package callgraph

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// A PBX has a member for each queue, and ECMA-269 one agent. A member of any queue is logged on, and is
// not ready if it is paused in all of them.

// Agent is a device that is a member of some queue.
type Agent struct {
	Members    []*Member
	state      fsmpb.AgentState // as it was last reported
	busy       map[string]bool  // IDs of the channels by which queues gave it calls
	wrapsUp    int
	ID, reason string       // as they were last reported
	counted    []queueState // as it was last reported; empty for a monitored device
}

// MemberKey identifies a queue member by the PBX's names. An agent that is logged on to no queue has an
// empty Queue.
type MemberKey struct{ Queue, Interface string }

// Member is a device in one queue.
type Member struct {
	MemberKey
	StateInterface string
	Name           string
	Dynamic        bool
	Paused         bool
	Reason         string
	WrapUp         time.Duration
	Availability

	condition condition // derived by review
}

// Member returns one of the members of an agent, which may be nil; nil if it has no such member.
func (a *Agent) Member(key MemberKey) *Member {
	if a == nil {
		return nil
	}
	for _, x := range a.Members {
		if x.MemberKey == key {
			return x
		}
	}
	return nil
}

// MembersAt returns the members of the agent at a device, if there is one.
func (g *Graph) MembersAt(device string) []*Member {
	if a := g.Agents[device]; a != nil {
		return a.Members
	}
	return nil
}

// agentAt returns the agent at a device, and creates it if necessary.
func (g *Graph) agentAt(device string) *Agent {
	if g.Agents[device] == nil {
		g.Agents[device] = &Agent{state: fsmpb.AgentState_AGENT_NULL, busy: make(map[string]bool)}
	}
	return g.Agents[device]
}

// PutMember adds or changes a device's membership in a queue. The graph keeps its strings.
func (g *Graph) PutMember(device string, m Member) {
	if was, ok := g.Members[m.MemberKey]; ok && was != device {
		g.RemoveMember(was, m.MemberKey)
	}
	a, before := g.agentAt(device), g.memberships(device)
	if x := a.Member(m.MemberKey); x != nil {
		m.StateInterface = x.StateInterface
		*x = m
	} else {
		a.Members = append(a.Members, &m)
		g.Members[m.MemberKey], g.queues[m.Queue] = device, true
	}
	g.membersChanged(device, before)
	g.releaseToWrapUp(device)
}

// RemoveMember ends a device's membership in a queue.
func (g *Graph) RemoveMember(device string, key MemberKey) {
	delete(g.Members, key)
	if a := g.Agents[device]; a != nil {
		before := g.memberships(device)
		a.Members = slices.DeleteFunc(a.Members, func(x *Member) bool { return x.MemberKey == key })
		g.membersChanged(device, before)
	}
}

// SetMembers replaces the members with an interface at a device, in one change.
func (g *Graph) SetMembers(device, interf string, members []Member) {
	if g.Agents[device] == nil && len(members) == 0 {
		return
	}
	a, before := g.agentAt(device), g.memberships(device)
	a.Members = slices.DeleteFunc(a.Members, func(x *Member) bool {
		if x.Interface == interf {
			delete(g.Members, x.MemberKey)
		}
		return x.Interface == interf
	})
	for _, m := range members {
		a.Members, g.Members[m.MemberKey] = append(a.Members, &m), device
	}
	g.membersChanged(device, before)
}

// TakeMembers takes the queues and members of a graph loaded from lists, and reports the agents
// that change. A reload adds and removes members without events.
func (g *Graph) TakeMembers(loaded *Graph) {
	g.queues, g.Members = loaded.queues, loaded.Members
	for device := range loaded.Agents {
		g.agentAt(device)
	}
	for _, device := range slices.Sorted(maps.Keys(g.Agents)) {
		before := g.memberships(device)
		g.Agents[device].Members = nil
		if a := loaded.Agents[device]; a != nil {
			g.Agents[device].Members = a.Members
		}
		g.membersChanged(device, before)
	}
}

// memberships returns a device's queues with their pauses.
func (g *Graph) memberships(device string) *fsmpb.Memberships {
	all := new(fsmpb.Memberships)
	if a := g.Agents[device]; a != nil {
		for _, x := range a.Members {
			m := &fsmpb.Membership{Queue: g.Resolve(x.Queue), Paused: x.isSkipped(), Reason: x.condition.obstacle, Reach: x.condition.reach}
			if x.Paused {
				m.Reason = printable(x.Reason)
			}
			if x.Queue != "" {
				all.Items = append(all.Items, m)
			}
		}
	}
	slices.SortStableFunc(all.Items, func(a, b *fsmpb.Membership) int { return cmp.Compare(a.Queue, b.Queue) })
	return all
}

// membersChanged reports a change of a device's members. Its queues go with the events that this
// causes, or else in one of their own.
func (g *Graph) membersChanged(device string, before *fsmpb.Memberships) {
	g.review(device)
	queues := g.memberships(device)
	if proto.Equal(before, queues) {
		queues = nil
	}
	if reported := g.reportState(device, queues); !reported && queues != nil {
		g.reportAgent(&fsmpb.AgentEvent{Device: device, Queues: queues})
	}
}

// ConnectAgent makes the agent at a device busy with the call for which a queue has dialled a channel.
// A call that a colleague has picked up is only credited to it.
func (g *Graph) ConnectAgent(device string, c *Channel) {
	if !c.InCall() || g.Agents[device] == nil {
		return
	}
	if c.IsWire() { // the PBX may take it out of the call at any moment, and the phone talks on
		c = cmp.Or(g.answeredFor(c.Call, device), c)
	}
	if c.line != pickupLine || c.Device == device {
		g.serves(c, device)
	}
	g.credit(c, device)
}

// serves notes that a channel is by which an agent has a queue's call.
func (g *Graph) serves(c *Channel, device string) {
	c.agent = device
	g.Agents[device].busy[c.ID] = true
	g.changed.channel(c)
	g.agentChanged(device)
}

// CompleteAgent ends the conversation of a member at a device with a queue's caller, which may be nil.
// It starts the member's wrap-up time.
func (g *Graph) CompleteAgent(device string, key MemberKey, caller *Channel) {
	if x := g.Agents[device].Member(key); x != nil && g.wrapUpOf(x) > 0 {
		g.later(g.wrapUpOf(x), timer{kind: wrapUpTimer, device: device}) // no event reports its end
	}
	g.ReleaseAgent(device, caller)
}

// wrapUpOf returns a member's own wrap-up time, or else its queue's, or else the switch's.
func (g *Graph) wrapUpOf(x *Member) time.Duration {
	if x.WrapUp != 0 || g.QueueWrapUp == nil {
		return cmp.Or(x.WrapUp, g.WrapUp)
	}
	return cmp.Or(g.QueueWrapUp(x.Queue), g.WrapUp)
}

// ReleaseAgent is CompleteAgent for a member whose wrap-up time has started before.
func (g *Graph) ReleaseAgent(device string, caller *Channel) {
	a := g.Agents[device]
	if a == nil {
		return
	}
	for id := range a.busy {
		if x := g.Channels[id]; x == nil || x.Call == nil || caller != nil && x.Call == caller.Call {
			g.agentFree(device, id)
		}
	}
	g.agentChanged(device) // it may have left the call long before, by a transfer
}

// agentFree is for a channel by which an agent had a call. The channel may have hung up.
func (g *Graph) agentFree(device, id string) {
	g.cancel(freeTimer, device, id)
	if c := g.Channels[id]; c != nil {
		c.agent = ""
		g.changed.channel(c)
	}
	if a := g.Agents[device]; a != nil {
		delete(a.busy, id)
		g.agentChanged(device)
	}
}

// WrapUpReason is the pause reason that stands for work after a call.
const WrapUpReason = "wrap-up"

// AgentID is the ID of the agent at a device. A member without a name is named by its interface.
func (g *Graph) AgentID(device string) string {
	if a := g.Agents[device]; g.AgentIDs && a != nil && len(a.Members) > 0 && a.Members[0].Name != a.Members[0].Interface {
		return cmp.Or(printable(a.Members[0].Name), device)
	}
	return device
}

// Paused reports whether an agent is paused in all of its queues.
func (a *Agent) Paused() bool {
	return len(a.Members) > 0 && !slices.ContainsFunc(a.Members, func(x *Member) bool { return !x.Paused })
}

// Serves reports whether an agent, which may be nil, has a channel in a queue's call.
func (a *Agent) Serves() bool { return a != nil && len(a.busy) > 0 }

// State is an agent's state; null: the device is in no queue.
func (a *Agent) State() (state fsmpb.AgentState, reason string) {
	paused := a.Paused()
	switch {
	case len(a.Members) == 0:
		return fsmpb.AgentState_AGENT_NULL, ""
	case a.Serves(), slices.ContainsFunc(a.Members, (*Member).isEngaged):
		return fsmpb.AgentState_AGENT_BUSY, ""
	case paused && a.Members[0].Reason == WrapUpReason:
		return fsmpb.AgentState_AGENT_WORKING_AFTER_CALL, ""
	case paused:
		return fsmpb.AgentState_AGENT_NOT_READY, a.Members[0].Reason
	case a.obstacle() != "":
		return fsmpb.AgentState_AGENT_NOT_READY, a.obstacle()
	case a.wrapsUp > 0:
		return fsmpb.AgentState_AGENT_WORKING_AFTER_CALL, ""
	}
	return fsmpb.AgentState_AGENT_READY, ""
}

// agentEvents are the events that report the states.
var agentEvents = map[fsmpb.AgentState]fsmpb.EventType{
	fsmpb.AgentState_AGENT_NULL:               fsmpb.EventType_AGENT_LOGGED_OFF,
	fsmpb.AgentState_AGENT_READY:              fsmpb.EventType_AGENT_READY_EVENT,
	fsmpb.AgentState_AGENT_NOT_READY:          fsmpb.EventType_AGENT_NOT_READY_EVENT,
	fsmpb.AgentState_AGENT_BUSY:               fsmpb.EventType_AGENT_BUSY_EVENT,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT,
}

func (g *Graph) agentChanged(device string) { g.reportState(device, nil) }

// reportState reports whether the state of the agent at a device has changed, and emits that. queues may be nil.
func (g *Graph) reportState(device string, queues *fsmpb.Memberships) bool {
	a := g.Agents[device]
	if a == nil {
		return false
	}
	g.reportToQueues(device, a)
	is, reason := a.State()
	if id := g.AgentID(device); is != fsmpb.AgentState_AGENT_NULL && id != a.ID {
		if a.state != fsmpb.AgentState_AGENT_NULL { // another agent has taken the desk
			a.state, a.reason = fsmpb.AgentState_AGENT_NULL, ""
			g.reportAgent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_OFF, Device: device, AgentId: a.ID})
		}
		a.ID = id
	}
	was := a.state
	if is == was && reason == a.reason {
		return false
	}
	if a.state, a.reason = is, reason; is == fsmpb.AgentState_AGENT_NULL {
		delete(g.Agents, device)
		g.cancel(wrapUpTimer, device, "")
	}
	if was == fsmpb.AgentState_AGENT_NULL {
		g.reportAgent(&fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_ON, Device: device, AgentId: a.ID, Queues: queues})
		queues = nil
	}
	g.reportAgent(&fsmpb.AgentEvent{Type: agentEvents[is], Device: device, AgentId: a.ID, Reason: printable(reason), Queues: queues})
	return true
}

func (g *Graph) reportAgent(e *fsmpb.AgentEvent) {
	if e.Via = e.Device; g.Wanted(e.Device) {
		g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: e}})
	}
}
