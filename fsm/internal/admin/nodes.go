package admin

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// RecoveryIDStep is how far IDs jump in a new generation. The lost nodes may have issued IDs that
// clients know and this node does not.
const RecoveryIDStep = 1 << 24

// Recover starts a new generation with the one remaining node. Clients may have received records
// that it lacks, so the feed is reset and returning clients get messagesLost.
func (t *Provisioning) Recover(c *fsmpb.Recover) state.Result {
	t.Generation++
	n := t.Counters
	for _, id := range []*uint64{&n.Call, &n.Xref, &n.Session, &n.Attachment, &n.Epoch, &n.Intent, &n.Registration, &n.Route} {
		*id += RecoveryIDStep
	}
	t.StartCallIDs(c.WallMs, RecoveryIDStep)
	for _, node := range slices.Collect(t.Nodes.Values()) {
		if node.Id != c.Node {
			t.DeleteNode(node.Id)
		}
	}
	t.ResetFeed()
	return state.Result{ID: t.Generation}
}

func (t *Provisioning) PutNode(n *fsmpb.Node) state.Result {
	if !state.ValidName(n.GetId()) {
		return state.BadName("node", n.GetId())
	}
	was, _ := t.Nodes.Get(n.Id)
	n = proto.CloneOf(n)
	n.Drained, n.DrainedMs, n.SinceMs = was.GetDrained(), was.GetDrainedMs(), was.GetSinceMs() // not the node's to report
	n.CutOff, n.IslandTakenIn = was.GetCutOff() && t.Level >= state.LevelSites, was.GetIslandTakenIn()
	if t.Level >= state.LevelEdges && was != nil && was.Disk == n.Disk {
		n.Edge = was.Edge
	}
	if t.Level >= state.LevelCuts {
		n.Cuts = was.GetCuts()
	}
	if t.Level >= state.LevelMembers && was.GetBootId() != n.BootId {
		n.SinceMs = t.TimeMS
	}
	before, site := t.sites.Reach(), t.SiteOfNode(n.Id)
	t.tables.Nodes.Put(n)
	t.signOns.SiteRenamed(site, t.SiteOfNode(n.Id), was != nil)
	t.sites.Changed(before)
	if was.GetBootId() != n.BootId {
		t.islands.DropParts(n.Id)
	}
	if t.Level >= state.LevelNodeRestart && was.GetBootId() != "" && was.GetBootId() != n.BootId {
		t.sessions.NodeRestarted(n.Id)
	}
	return state.Result{}
}

func (t *Provisioning) DeleteNode(id string) state.Result {
	before := t.sites.Reach()
	t.tables.Nodes.Delete(id)
	t.islands.DropParts(id)
	t.sites.Changed(before)
	if t.Level >= state.LevelMembers {
		t.sessions.NodeRestarted(id)
	}
	return state.Result{}
}

func (t *Provisioning) DrainNode(c *fsmpb.DrainNode) state.Result {
	n, ok := t.Nodes.Get(c.Id)
	if !ok {
		return state.Refuse("operation", "objectNotKnown", "drain node %.40q: it is no member", c.Id)
	}
	n = proto.CloneOf(n)
	if !c.Drained {
		n.DrainedMs = 0
	} else if !n.Drained && t.Level >= state.LevelDrainTime {
		n.DrainedMs = t.TimeMS
	}
	n.Drained = c.Drained
	t.tables.Nodes.Put(n)
	return state.Result{}
}

// RaiseLevel commits a feature level that every node supports. The level never falls. A build that
// does not know it gets an error.
func (t *Provisioning) RaiseLevel(c *fsmpb.RaiseLevel) (state.Result, error) {
	if c.Level <= t.Level {
		return state.Result{}, nil
	}
	if t.Nodes.Len() == 0 {
		return state.Refuse("operation", "invalidParameterValue", "raise the feature level to %d: no node has reported what it supports", c.Level), nil
	}
	for n := range t.Nodes.Values() {
		if n.Level < c.Level {
			return state.Refuse("operation", "invalidParameterValue", "raise the feature level to %d: node %s supports %d; install the newer release there first", c.Level, n.Id, n.Level), nil
		}
	}
	if err := state.CheckLevel(c.Level); err != nil {
		return state.Result{}, err
	}
	if t.Level < state.LevelContinuity && c.Level >= state.LevelContinuity {
		// From now on, an earlier epoch's verification implies that the device has had no gap since.
		awaitsResync := func(d *fsmpb.Device) bool { return d.VerifiedEpoch != 0 && !t.Verified(d) }
		t.devices.EditEach("", awaitsResync, func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
	}
	t.Level = c.Level
	for _, sw := range slices.Collect(t.Switches.Values()) {
		t.devices.ApplyMonitorAll(nil, sw)
		t.relay.Configure(t.Switches.At(sw.Name))
		if t.Level >= state.LevelAgentReach && sw.HasServers {
			t.devices.CombineAllViews(sw.Name)
		}
	}
	return state.Result{}, nil
}
