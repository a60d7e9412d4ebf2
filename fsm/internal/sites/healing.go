package sites

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Healing merges nothing. An island's parts are stored until EndIsland confirms that they are
// complete. They are then imported one per entry, whichever node leads. Meanwhile the switches'
// links cannot be claimed.

// maxParts bounds the parts of one island's state.
const maxParts = 4096

// Part stores a part, and drops those of an earlier attempt.
func (t *Islands) Part(p *fsmpb.IslandPart) state.Result {
	switch valid := state.OfIsland(p.Island) && p.N > 0 && p.N <= maxParts; {
	case t.Level < state.LevelSites || t.Island != nil || !valid:
		return state.Refuse("operation", "invalidParameterValue", "part %d of island %d of node %.40q: it can't be one", p.N, p.Island, p.Node)
	case t.Nodes.At(p.Node) == nil:
		return state.Refuse("operation", "objectNotKnown", "take in the island of node %.40q: it is no member", p.Node)
	case t.Nodes.At(p.Node).IslandTakenIn == p.Island: // proposed again
		return state.Result{}
	case t.IslandArriving(p.Node):
		return state.Refuse("operation", "requestIncompatibleWithObject", "what node %s handed over before is still being taken in: try again in a moment", p.Node)
	}
	for _, o := range t.partsOf(p.Node) {
		if o.Island != p.Island {
			t.partTable.Delete(state.IslandPartKey(o))
		}
	}
	t.partTable.Put(proto.CloneOf(p))
	return state.Result{}
}

// partsOf lists a node's stored parts in order.
func (t *Islands) partsOf(node string) []*fsmpb.IslandPart {
	return slices.Collect(state.Values(state.RowsUnder(&t.IslandParts, node+state.Sep)))
}

// DropParts drops an incomplete set of parts whose node's process has exited.
func (t *Islands) DropParts(node string) {
	if !t.IslandArriving(node) {
		for _, p := range t.partsOf(node) {
			t.partTable.Delete(state.IslandPartKey(p))
		}
	}
}

// End starts the import of an island, if all its parts are stored.
func (t *Islands) End(c *fsmpb.EndIsland) state.Result {
	n, ok := t.Nodes.Get(c.Node)
	switch parts := t.partsOf(c.Node); {
	case !ok || t.Island != nil:
		return state.Refuse("operation", "objectNotKnown", "take in the island of node %.40q: it is no member", c.Node)
	case c.Island != 0 && n.IslandTakenIn == c.Island: // proposed again
		return state.Result{}
	case len(parts) == 0 || len(parts) != int(c.Parts) || parts[0].Island != c.Island:
		return state.Refuse("operation", "requestIncompatibleWithObject", "take in the island of node %s: only some of its %d parts are there; hand all over again", c.Node, c.Parts)
	}
	t.nodeTable.Edit(n, func(n *fsmpb.Node) { n.IslandTakenIn = c.Island })
	for s := range t.AloneOn(c.Node) {
		t.ClearDeadline(fsmpb.DeadlineKind_LINGER, s.Name) // Import restarts it
	}
	t.SetDeadline(fsmpb.DeadlineKind_ISLAND, c.Node, t.TimeMS)
	return state.Result{}
}

// Import does one step of an island's import. It first discards the cluster's calls and sessions of
// those switches, because the feed lacks what happened meanwhile.
func (t *Islands) Import(node string) {
	parts := t.partsOf(node)
	switch {
	case len(parts) > 0 && parts[0].N == 1 && t.discardBatch(node):
	case len(parts) > 0:
		t.importPart(parts[0])
		t.partTable.Delete(state.IslandPartKey(parts[0]))
	default:
		for _, s := range slices.Collect(t.AloneOn(node)) {
			if !s.LinkUp && links.Linger(s) != 0 {
				t.links.StartLinger(s)
			}
		}
		return
	}
	t.SetDeadline(fsmpb.DeadlineKind_ISLAND, node, t.TimeMS)
}

// discardBatch silently drops a batch of the calls of a node's switches, or then of their notes and sessions.
// It reports whether there were any.
func (t *Islands) discardBatch(node string) bool {
	n := 0
	for _, c := range slices.Collect(t.Calls.Values()) {
		if n < state.BatchLimit && t.Switches.At(c.Switch).GetIsland() == node {
			t.calls.Discard(c)
			n++
		}
	}
	if n > 0 {
		return true
	}
	for s := range t.AloneOn(node) {
		if t.relay.Discard(s.Name); t.Level >= state.LevelIslandRecords {
			n += t.links.DropNotes(s.Name, state.BatchLimit-n)
		}
	}
	for _, s := range slices.Collect(t.Sessions.Values()) {
		if n < state.BatchLimit && t.Switches.At(s.Switch).GetIsland() == node {
			n += 1 + int(t.MonitorCounts.At(s.Id))
			t.sessions.End(s.Id, "its switch was served by an island")
		}
	}
	return n > 0
}

func (t *Islands) importPart(p *fsmpb.IslandPart) {
	for _, c := range p.ClientCallIds {
		if t.Switches.At(c.Switch).GetIsland() == p.Node {
			t.calls.ImportClientID(c)
		}
	}
	for _, c := range p.Calls {
		if t.Switches.At(c.Switch).GetIsland() == p.Node { // the configuration may have changed meanwhile
			t.importCall(c)
		}
	}
	for _, n := range p.Notes {
		if t.Switches.At(n.Switch).GetIsland() == p.Node {
			t.links.StoreNotes(n.Switch, []*fsmpb.Note{n})
		}
	}
	for _, r := range p.Records {
		if t.Switches.At(r.GetRecord().GetSwitch()).GetIsland() == p.Node {
			t.journals.Import(r)
		}
	}
	for _, d := range p.Devices {
		if t.Level >= state.LevelIslandFeatures && t.Switches.At(d.Switch).GetIsland() == p.Node && state.ValidName(d.Id) {
			t.devices.ImportFeatures(d)
		}
	}
	for _, o := range p.SignedOff {
		t.signOns.End(state.SignOnKey(o))
	}
	for _, o := range p.SignOns {
		t.signOns.ImportFromIsland(o, p.SignOn)
	}
	for _, e := range p.Monitors {
		t.sessions.ImportIslandMonitor(e)
	}
	for _, o := range p.Outcomes {
		t.intents.ImportOutcome(o)
	}
}

// importCall stores an island's call without its stamps, because the island's epochs are not the
// cluster's.
func (t *Islands) importCall(c *fsmpb.Call) {
	t.calls.DropTombstone(c.Id)
	c = proto.CloneOf(c)
	c.Epoch, c.Recent, c.Gone, c.Followers = 0, nil, nil, nil
	for _, x := range c.Connections {
		x.Epoch, x.Ordinal = 0, 0
	}
	for _, n := range c.Names {
		n.Epoch = 0
	}
	if len(c.Names) > 0 {
		t.calls.AssignClientID(c.Switch, c.Id, 0, c.Names[0].Call)
	}
	t.calls.Put(c)
	t.relay.Adopt(c)
	t.calls.IndexConnections(c.Switch, c.Id, nil, c.Connections, false)
	t.calls.ExpireIn(c.Id, t.Settings.TombstoneMs) // time for clients to monitor it
}
