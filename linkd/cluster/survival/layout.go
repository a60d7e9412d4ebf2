package survival

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Layout is the cluster at one moment.
type Layout struct {
	Leader   string // empty: there is none
	Nodes    []Node // without edges
	Edges    []Edge
	Switches []Switch
	// Clients are those that a voter or spare serves now.
	Clients []Client
}

// Node is a member of the cluster.
type Node struct {
	ID, Site string
	Voter    bool
	Drained  bool
	// Up is true if the node responds, and its disk has not stalled.
	Up bool
	// Excluded is true if it is not Up because the cluster has rejected it.
	Excluded bool
	// SlowDisk is true if events would be late under its leadership.
	SlowDisk bool
	// FullDisk is true if it can exit at its next write.
	FullDisk bool
	// Behind counts the Raft log entries that the node has yet to apply.
	Behind int
	// Lag is how long the node takes to store the leader's entries.
	Lag time.Duration
	// Unreached lists the nodes to which this one has no direct connection.
	Unreached []string
	// NoLogin lists the switches for which the node lacks a working password.
	NoLogin []string
}

// MayLead reports whether leadership could move to the node and stay there.
func (n Node) MayLead() bool { return n.Up && n.Voter && !n.Drained }

const (
	// FarBehind is more entries than a member that keeps up is ever behind.
	FarBehind = 1000
	// lateLag is the lag from which clients would notice that a commit waits for a node.
	lateLag = time.Second
	// MaxLag is the lag from which a node no longer counts. It is well below the time for which a claim
	// waits for a successor.
	MaxLag = 5 * time.Second
)

// works reports whether the node can be relied on to take part in a commit.
func (n Node) works() bool { return n.Up && n.Lag < MaxLag && !n.FullDisk }

// prompt reports whether a commit that needs the node would take its usual time.
func (n Node) prompt() bool {
	return n.works() && !n.SlowDisk && n.Lag < lateLag && n.Behind < FarBehind
}

// Recovery is how a switch's next active link gets the events that the Raft log lacks.
type Recovery int

const (
	// FromStandby means that a standby connection has buffered them.
	FromStandby Recovery = iota
	// FromSwitch means that the switch sends them again, on any connection.
	FromSwitch
	// NoRecovery means that the setting standby rules both out.
	NoRecovery
)

// Switch is a switch with at least one enabled link.
type Switch struct {
	Name     string
	Recovery Recovery
	// OneStandbyPerNode means that a node receives events on only one link, so the leader's spares cover nothing.
	OneStandbyPerNode bool
	// Island is the only node that may connect to the switch; empty: any may.
	Island string
	// Devices counts the monitored devices.
	Devices int
	// Links are the enabled links, in descending priority.
	Links []Link
	// Active is the connection whose events are committed. It is zero if there is none.
	Active Connection
	// Standbys are the other working connections, including the leader's spares.
	Standbys []Connection
	// Budget is the number of associations that a trial states; 0: there is no such limit.
	Budget int
	// Unfunded has the followers that a trial's budget leaves without a standby. Only Spread reads it.
	Unfunded []string
	// SeparateServers means that each link is a server with events of its own. Servers then has the active
	// connection of each, and Active is one of those.
	SeparateServers bool
	Servers         []Connection
}

// Link is one of a switch's CTI ports.
type Link struct {
	Name     string
	Site     string // empty: unknown
	Priority int
}

// Connection is one node's connection on one link.
type Connection struct {
	Node, Link string
	// Via is the node that tunnels the connection; empty: it is direct.
	Via string
	// Uncovered counts the devices that would have a gap if the connection became the active link.
	Uncovered int
}

// Configured returns the part of a layout that is replicated. The caller adds what it has observed:
// the leader, which nodes vote and are up, and the connections.
func Configured(v *fsm.State) *Layout {
	layout := new(Layout)
	for n := range v.CoreNodes() {
		layout.Nodes = append(layout.Nodes, Node{ID: n.Id, Site: v.SiteOfNode(n.Id), Drained: n.Drained})
	}
	links := make(map[string][]Link)
	for l := range v.Links() {
		if !l.Disabled {
			links[l.Switch] = append(links[l.Switch], Link{Name: l.Name, Site: option(l.Settings, "site"), Priority: int(l.Priority)})
		}
	}
	for sw := range v.Switches() {
		isDuplicate := func(l Link) bool { return fsm.ServerNamed(sw, l.Name).GetSameAs() != "" }
		own := slices.DeleteFunc(links[sw.Name], isDuplicate)
		if len(own) == 0 {
			continue
		}
		slices.SortStableFunc(own, func(a, b Link) int { return cmp.Compare(b.Priority, a.Priority) })
		ownSubscriptions := AsksForOwnSubscriptions(v, sw) && len(layout.Nodes) > 1
		layout.Switches = append(layout.Switches, Switch{
			Name: sw.Name, Recovery: recoveryOf(sw, ownSubscriptions), OneStandbyPerNode: ownSubscriptions,
			Island: sw.Island, Links: own, SeparateServers: fsm.SeparateServers(sw), Budget: int(sw.GetTrial().GetStated()),
		})
	}
	return layout
}

// AsksForOwnSubscriptions reports whether each node of a cluster is to have its own subscriptions to a switch,
// which may be nil. A single node keeps the shared set, because only redelivery can bridge its restart.
func AsksForOwnSubscriptions(v *fsm.State, sw *fsm.Switch) bool {
	if sw.GetProtocol() != "broadworks" {
		return false
	}
	return option(sw.Settings, "hot_standby") == "true" && cmp.Or(option(sw.Settings, "standby"), "hot") == "hot"
}

func recoveryOf(sw *fsm.Switch, ownSubscriptions bool) Recovery {
	standby := option(sw.Settings, "standby")
	switch {
	case standby == "cold":
		return NoRecovery
	case sw.Protocol == "broadworks" && !ownSubscriptions:
		return FromSwitch
	case sw.Protocol == "csta" && standby == "warm": // a softswitch sends its events without monitors
		return NoRecovery
	}
	return FromStandby
}

func option(options []*fsmpb.Option, name string) string {
	for _, o := range options {
		if o.Name == name {
			return o.Value
		}
	}
	return ""
}

// Node returns the zero Node for an unknown ID.
func (l *Layout) Node(id string) Node {
	for _, n := range l.Nodes {
		if n.ID == id {
			return n
		}
	}
	return Node{}
}
