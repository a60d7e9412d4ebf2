package callgraph

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A member can answer on any phone, and need not be a DN. Its visits are credited to it all the same. One
// that is no monitored device has no agent events, so its state is reported at each of its queues.

// answeredFor returns the party that has answered for the member at a device, or nil. On another phone it
// is the last one, because the caller may have answered too, as a dialler's customer does.
func (g *Graph) answeredFor(c *Call, device string) *Channel {
	if x := c.Find(func(x *Channel) bool { return x.HasAnswered() && x.Device == device }); x != nil {
		return x
	}
	for _, x := range slices.Backward(c.Channels) {
		if !x.IsWire() && x.HasAnswered() {
			return x
		}
	}
	return nil
}

// notePickup marks a channel, which may be nil, that answers without having rung.
func (g *Graph) notePickup(c *Channel) {
	if c.InCall() && c.line == linePerCall {
		c.line = pickupLine
	}
}

// answerByPickup precedes a caller's exit from its queue. Asterisk may report no end of the queue's own dial
// if that was picked up.
func (g *Graph) answerByPickup(caller *Channel) {
	picker := caller.Call.Find(func(x *Channel) bool { return x.line == pickupLine && x.Dialler == caller && !x.Talks() })
	if picker != nil && caller.wait == waiting {
		g.EndDial(caller, g.Touch(picker.ID), DialResult{Answered: true})
	}
}

// credit names the member for which a channel has answered, unless that is the monitored agent at its device.
func (g *Graph) credit(c *Channel, device string) {
	if c.IsWire() {
		return
	}
	isMonitored := g.Wanted(device)
	if isMonitored && c.Device == device {
		return
	}
	inOwnQueue := func(x *Member) bool { return g.Wanted(g.Resolve(x.Queue)) }
	if isMonitored || slices.ContainsFunc(g.Agents[device].Members, inOwnQueue) { // otherwise it may be another tenant's
		g.nameMember(c, device)
	}
}

// levelNewMembers is the feature level from which a member is credited before the lists show its queues.
const levelNewMembers = 19

// CreditNewMember names the member that a queue has connected by a channel, before the lists show that membership.
// If device is empty, the member is known by the number of the phone that has answered.
func (g *Graph) CreditNewMember(device, queue string, c *Channel) {
	if !g.at(levelNewMembers) || !c.InCall() || !g.Wanted(g.Resolve(queue)) {
		return
	}
	if c.IsWire() {
		c = cmp.Or(g.answeredFor(c.Call, device), c)
	}
	device = cmp.Or(device, c.Device)
	isCredited := g.Wanted(device) && (c.Device == device || g.Agents[device] != nil)
	if !isCredited && !c.IsWire() && !c.IsForeign() {
		g.nameMember(c, device)
	}
}

func (g *Graph) nameMember(c *Channel, device string) {
	withAgent := func(e *fsmpb.CallEvent) { e.Course.Agent, e.Course.Silent = g.AgentID(device), false } // also during an announcement
	g.supplement(c.Call, fsmpb.EventType_CALL_INFORMATION, c.Call.Shown(c.Device), detail{more: withAgent})
}

// queueState is an agent's state in the queue with one of the PBX's names.
type queueState struct {
	queue string
	state fsmpb.AgentState
}

// stateIn returns an agent's state in a queue; null if it is no member.
func (a *Agent) stateIn(queue string) fsmpb.AgentState {
	if !slices.ContainsFunc(a.Members, func(x *Member) bool { return x.Queue == queue }) {
		return fsmpb.AgentState_AGENT_NULL
	}
	takesCalls := func(x *Member) bool {
		return x.Queue == queue && !x.isSkipped() && x.condition.reach != fsmpb.Membership_UNREACHABLE
	}
	state, _ := a.State()
	switch {
	case state != fsmpb.AgentState_AGENT_READY:
	case slices.ContainsFunc(a.Members, func(x *Member) bool { return x.condition.activity == InUse }):
		return fsmpb.AgentState_AGENT_BUSY // as a monitored agent is on any call
	case !slices.ContainsFunc(a.Members, takesCalls):
		return fsmpb.AgentState_AGENT_NOT_READY
	}
	return state
}

// reportToQueues reports the changed states of an agent that is no monitored device.
func (g *Graph) reportToQueues(device string, a *Agent) {
	before := a.counted
	a.counted = nil
	if !g.Wanted(device) {
		for _, x := range a.Members {
			a.counted = append(a.counted, queueState{x.Queue, a.stateIn(x.Queue)})
		}
	}
	slices.SortFunc(a.counted, func(x, y queueState) int { return cmp.Compare(x.queue, y.queue) }) // lists and events differ in their order
	a.counted = slices.Compact(a.counted)
	report := func(queue string, state fsmpb.AgentState) {
		if dn := g.DN(queue); dn != "" {
			g.reportAgent(&fsmpb.AgentEvent{Device: dn, Member: &fsmpb.QueueMember{Name: printable(device), State: state}})
		}
	}
	for _, old := range before {
		if !slices.ContainsFunc(a.counted, func(x queueState) bool { return x.queue == old.queue }) {
			report(old.queue, fsmpb.AgentState_AGENT_NULL)
		}
	}
	for _, x := range a.counted {
		if !slices.Contains(before, x) {
			report(x.queue, x.state)
		}
	}
}

// unmonitoredMembers returns the members of a DN that are no monitored devices; none unless it is a queue.
func (g *Graph) unmonitoredMembers(dn string) (list []*fsmpb.QueueMember) {
	queue := g.QueueName(dn)
	if !g.queues[queue] {
		return nil
	}
	for device, a := range g.Agents {
		if state := a.stateIn(queue); state != fsmpb.AgentState_AGENT_NULL && !g.Wanted(device) {
			list = append(list, &fsmpb.QueueMember{Name: printable(device), State: state})
		}
	}
	slices.SortFunc(list, func(a, b *fsmpb.QueueMember) int { return cmp.Compare(a.Name, b.Name) })
	return list
}
