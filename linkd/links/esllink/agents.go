package esllink

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The statuses of mod_callcenter's agents, and the state in which an available one gets no calls.
const (
	loggedOut = "Logged Out"
	onBreak   = "On Break"
	idle      = "Idle"
)

// agent is one of mod_callcenter's whose contact is a phone of the tenant. Its events have only its name.
type agent struct {
	name, user    string
	status, state string
	queues        []string
	wrapUp        time.Duration

	statusEvent, stateEvent int64 // the numbers of the last changes
}

// drawAgents takes the tenant's queues and agents from the lists.
func (p *picture) drawAgents(l esl.CallCenter) {
	for _, row := range l.Queues {
		if queue, own := p.queue(row["name"]); own {
			p.AddQueue(queue)
		}
	}
	queues := make(map[string][]string)
	for _, row := range l.Tiers {
		if queue, own := p.queue(row["queue"]); own {
			queues[row["agent"]] = append(queues[row["agent"]], queue)
		}
	}
	for _, row := range l.Agents {
		seconds, _ := strconv.Atoi(row["wrap_up_time"]) // anything else is none
		a := &agent{name: row["name"], status: row["status"], state: row["state"], queues: queues[row["name"]], wrapUp: time.Duration(seconds) * time.Second}
		p.setContact(a, row["contact"])
	}
}

// setContact moves an agent to the phone of a dial string. One without a domain is the tenant's if the
// agent is in one of its queues.
func (p *picture) setContact(a *agent, contact string) {
	user, domain := esl.Contact(contact)
	if domain != p.domain && domain != p.context && (domain != "" || len(a.queues) == 0) {
		user = ""
	}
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
func (p *picture) reportAgent(a *agent) {
	m := callgraph.Member{MemberKey: callgraph.MemberKey{Interface: a.name}, Paused: a.status == onBreak || a.state == idle, WrapUp: a.wrapUp}
	if a.status != onBreak && a.state == idle {
		m.Reason = callgraph.WrapUpReason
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
func (p *picture) agentsAt(device string) (list []*agent) {
	for _, name := range slices.Sorted(maps.Keys(p.agents)) {
		if p.Resolve(p.agents[name].user) == device {
			list = append(list, p.agents[name])
		}
	}
	return list
}

// callCenter takes an event of mod_callcenter. c is its live channel, or nil.
func (p *picture) callCenter(c *callgraph.Channel, e esl.Event) {
	queue, own := p.queue(e["CC-Queue"])
	a, caller := p.agents[e["CC-Agent"]], p.Touch(e["CC-Member-Session-UUID"])
	switch action := e["CC-Action"]; {
	case action == "agent-contact-change":
		p.setContact(cmp.Or(a, &agent{name: e["CC-Agent"], status: loggedOut}), e["CC-Agent-Contact"])
		p.outdated = p.outdated || a == nil && p.agents[e["CC-Agent"]] != nil
	case action == "agent-status-change" && a != nil && advance(&a.statusEvent, e):
		p.outdated = p.outdated || a.status == loggedOut && len(a.queues) == 0
		a.status = e["CC-Agent-Status"]
		p.reportAgent(a)
	case action == "agent-state-change" && a != nil && advance(&a.stateEvent, e):
		a.state = e["CC-Agent-State"]
		p.reportAgent(a)
	case action == "agent-offering":
		p.outdated = p.outdated || own && a != nil && !slices.Contains(a.queues, queue)
	case action == "bridge-agent-end" && a != nil && e["CC-Agent-Bridged"] != "false":
		key := callgraph.MemberKey{Interface: a.name}
		if len(a.queues) > 0 {
			key.Queue = a.queues[0] // all have its wrap-up time
		}
		p.CompleteAgent(p.Resolve(a.user), key, caller)
	case !caller.InCall():
	case action == "bridge-agent-start" && c.InCall():
		caller.MoveEvent = max(caller.MoveEvent, e.Sequence())
		p.EndDial(caller, c, callgraph.DialResult{Answered: true})
		if p.LeaveQueue(caller); a != nil {
			p.ConnectAgent(p.Resolve(a.user), c)
		}
	case (action == "member-queue-start" || action == "member-queue-resume") && advance(&caller.MoveEvent, e):
		p.joinQueue(caller, queue, e)
	case action == "member-queue-end" && e["CC-Cause"] == "Cancel" && caller.Queue == p.QueueDevice(caller, queue) && advance(&caller.MoveEvent, e):
		p.exitQueue(caller, e["CC-Cancel-Reason"])
	}
	p.concerned = p.concerned || own || a != nil
}

func (p *picture) joinQueue(c *callgraph.Channel, queue string, e esl.Event) {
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
func (p *picture) exitQueue(c *callgraph.Channel, reason string) {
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
