package callgraph

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Servers is the state of one of a switch's separate servers. The drivers export this name with TakeRecovered.
type Servers interface{ driver.State }

// IsRequestedPause reports whether a membership has a pause that a request can set, and not one of the PBX's own.
func IsRequestedPause(m *fsmpb.Membership) bool {
	return m.Paused && m.Reason != doNotDisturbReason && m.Reason != missedCallReason
}

// Registered reports whether one of a device's phones is known to be registered.
func (g *Graph) Registered(device string) bool {
	endpoint := g.Endpoint(g.Resolve(device))
	return g.DialStrings[endpoint] != "" && !g.Unregistered[endpoint]
}

// TakeRecovered precedes the first event of a channel that the PBX has recovered. If another server's
// checkpoint has the channel, its calls move here, and their channels are dormant for wait.
func (g *Graph) TakeRecovered(id string, from Servers, wait time.Duration) {
	others := from.OtherServers()
	for _, server := range slices.Sorted(maps.Keys(others)) {
		if others[server].StoredValue(channelKey+id) != "" {
			known, _ := Restore(others[server].StoredValues(), g.Directory)
			g.takeDormant(known.groupOf(id), known, server, wait)
			return
		}
	}
}

// groupOf returns a channel with all that are grouped with it, the oldest first.
func (g *Graph) groupOf(id string) (group []*Channel) {
	s := make(groups)
	s.link(g)
	for _, c := range g.Channels {
		if s.root(c.ID) == s.root(id) {
			group = append(group, c)
		}
	}
	return g.sortedByAge(group)
}

func (g *Graph) takeDormant(group []*Channel, known *Graph, server string, wait time.Duration) {
	if slices.ContainsFunc(group, func(c *Channel) bool { return g.Channels[c.ID] != nil }) {
		return
	}
	for _, c := range group {
		if c.Call != nil && g.Calls[c.Call.Name] == nil {
			g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Recovered{Recovered: &fsmpb.CallRecovered{Call: c.Call.Name, FromServer: server}}})
		}
		g.insert(c, known)
	}
	g.reindex()
	g.changed = nil
	for _, c := range group {
		c.HoldEvent, c.MoveEvent = 0, 0
		if c.Phase != PhaseUp || !c.Talks() {
			g.Hangup(c, 0)
			continue
		}
		c.presence = dormant
		g.later(wait, timer{kind: recoveryTimer, subject: c.ID})
		if g.Agents[c.agent] != nil {
			g.serves(c, c.agent)
		}
	}
}
