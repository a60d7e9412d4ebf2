package auth

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/csta"
)

// An agent answers the callers of each queue that it joins. A client may join the queues in its groups.
// Without that setting, it may join those in its dns, or any if dns names none of the switch's.

// MayJoin returns the refusal if a request would log an agent on to a queue that is not the client's, or nil.
func (c Client) MayJoin(v *fsm.State, sw string, t Traits, r *fsmpb.Request) *fsm.Refusal {
	if !joins(v, sw, r) {
		return nil
	}
	queue := v.DeviceID(sw, r.Group)
	refuse := func(format string, args ...any) *fsm.Refusal {
		return &fsm.Refusal{Category: "operation", Value: "privilegeViolationSpecifiedDevice", Text: fmt.Sprintf(format, args...)}
	}
	if d, _ := v.Device(sw, queue); d.GetKind() != fsmpb.DeviceKind_ACD && t.GlobalQueues && sharesServer(v, sw) {
		return refuse("queue %.70q is not a queue of switch %s, which shares its server with another switch: provision it with kind = \"acd\" if it is", r.Group, sw)
	}
	if allowed := c.groups(v, sw); len(allowed) > 0 && !Covers(v, sw, allowed, queue) {
		return refuse("%s may not join queue %.70q: add it to the groups of its client block", c.Name, r.Group)
	}
	return nil
}

// groups returns the queues that the client may join on a switch. An empty list allows all.
func (c Client) groups(v *fsm.State, sw string) []string {
	if len(c.Setup.GetGroups()) == 0 && len(c.Setup.GetDns()) > 0 && namesQueue(c.Setup.Dns, sw, v.Queues()) {
		return c.Setup.Dns
	}
	return c.Setup.GetGroups()
}

// joins reports whether a request can make an agent a member of the group that it names. A CSTA switch
// may log an agent on for any state, whereas the drivers of other switches need loggedOn.
func joins(v *fsm.State, sw string, r *fsmpb.Request) bool {
	switch {
	case r.Service != fsmpb.Service_SET_AGENT_STATE, r.Group == "", logsOff(r):
		return false
	case r.Option == string(csta.RequestLoggedOn):
		return true
	}
	d, _ := v.Device(sw, r.Device)
	isMember := func(a *fsmpb.Agent) bool { return a.Group == r.Group && (r.AgentId == "" || r.AgentId == a.AgentId) }
	return !v.Emulates(sw) && !slices.ContainsFunc(d.GetAgents(), isMember)
}

func logsOff(r *fsmpb.Request) bool {
	return r.Service == fsmpb.Service_SET_AGENT_STATE && r.Option == string(csta.RequestLoggedOff)
}

// sharesServer reports whether a switch is one of several tenants that are configured for one server.
// The driver recognises tenants that are not configured.
func sharesServer(v *fsm.State, sw string) bool {
	for own := range v.Links() {
		for other := range v.Links() {
			if own.Switch == sw && other.Switch != sw && strings.EqualFold(other.Address, own.Address) {
				return true
			}
		}
	}
	return false
}

// namesQueue reports whether some DNs include a queue of a switch. A queue without a Switch counts on each.
func namesQueue(dns []string, sw string, queues []*fsm.Device) bool {
	return slices.ContainsFunc(queues, func(q *fsm.Device) bool {
		return cmp.Or(q.Switch, sw) == sw && slices.ContainsFunc(dns, func(numbers string) bool {
			return setting.HasNumber(numbers, q.Id) || slices.Contains(q.Aliases, numbers)
		})
	})
}

// lacksQueue reports whether a client's dns names no queue on one of its switches.
func lacksQueue(c *fsm.Client, queues []*fsm.Device) bool {
	switches := c.Switches
	if len(switches) == 0 || slices.Contains(switches, AllSwitches) {
		switches = nil
		for _, q := range queues {
			switches = append(switches, q.Switch)
		}
		switches = slices.Compact(switches)
	}
	return len(queues) == 0 || slices.ContainsFunc(switches, func(sw string) bool { return !namesQueue(c.Dns, sw, queues) })
}

// OpenGroups describes the clients that are limited to some DNs and can yet join any queue, and the
// remedy. queues are those of all switches. Both texts are empty if there is no such client.
func OpenGroups(all []*fsm.Client, queues []*fsm.Device) (condition, remedy string) {
	const listed = 5
	var names []string
	for _, c := range all {
		controls := len(c.May) == 0 || slices.Contains(c.May, string(MayControl))
		if controls && len(c.Dns) > 0 && len(c.Groups) == 0 && lacksQueue(c, queues) {
			names = append(names, fmt.Sprintf("%q", c.Name))
		}
	}
	remedy = `list the queues that it may join in groups, or set groups = ["*"]`
	switch {
	case len(names) == 0:
		return "", ""
	case len(names) == 1:
		return "client " + names[0] + " is limited by dns, but can join any queue and answer its callers", remedy
	case len(names) > listed:
		names = append(names[:listed], fmt.Sprintf("and %d more", len(names)-listed))
	}
	return "each of the clients " + strings.Join(names, ", ") + " is limited by dns, but can join any queue and answer its callers", remedy
}
