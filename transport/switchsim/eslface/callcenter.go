package eslface

import (
	"slices"
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// An agent's statuses and states.
const (
	loggedOut = "Logged Out"
	onBreak   = "On Break"
	available = "Available"

	waiting   = "Waiting"
	receiving = "Receiving"
	inCall    = "In a queue call"
)

// agent is an agent of mod_callcenter. As on FusionPBX, its name is a UUID.
type agent struct {
	name, device  string
	status, state string
	readyTime     string   // only stored and listed
	queues        []string // its tiers, by DN
	serves        *member
}

// member is a caller's stay in a queue.
type member struct {
	id, queue string
	caller    *channel
	joined    int64
	answered  bool
}

func itoa(n int) string { return strconv.Itoa(n) }

func (t *tenant) makeAgents() {
	var queues []string
	for _, d := range t.m.Devices {
		if d.Kind == model.Queue {
			queues = append(queues, d.ID)
		}
	}
	for i, own := range t.m.Agents.All {
		a := &agent{name: t.f.uuid(), device: t.m.Devices[i].ID, state: waiting, readyTime: "0"}
		for _, g := range own.Groups {
			a.queues = append(a.queues, g.Group)
		}
		if len(a.queues) == 0 && len(queues) > 0 {
			a.queues = []string{queues[i%len(queues)]}
		}
		a.status, t.agents = t.status(a.device), append(t.agents, a)
	}
}

func (t *tenant) agentAt(device string) *agent {
	if i := slices.IndexFunc(t.agents, func(a *agent) bool { return a.device == device }); i >= 0 {
		return t.agents[i]
	}
	return nil
}

// status is that of the model's agent at a station.
func (t *tenant) status(device string) string {
	a := t.m.Own(device).Agent()
	switch {
	case a == nil:
		return loggedOut
	case slices.ContainsFunc(a.Groups, func(g model.Group) bool { return g.State != model.AgentNotReady && g.Pending != model.AgentNotReady }):
		return available
	}
	return onBreak
}

func (t *tenant) info(x *channel, action string, headers ...string) {
	if !t.f.opt.NoCallcenter {
		t.f.fire("callcenter::info", x, append([]string{"CC-Action", action}, headers...)...)
	}
}

func (t *tenant) setStatus(a *agent, status string) {
	a.status = status
	if !t.f.opt.NoCallcenter {
		t.f.announce("callcenter::info", nil, "CC-Action", "agent-status-change", "CC-Agent", a.name, "CC-Agent-Status", status)
	}
}

func (t *tenant) setState(a *agent, state string) {
	a.state = state
	t.info(nil, "agent-state-change", "CC-Agent", a.name, "CC-Agent-State", state)
}

func (m *member) describe(more ...string) []string {
	number := m.caller.headers["Caller-Caller-ID-Number"]
	return append(more, "CC-Queue", m.queue, "CC-Member-UUID", m.id, "CC-Member-Session-UUID", m.caller.id, "CC-Member-CID-Name", number, "CC-Member-CID-Number", number)
}

func (t *tenant) joinQueue(x *channel, dn string) {
	t.leaveQueue(x, "TIMEOUT")
	x.set("Caller-Destination-Number", dn, "Caller-Context", t.domain)
	t.pickUp(x)
	m := &member{id: t.f.uuid(), queue: dn + "@" + t.domain, caller: x, joined: t.m.Now.Unix()}
	t.execute(x, "callcenter", m.queue)
	x.member = m
	x.set("variable_cc_side", "member", "variable_cc_queue", m.queue)
	t.info(x, "member-queue-start", m.describe()...)
}

// waits reports whether a channel is a caller whom no agent has answered.
func (x *channel) waits() bool { return x.member != nil && !x.member.answered }

func (t *tenant) leaveQueue(x *channel, reason string) {
	if x.waits() {
		t.info(x, "member-queue-end", x.member.describe("CC-Cause", "Cancel", "CC-Cancel-Reason", reason)...)
		x.member = nil
		t.complete(x)
	}
}

// offer dials an agent. Only a variable links the new channel to the caller.
func (t *tenant) offer(c *call, caller *channel, a *agent) *channel {
	m := caller.member
	a.serves = m
	t.setState(a, receiving)
	t.info(nil, "agent-offering", m.describe("CC-Agent", a.name)...)
	x := t.outbound(c, caller.headers["Caller-Caller-ID-Number"], a.device)
	x.agent, x.dialler = a, caller
	x.set("Caller-Context", "default", "variable_cc_queue", m.queue, "variable_cc_member_session_uuid", caller.id, "variable_cc_agent", a.name, "variable_cc_side", "agent")
	t.create(x)
	return x
}

// connect bridges a caller to the agent who has answered.
func (t *tenant) connect(caller, x *channel) {
	a := x.agent
	a.serves.answered = true
	t.info(x, "bridge-agent-start", a.serves.describe("CC-Agent", a.name, "CC-Agent-UUID", x.id)...)
	caller.set("variable_cc_agent", a.name)
	t.complete(caller)
	t.f.either(func() { t.bridge(caller, x) }, func() { t.setState(a, inCall) })
}

// release ends an agent's part in a call.
func (t *tenant) release(x *channel) {
	a := x.agent
	if a == nil {
		return
	}
	if m := a.serves; a.state == inCall {
		t.info(x, "bridge-agent-end", m.describe("CC-Agent", a.name, "CC-Agent-UUID", x.id, "CC-Hangup-Cause", "SUCCESS")...)
		t.info(m.caller, "member-queue-end", m.describe("CC-Agent", a.name, "CC-Agent-UUID", x.id, "CC-Hangup-Cause", "SUCCESS", "CC-Cause", "Terminated")...)
		if m.caller.member == m {
			m.caller.member = nil
		}
	} else {
		t.info(nil, "bridge-agent-fail", m.describe("CC-Agent", a.name, "CC-Hangup-Cause", x.headers["Hangup-Cause"])...)
	}
	x.agent = nil
	t.setState(a, waiting)
}
