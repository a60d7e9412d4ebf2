package amilink

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Queues and who answers for them. Asterisk knows a member for each queue, ECMA-269 an agent: who
// is a member of any queue is logged on, and not ready if paused in all of them.

// agent is a device that is a member of some queue.
type agent struct {
	members    []*member
	state      fsmpb.AgentState // as it was last told
	busy       map[string]bool  // IDs of the channels by which queues gave it calls
	wrapsUp    int
	id, reason string // as they were last reported
}

// memberKey identifies a queue member by Asterisk's names.
type memberKey struct{ queue, interf string }

func keyOf(m *ami.Message) memberKey {
	return memberKey{m.Get("Queue"), cmp.Or(m.Get("Interface"), m.Get("Location"))}
}

// member is a device in one queue.
type member struct {
	memberKey
	stateInterface string
	name           string
	dynamic        bool
	paused         bool
	reason         string
	wrapUp         time.Duration
}

func (a *agent) in(key memberKey) *member {
	for _, x := range a.members {
		if x.memberKey == key {
			return x
		}
	}
	return nil
}

// agent returns the agent at a device, and creates it if necessary.
func (p *picture) agent(device string) *agent {
	if p.agents[device] == nil {
		p.agents[device] = &agent{state: fsmpb.AgentState_AGENT_NULL, busy: make(map[string]bool)}
	}
	return p.agents[device]
}

func (p *picture) memberTold(m *ami.Message) {
	key := keyOf(m)
	p.learnContexts(key, m.Get("StateInterface"))
	device := p.memberDevice(key, m.Get("StateInterface"))
	if was, ok := p.members[key]; ok && was != device {
		p.memberGone(m)
	}
	a := p.agent(device)
	x := a.in(key)
	if x == nil {
		x = &member{memberKey: memberKey{strings.Clone(key.queue), strings.Clone(key.interf)}, stateInterface: strings.Clone(m.Get("StateInterface"))}
		a.members = append(a.members, x)
		p.members[x.memberKey], p.queues[x.queue] = device, true
	}
	x.name = strings.Clone(cmp.Or(m.Get("MemberName"), m.Get("Name")))
	x.dynamic = m.Get("Membership") == "dynamic"
	x.paused, x.reason = m.Get("Paused") == "1", strings.Clone(m.Get("PausedReason"))
	x.wrapUp = time.Duration(m.Int("Wrapuptime")) * time.Second
	p.agentChanged(device)
}

func (p *picture) memberGone(m *ami.Message) {
	key := keyOf(m)
	device, a := p.agentAt(key)
	if delete(p.members, key); a != nil {
		a.members = slices.DeleteFunc(a.members, func(x *member) bool { return x.memberKey == key })
		p.agentChanged(device)
	}
}

// agentAt returns the agent of a queue member, and its device; nil if there is none. A member that
// left the queue during its call may still be an agent through another queue.
func (p *picture) agentAt(key memberKey) (string, *agent) {
	device, ok := p.members[key]
	if !ok {
		device = p.memberDevice(key, "")
	}
	return device, p.agents[device]
}

// agentConnects is for an agent who gets a call from a queue.
func (p *picture) agentConnects(m *ami.Message) {
	c := p.seen(m, "Dest")
	device, a := p.agentAt(keyOf(m))
	if c == nil || c.call == nil || a == nil {
		return
	}
	if c.wire() { // Asterisk may take it out of the call at any moment, and the phone talks on
		c = cmp.Or(c.call.find(func(x *channel) bool { return x.answered && x.device == device }), c.call.find(func(x *channel) bool { return x.answered }), c)
	}
	p.serves(c, device)
}

// serves notes that a channel is by which an agent has a queue's call.
func (p *picture) serves(c *channel, device string) {
	c.agent = device
	p.agents[device].busy[c.id] = true
	p.changed.channel(c)
	p.agentChanged(device)
}

func (p *picture) agentCompletes(m *ami.Message) {
	caller := p.channels[m.Get("Uniqueid")]
	device, a := p.agentAt(keyOf(m))
	if a == nil {
		return
	}
	if x := a.in(keyOf(m)); x != nil && cmp.Or(x.wrapUp, p.wrapUp) > 0 {
		p.later(cmp.Or(x.wrapUp, p.wrapUp), timer{kind: wrapUpTimer, device: device}) // no event reports its end
	}
	for id := range a.busy {
		if x := p.channels[id]; x == nil || x.call == nil || caller != nil && x.call == caller.call {
			p.agentFree(device, id)
		}
	}
}

// completeWait is how long AgentComplete may take behind the end of a phone that was called through a
// Local channel. It says whether the agent wraps up.
const completeWait = 250 * time.Millisecond

// agentLeaves frees the agent whose channel leaves a queue's call, unless AgentComplete does so first.
func (p *picture) agentLeaves(c *channel) {
	if c.agent != "" {
		p.later(completeWait, timer{kind: freeTimer, subject: c.id, device: c.agent})
	}
}

// agentFree is for a channel by which an agent had a call. The channel may have hung up.
func (p *picture) agentFree(device, id string) {
	p.cancel(freeTimer, device, id)
	if c := p.channels[id]; c != nil {
		c.agent = ""
		p.changed.channel(c)
	}
	if a := p.agents[device]; a != nil {
		delete(a.busy, id)
		p.agentChanged(device)
	}
}

// wrapUpReason is the pause reason that stands for work after a call.
const wrapUpReason = "wrap-up"

// agentID is the ID of the agent at a device. A member without a name is named by its interface.
func (p *picture) agentID(device string) string {
	if a := p.agents[device]; p.agentIDs && a != nil && len(a.members) > 0 && a.members[0].name != a.members[0].interf {
		return cmp.Or(printable(a.members[0].name), device)
	}
	return device
}

// paused reports whether an agent is paused in all of its queues.
func (a *agent) paused() bool {
	return len(a.members) > 0 && !slices.ContainsFunc(a.members, func(x *member) bool { return !x.paused })
}

// now is an agent's state; null: the device is in no queue.
func (a *agent) now() (state fsmpb.AgentState, reason string) {
	paused := a.paused()
	switch {
	case len(a.members) == 0:
		return fsmpb.AgentState_AGENT_NULL, ""
	case len(a.busy) > 0:
		return fsmpb.AgentState_AGENT_BUSY, ""
	case paused && a.members[0].reason == wrapUpReason:
		return fsmpb.AgentState_AGENT_WORKING_AFTER_CALL, ""
	case paused:
		return fsmpb.AgentState_AGENT_NOT_READY, a.members[0].reason
	case a.wrapsUp > 0:
		return fsmpb.AgentState_AGENT_WORKING_AFTER_CALL, ""
	}
	return fsmpb.AgentState_AGENT_READY, ""
}

// agentEvents are the events by which the states are told.
var agentEvents = map[fsmpb.AgentState]fsmpb.EventType{
	fsmpb.AgentState_AGENT_NULL:               fsmpb.EventType_AGENT_LOGGED_OFF,
	fsmpb.AgentState_AGENT_READY:              fsmpb.EventType_AGENT_READY_EVENT,
	fsmpb.AgentState_AGENT_NOT_READY:          fsmpb.EventType_AGENT_NOT_READY_EVENT,
	fsmpb.AgentState_AGENT_BUSY:               fsmpb.EventType_AGENT_BUSY_EVENT,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT,
}

func (p *picture) agentChanged(device string) {
	a := p.agents[device]
	if a == nil {
		return
	}
	is, reason := a.now()
	if id := p.agentID(device); is != fsmpb.AgentState_AGENT_NULL && id != a.id {
		if a.state != fsmpb.AgentState_AGENT_NULL { // another agent has taken the desk
			a.state, a.reason = fsmpb.AgentState_AGENT_NULL, ""
			p.tellAgent(fsmpb.EventType_AGENT_LOGGED_OFF, device, a.id, "")
		}
		a.id = id
	}
	was := a.state
	if is == was && reason == a.reason {
		return
	}
	if a.state, a.reason = is, reason; is == fsmpb.AgentState_AGENT_NULL {
		delete(p.agents, device)
		p.cancel(wrapUpTimer, device, "")
	}
	if was == fsmpb.AgentState_AGENT_NULL {
		p.tellAgent(fsmpb.EventType_AGENT_LOGGED_ON, device, a.id, "")
	}
	p.tellAgent(agentEvents[is], device, a.id, printable(reason))
}

func (p *picture) tellAgent(typ fsmpb.EventType, device, id, reason string) {
	if p.wanted(device) {
		p.tell(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: device, Device: device, AgentId: id, Reason: reason}}})
	}
}

func (p *picture) queueJoin(m *ami.Message) {
	c := p.seen(m, "")
	if c == nil || c.call == nil {
		return
	}
	queue := strings.Clone(m.Get("Queue"))
	p.queues[queue] = true
	p.originates(c, m)
	c.call.reached(m.Get("Exten"), p.resolve(queue))
	p.leaveRoutePoint(c, party(p.resolve(queue)))
	p.leaveDialplan(c, party(queue))
	c.queue, c.taken = p.resolve(queue), false
	p.forgetFailed(c.call, why{cause: "callForwardBusy", to: party(c.queue)})
	count, position := int32(m.Int("Count")), int32(m.Int("Position"))
	p.update(c.call, c.queue, why{more: func(e *fsmpb.CallEvent) {
		e.NumberQueued, e.CallsInFront = new(count), new(position-1)
	}})
}

func (p *picture) queueLeave(m *ami.Message) {
	c := p.seen(m, "")
	if c == nil || c.call == nil || c.queue == "" {
		return
	}
	if p.releaseBefore(c); c.request != 0 && !c.taken {
		p.release(c) // the caller abandoned
	}
	queue := c.queue
	c.queue = ""
	w := why{}
	if answered := c.call.talking(c.device); len(answered) > 0 && (c.taken || !c.wire()) {
		w = why{cause: "distributed", to: party(answered[len(answered)-1])}
	} else if !c.hanging {
		w = why{to: partyOr("")} // its time in the queue is over
	}
	p.update(c.call, queue, w)
}

// deviceState tells whether a phone is there. One that isn't registered can't be reached.
func (p *picture) deviceState(m *ami.Message) {
	name := m.Get("Device")
	tech, endpoint, ok := strings.Cut(name, "/")
	if !ok || tech == "Local" {
		return
	}
	endpoint = strings.Clone(endpoint)
	known := p.dial[endpoint] != ""
	away := m.Get("State") == "UNAVAILABLE" || m.Get("State") == "INVALID"
	if known && away == p.away[endpoint] {
		return
	}
	device := p.resolve(endpoint)
	was := p.outOfService(device)
	if !known {
		p.dial[endpoint] = strings.Clone(name)
	}
	if p.away[endpoint] = away; !away {
		delete(p.away, endpoint)
	}
	if p.outOfService(device) != was && p.wanted(device) {
		p.tell(p.service(device))
	}
}

// outOfService reports whether none of a device's endpoints is registered.
func (p *picture) outOfService(device string) bool { return p.away[p.endpoint(device)] }

// service says whether a device is there.
func (p *picture) service(device string) *fsmpb.Fact {
	typ := fsmpb.EventType_BACK_IN_SERVICE
	if p.outOfService(device) {
		typ = fsmpb.EventType_OUT_OF_SERVICE
	}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Via: device, Device: device}}}
}
