package freeswitch

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The statuses of mod_callcenter's agents.
const (
	loggedOut = "Logged Out"
	onBreak   = "On Break"
	available = "Available"
	onDemand  = "Available (On Demand)"
)

// The states of an agent. Only a waiting one gets calls.
const (
	stateIdle      = "Idle"
	stateWaiting   = "Waiting"
	stateReceiving = "Receiving"
	stateInCall    = "In a queue call"
)

// agent is one of mod_callcenter's that belongs to the tenant. Its events have only its name.
type agent struct {
	name          string
	user          string // its phone, or else the number or name by which it is known
	hasUser       bool   // its contact is no gateway
	reach         fsmpb.Membership_Reach
	status, state string
	channel       string // the ID of its answered channel or its line, as it was last listed
	queues        []string
	delays
	lastCall, readyAt time.Time // last_bridge_end and ready_time
	// isObstructed is true if the lists have shown it free, but one of its tiers occupied.
	isObstructed bool

	statusEvent, stateEvent int64 // the numbers of the last changes
}

// loadAgents takes the tenant's queues and agents from the lists.
func (p *pbxModel) loadAgents(l esl.CallCenter) {
	for _, row := range l.Queues {
		if queue, own := p.queue(row["name"]); own {
			p.AddQueue(queue)
			p.ownQueues = append(p.ownQueues, queue)
		}
	}
	queues := make(map[string][]string)
	hasOccupiedTier := make(map[string]bool)
	for _, row := range l.Tiers {
		if isOccupiedTier(row) {
			hasOccupiedTier[row["agent"]] = true
		}
		if queue, own := p.queue(row["queue"]); own {
			queues[row["agent"]] = append(queues[row["agent"]], queue)
		}
	}
	for _, row := range l.Agents {
		a := agentOf(row)
		a.queues = queues[a.name]
		a.isObstructed = hasOccupiedTier[a.name] && !a.isOccupied()
		p.setContact(a, row["contact"])
	}
}

// setContact moves an agent to the phone of a dial string.
func (p *pbxModel) setContact(a *agent, contact string) {
	var user string
	user, a.reach = p.placeOf(a, contact)
	a.hasUser = !strings.Contains(contact, "sofia/gateway/")
	if a.user != "" && a.user != user {
		p.SetMembers(p.Resolve(a.user), a.name, nil)
		delete(p.agents, a.name)
	}
	if a.user = user; user != "" {
		p.agents[a.name] = a
		p.reportAgent(a)
	}
}

// reportAgent makes an agent that is logged on a member of its queues.
func (p *pbxModel) reportAgent(a *agent) {
	m := callgraph.Member{Interface: a.name, WrapUp: a.wrapUp, Availability: a.availability()}
	switch {
	case a.status == onBreak:
		m.Paused = true
	case a.state == stateIdle, a.hasPendingWrapUp():
		m.Paused, m.Reason = true, callgraph.WrapUpReason
	}
	var members []callgraph.Member
	for _, m.Queue = range a.memberships() {
		members = append(members, m)
	}
	p.SetMembers(p.Resolve(a.user), a.name, members)
}

func (a *agent) memberships() []string {
	switch {
	case a.status == loggedOut:
		return nil
	case len(a.queues) == 0:
		return []string{""}
	}
	return a.queues
}

// agentsAt returns the agents whose phone is a device, by name.
func (p *pbxModel) agentsAt(device string) (list []*agent) {
	for _, name := range slices.Sorted(maps.Keys(p.agents)) {
		if p.Resolve(p.agents[name].user) == device {
			list = append(list, p.agents[name])
		}
	}
	return list
}

// callCenter takes an event of mod_callcenter. c is its live channel, or nil.
func (p *pbxModel) callCenter(c *callgraph.Channel, e esl.Event) {
	queue, own := p.queue(e["CC-Queue"])
	a, caller := p.agents[e["CC-Agent"]], p.Touch(e["CC-Member-Session-UUID"])
	switch action := e["CC-Action"]; {
	case action == "agent-contact-change":
		p.contactChanged(a, e)
	case action == "agent-status-change" && a != nil:
		p.statusChanged(a, e)
	case action == "agent-state-change" && a != nil:
		p.stateChanged(a, e)
	case action == "agent-offering" && own:
		p.offered(a, queue)
	case action == "bridge-agent-fail" && a != nil:
		p.offerFailed(a, e)
	case action == "bridge-agent-end" && a != nil && e["CC-Agent-Bridged"] != "false":
		p.callCompleted(a, caller)
	case action == "bridge-agent-end" && c != nil && !c.Talks():
		p.FreeLine(c)
	case !caller.InCall():
	case action == "bridge-agent-start" && c != nil:
		p.agentChosen(caller, c, e)
		p.connectAgent(a, c, e)
	case (action == "member-queue-start" || action == "member-queue-resume") && advance(&caller.MoveEvent, e):
		p.joinQueue(caller, queue, e)
	case action == "member-queue-end" && e["CC-Cause"] == "Cancel" && caller.Queue == p.QueueDevice(caller, queue) && advance(&caller.MoveEvent, e):
		p.exitQueue(caller, e["CC-Cancel-Reason"])
	}
	p.concerned = p.concerned || own || a != nil
}

// connectAgent takes the channel by which an agent has answered a queue's call. a is nil if the lists lack the agent.
// No event reports a tier, so a new agent's first call can precede the lists that show it.
func (p *pbxModel) connectAgent(a *agent, c *callgraph.Channel, e esl.Event) {
	var device string
	if a != nil {
		device = p.Resolve(a.user)
		p.ConnectAgent(device, c)
	} else if !c.IsPhone() {
		device = p.DN(strings.TrimSuffix(e["CC-Agent"], "@"+p.domain))
	}
	if queue, own := p.queue(e["CC-Queue"]); own && (a == nil || len(a.queues) == 0) {
		p.CreditNewMember(device, queue, c)
	}
}

func (p *pbxModel) joinQueue(c *callgraph.Channel, queue string, e esl.Event) {
	if c.Queue != "" && c.Queue != p.QueueDevice(c, queue) { // the end of its last visit is still to come
		p.exitQueue(c, "")
	}
	p.leavePeer(c, p.QueueDevice(c, queue))
	var waiting int32 = 1
	for _, x := range p.QueuedAt(p.Resolve(queue)) {
		if x != c {
			waiting++
		}
	}
	p.JoinQueue(c, queue, e[destination], waiting, waiting)
}

// exitQueue takes a caller that leaves its queue without an answer, and does not hang up.
func (p *pbxModel) exitQueue(c *callgraph.Channel, reason string) {
	exit := fsmpb.QueueExit_EXIT_DIVERTED
	if strings.HasSuffix(reason, "TIMEOUT") {
		exit = fsmpb.QueueExit_EXIT_TIMEOUT
	}
	if reason == "EXIT_WITH_KEY" {
		exit = fsmpb.QueueExit_EXIT_KEY
	} else {
		p.GiveUpQueue(c)
	}
	p.LeaveQueue(c)
	p.ExplainExit(c, exit)
}
