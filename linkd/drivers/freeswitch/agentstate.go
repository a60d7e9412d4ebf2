package freeswitch

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// No event shows an agent's last_bridge_end or ready_time. The model computes them as mod_callcenter
// does, and reads the lists again when an event suggests another change.

// delays are the times for which the queues skip an agent after a call or an offer.
type delays struct{ wrapUp, busy, reject, noAnswer time.Duration }

// after returns the delay that follows an offer with a hang-up cause.
func (d delays) after(cause string) time.Duration {
	switch cause {
	case "LOSE_RACE", "ORIGINATOR_CANCEL":
		return 0
	case "USER_BUSY", "NORMAL_CIRCUIT_CONGESTION":
		return d.busy
	case "CALL_REJECTED":
		return d.reject
	case "USER_NOT_REGISTERED":
		return 5 * time.Second
	}
	return d.noAnswer
}

// agentOf reads a row of the agent list, except for its contact.
func agentOf(row esl.Row) *agent {
	number := func(column string) int64 {
		n, _ := strconv.ParseInt(row[column], 10, 64) // anything else is none
		return n
	}
	seconds := func(column string) time.Duration { return time.Duration(number(column)) * time.Second }
	return &agent{
		name: row["name"], status: row["status"], state: row["state"], channel: row["uuid"],
		delays:   delays{seconds("wrap_up_time"), seconds("busy_delay_time"), seconds("reject_delay_time"), seconds("no_answer_delay_time")},
		lastCall: time.Unix(number("last_bridge_end"), 0), readyAt: time.Unix(number("ready_time"), 0),
	}
}

func (a *agent) availability() callgraph.Availability {
	v := callgraph.Availability{Reach: a.reach, LastCall: a.lastCall}
	if !a.hasPendingWrapUp() {
		v.RestUntil = a.readyAt
	}
	if a.state == stateInCall {
		v.Activity = callgraph.Engaged
	}
	return v
}

var findGatewayNumber = regexp.MustCompile(`sofia/gateway/[^/]+/([0-9*#+]+)`).FindStringSubmatch

// placeOf returns the user of an agent with a dial string; empty if the agent is not the tenant's. It is the
// tenant's by the domain of its phone, or else by its queues.
func (p *pbxModel) placeOf(a *agent, contact string) (string, fsmpb.Membership_Reach) {
	if user := p.proxiedUser(contact); user != "" {
		return user, fsmpb.Membership_REACHABLE
	}
	user, domain := esl.Contact(contact)
	isOwn := domain == p.domain || domain == p.context || domain == "" && len(a.queues) > 0
	switch {
	case user != "" && isOwn && callsOnlyPhone(contact):
		return user, fsmpb.Membership_BY_PHONE
	case user != "" && isOwn:
		return user, fsmpb.Membership_REACHABLE
	case len(a.queues) == 0:
		return "", fsmpb.Membership_BY_PHONE
	}
	name := strings.TrimSuffix(a.name, "@"+p.domain)
	if m := findGatewayNumber(contact); m != nil && p.DN(name) == "" {
		name = m[1]
	}
	return name, fsmpb.Membership_REACHABLE
}

// callsOnlyPhone reports whether a dial string needs a registration. The dialplan may lead a loopback anywhere.
func callsOnlyPhone(contact string) bool {
	return !strings.Contains(contact, "loopback/") && !strings.Contains(contact, "sofia/gateway/")
}

// contactChanged takes a new contact. a is nil unless the agent was the tenant's.
func (p *pbxModel) contactChanged(a *agent, e esl.Event) {
	name, contact := e["CC-Agent"], e["CC-Agent-Contact"]
	p.setContact(cmp.Or(a, &agent{name: name, status: loggedOut}), contact)
	_, domain := esl.Contact(contact)
	mayBeOwn := p.agents[name] != nil || domain == ""
	if a == nil && mayBeOwn {
		p.outdated = true
	}
}

// statusChanged takes a status. One that is repeated announces a change of ready_time: see setReadyTime.
func (p *pbxModel) statusChanged(a *agent, e esl.Event) {
	status := e["CC-Agent-Status"]
	if status == a.status {
		p.outdated = true
	}
	if !advance(&a.statusEvent, e) {
		return
	}
	if a.status == loggedOut && len(a.queues) == 0 {
		p.outdated = true
	}
	a.status = status
	p.reportAgent(a)
}

func (p *pbxModel) stateChanged(a *agent, e esl.Event) {
	if !advance(&a.stateEvent, e) {
		return
	}
	a.state = e["CC-Agent-State"]
	if a.state != stateReceiving {
		delete(p.offers, a.name)
	}
	switch {
	case a.state == stateReceiving && !a.hasPendingWrapUp(): // another program may have ended its delay
		a.readyAt = time.Time{}
	case a.state == stateIdle && a.hasPendingWrapUp():
		p.outdated = true
	}
	p.reportAgent(a)
}

// offered takes an offer of one of the tenant's queues. a is nil if the lists lacked the agent.
func (p *pbxModel) offered(a *agent, queue string) {
	if a != nil {
		p.offers[a.name] = p.Now
	}
	if a == nil || !slices.Contains(a.queues, queue) {
		p.outdated = true
	}
}

func (p *pbxModel) offerFailed(a *agent, e esl.Event) {
	if delay := a.after(e["CC-Hangup-Cause"]); delay > 0 {
		a.readyAt = p.Now.Truncate(time.Second).Add(delay)
		p.reportAgent(a)
	}
}

// callCompleted takes the end of an agent's call with a caller, which may be nil.
func (p *pbxModel) callCompleted(a *agent, caller *callgraph.Channel) {
	key := callgraph.MemberKey{Interface: a.name}
	if len(a.queues) > 0 {
		key.Queue = a.queues[0] // all have its wrap-up time
	}
	a.lastCall = p.Now.Truncate(time.Second)
	p.CompleteAgent(p.Resolve(a.user), key, caller)
}
