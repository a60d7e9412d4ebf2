package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Healing merges nothing. An island's parts are kept until one entry says that they are all; from then on
// they are taken in, some with each entry, whoever leads. Meanwhile nobody drives the switches.

// islandPart keeps a part, and forgets those of an earlier attempt.
func (t *txn) islandPart(p *fsmpb.IslandPart) Result {
	switch {
	case t.level < LevelSites || t.island != nil || !ofIsland(p.Island) || p.N == 0 || p.N > maxSteps:
		return refuse("operation", "invalidParameterValue", "part %d of island %d of node %.40q: it can't be one", p.N, p.Island, p.Node)
	case t.nodes.at(p.Node) == nil:
		return refuse("operation", "objectNotKnown", "take in the island of node %.40q: it is no member", p.Node)
	case t.nodes.at(p.Node).IslandTakenIn == p.Island: // proposed again
		return Result{}
	case t.arriving(p.Node):
		return refuse("operation", "requestIncompatibleWithObject", "what node %s handed over before is still being taken in: try again in a moment", p.Node)
	}
	for _, o := range t.partsOf(p.Node) {
		if o.Island != p.Island {
			t.islandParts.delete(islandPartKey(o))
		}
	}
	t.islandParts.put(proto.CloneOf(p))
	return Result{}
}

// partsOf lists what a node handed over, in order.
func (t *txn) partsOf(node string) []*fsmpb.IslandPart {
	return slices.Collect(values(under(&t.islandParts.tree, node+sep)))
}

// dropParts forgets parts of which the rest will never come: their node's process is gone.
func (t *txn) dropParts(node string) {
	if !t.arriving(node) {
		for _, p := range t.partsOf(node) {
			t.islandParts.delete(islandPartKey(p))
		}
	}
}

// endIsland begins to take in what an island handed over, if all of it is there.
func (t *txn) endIsland(c *fsmpb.EndIsland) Result {
	n, ok := t.nodes.get(c.Node)
	switch parts := t.partsOf(c.Node); {
	case !ok || t.island != nil:
		return refuse("operation", "objectNotKnown", "take in the island of node %.40q: it is no member", c.Node)
	case c.Island != 0 && n.IslandTakenIn == c.Island: // proposed again
		return Result{}
	case len(parts) == 0 || len(parts) != int(c.Parts) || parts[0].Island != c.Island:
		return refuse("operation", "requestIncompatibleWithObject", "take in the island of node %s: only some of its %d parts are there; hand all over again", c.Node, c.Parts)
	}
	t.nodes.edit(n, func(n *Node) { n.IslandTakenIn = c.Island })
	for s := range t.AloneOn(c.Node) {
		t.clearDeadline(fsmpb.DeadlineKind_LINGER, s.Name) // takeIn begins it anew
	}
	t.setDeadline(fsmpb.DeadlineKind_ISLAND, c.Node, t.timeMS)
	return Result{}
}

// takeIn takes in some of what a node's island handed over: first all goes that the cluster has in its place. Clients
// begin anew: what happened meanwhile isn't in the feed.
func (t *txn) takeIn(node string) {
	parts := t.partsOf(node)
	switch {
	case len(parts) > 0 && parts[0].N == 1 && t.clearAway(node):
	case len(parts) > 0:
		t.bringPart(parts[0])
		t.islandParts.delete(islandPartKey(parts[0]))
	default:
		for _, s := range slices.Collect(t.AloneOn(node)) {
			if !s.LinkUp && Linger(s) != 0 {
				t.links.linger(s)
			}
		}
		return
	}
	t.setDeadline(fsmpb.DeadlineKind_ISLAND, node, t.timeMS)
}

// clearAway drops some of the calls of a node's switches, without a word, and then sessions. It tells whether there
// were any.
func (t *txn) clearAway(node string) bool {
	n := 0
	for _, c := range slices.Collect(t.Calls()) {
		if n < atOnce && t.switches.at(c.Switch).GetIsland() == node {
			t.dropCall(c)
			n++
		}
	}
	if n > 0 {
		return true
	}
	for s := range t.AloneOn(node) {
		t.relay.forget(s.Name)
	}
	for _, s := range slices.Collect(t.Sessions()) {
		if n < atOnce && t.switches.at(s.Switch).GetIsland() == node {
			n += 1 + int(t.owning.at(s.Id))
			t.sessions.end(s.Id, "its switch was served by an island")
		}
	}
	return n > 0
}

// stray ends the sessions that clients had at a node with the switches that it serves alone: they may have been on its
// island since, whose process may have ended, and what they were told there nobody here knows.
func (t sessions) stray(node string) {
	for _, s := range slices.Collect(t.Sessions()) {
		if s.Node == node && t.switches.at(s.Switch).GetIsland() == node {
			t.end(s.Id, "its switch may have been served by an island")
		}
	}
}

func (t *txn) bringPart(p *fsmpb.IslandPart) {
	for _, c := range p.Calls {
		if t.switches.at(c.Switch).GetIsland() == p.Node { // it may have been released meanwhile
			t.bring(c)
		}
	}
	for _, o := range p.SignedOff {
		t.signOns.end(signOnKey(o))
	}
	for _, o := range p.SignOns {
		t.signOns.cross(o, p.SignOn)
	}
}

// bring puts a call of an island in the place of the cluster's. What facts of the island's links left
// in it says nothing here: their epochs were not the cluster's.
func (t *txn) bring(c *Call) {
	t.calls.forget(c.Id)
	c = proto.CloneOf(c)
	c.Epoch, c.Recent, c.Gone, c.Followers = 0, nil, nil, nil
	for _, x := range c.Connections {
		x.Epoch, x.Ordinal = 0, 0
	}
	for _, n := range c.Names {
		n.Epoch = 0
	}
	t.calls.put(c)
	t.relay.adopt(c)
	t.calls.syncParts(c.Switch, c.Id, nil, c.Connections, false)
	t.calls.dueIn(c.Id, t.settings.TombstoneMs) // for clients to come and watch it
}

// cross takes over a sign-on of an island, unless somebody signed on for the DN elsewhere since the cut,
// after the sign-on with the number since.
func (t signOns) cross(o *SignOn, since uint64) {
	d, ok := t.devices.find(o.Switch, o.Device)
	if !ok || d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH || o.DueMs != 0 && o.DueMs <= t.timeMS ||
		hasAny(t.SignOns(d), func(x *SignOn) bool { return x.Order > since && x.Site != o.Site }) {
		return
	}
	if t.at(signOnKey(o)) == nil && o.Order <= since { // it ended here, and went on there: it is as old as it was
		t.put(&SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, DueMs: o.DueMs, Order: o.Order})
		t.devices.serve(o.Switch, o.Device)
	}
	t.keep(&SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, DueMs: o.DueMs})
	if o.DueMs == 0 { // its client has its time to come back
		t.setDeadline(fsmpb.DeadlineKind_CLIENT_GONE, o.By, t.timeMS+signOnGrace)
	}
}
