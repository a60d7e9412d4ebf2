package asterisk

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// agent are the actions that change an agent's state: that of a device in one queue, or in all.
func (r *request) agent() (list []ami.Action, refusal *fsmpb.Outcome) {
	q, p := r.Params, r.Model
	device := p.Resolve(q.Device)
	id, reason := p.AgentID(device), strings.TrimSpace(q.Reason)
	if q.AgentId != "" && q.AgentId != id && p.Resolve(q.AgentId) != device {
		if id = q.AgentId; q.Option != "loggedOn" || !p.deskIsFree(device, id) {
			return nil, refuse("operation", "invalidAgentIdentifier", "the agent ID is not that of this DN: another ID can log on only with agent_ids = true, at a free DN, and at one DN")
		}
	}
	switch {
	case !harmless(reason):
		return nil, refuse("operation", "invalidParameterValue", "the pause reason is too long, or has characters that a dialplan could misread")
	case q.Option == "workingAfterCall":
		reason = callgraph.WrapUpReason
	}
	var members []*callgraph.Member // in the group, if the request names one
	if a := p.Agents[device]; a != nil {
		members = slices.DeleteFunc(slices.Clone(a.Members), func(x *callgraph.Member) bool { return q.Group != "" && p.Resolve(x.Queue) != p.Resolve(q.Group) })
	}
	if q.Option == "loggedOn" {
		switch {
		case q.Group == "":
			return nil, refuse("operation", "invalidAgentGroup", "a logon on Asterisk needs a queue: name it as the group")
		case !p.mayJoin(q.Group):
			return nil, refuse("operation", "invalidAgentGroup", "the queue may be another tenant's: add it to this switch as a DN of kind acd")
		case len(members) > 0: // under another interface Asterisk would add it again, and call the phone twice
			return nil, refuse("operation", "invalidAgentState", "the agent is already logged on to that queue")
		}
		return r.logOn(device, id), nil
	}
	if len(members) == 0 {
		return nil, refuse("operation", "invalidAgentState", "the agent is not logged on, or not to that queue")
	}
	if obstacle := softswitch.RefuseReady(p.Graph, device, members); q.Option == "ready" && obstacle != nil {
		return nil, obstacle.Outcome()
	}
	var asked []callgraph.MemberKey
	for _, x := range members {
		key := x.MemberKey
		if q.Group == "" && !p.sharesInterface(device, x.Interface) {
			key.Queue = "" // one action pauses an interface in all queues
		}
		switch {
		case q.Option == "loggedOff" && x.Dynamic:
			list = append(list, ami.NewAction("QueueRemove", "Queue", x.Queue, "Interface", x.Interface))
		case (q.Option == "ready" || q.Option == "notReady" || q.Option == "workingAfterCall") && !slices.Contains(asked, key):
			asked = append(asked, key)
			list = append(list, ami.NewAction("QueuePause", "Queue", key.Queue, "Interface", x.Interface, "Paused", fmt.Sprint(q.Option != "ready"), "Reason", reason))
		}
	}
	switch {
	case len(list) > 0:
		return list, nil
	case q.Option == "loggedOff":
		return nil, refuse("operation", "invalidAgentState", "the agent is a static member, which cannot log off: pause it, or remove its line from queues.conf")
	}
	return nil, refuse("operation", "invalidAgentState", "Asterisk has no such agent state")
}

// logOn returns the actions that add a device to the request's queue. An agent that is not ready stays
// so. QueueAdd takes a reason only in recent versions, so QueuePause sets it.
func (r *request) logOn(device, id string) []ami.Action {
	p := r.Model
	queue := p.QueueName(r.Params.Group)
	interf, state := p.newMember(device, r.own)
	add := []string{"Queue", queue, "Interface", interf, "StateInterface", state, "MemberName", id}
	a := p.Agents[device]
	if a == nil || !a.Paused() {
		return []ami.Action{ami.NewAction("QueueAdd", add...)}
	}
	list := []ami.Action{ami.NewAction("QueueAdd", append(add, "Paused", "true")...)}
	if reason := a.Members[0].Reason; reason != "" {
		list = append(list, ami.NewAction("QueuePause", "Queue", queue, "Interface", interf, "Paused", "true", "Reason", reason))
	}
	return list
}

// deskIsFree reports whether an agent may log on at a device: it has no other, and the agent is at no other.
func (p *pbxModel) deskIsFree(device, id string) bool {
	for desk, a := range p.Agents {
		if a.ID == id && p.DN(desk) != "" {
			return false
		}
	}
	return p.AgentIDs && p.Agents[device] == nil && harmless(id) && len(id) <= callgraph.MaxCallerName
}
