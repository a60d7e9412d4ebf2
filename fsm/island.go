package fsm

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// An island is a node that was cut off from the others and goes on alone with the switches
// that name it. It has a log of its own, which begins with the state that the node last applied
// and with a BeginIsland. When it hears the others again, its calls on those switches take the
// place of the cluster's: nobody else could change them. See healing.go.

// islands is the first of the indexes of islands' logs, which the cluster's own never reaches.
// An island's IDs go on from the index that it begins at, so that by an ID or a position
// one sees whose it is. Both stay below 2^53: JSON's numbers end there.
const islands = 1 << 52

// Below that an index has the number that the cluster gave to a switch and its island, and the second
// in which the island began. 4096 IDs and entries a second are more than an island ever needs.
const (
	islandNumbers = 1 << 9
	islandSeconds = 1 << 31
	islandIDs     = 1 << 12
	islandEpoch   = 1_767_225_600 // 2026-01-01: the seconds count from there
)

// ofIsland tells whether an ID or an index is an island's.
func ofIsland(id uint64) bool { return id >= islands }

// IslandIndex is the index that the log of a node's island begins at, if it begins at a log time.
// None does if no switch names the node: 0.
func IslandIndex(s *State, node string, timeMS int64) uint64 {
	var number uint64
	for sw := range s.AloneOn(node) {
		number = max(number, sw.IslandNumber)
	}
	if number == 0 {
		return 0
	}
	seconds := uint64(max(timeMS/second-islandEpoch, 0))
	first := islands + number%islandNumbers*islandSeconds*islandIDs
	// With a clock that is too early, an island could end at the index of the last one, and the
	// cluster would ignore its calls as a duplicate.
	if last := s.nodes.at(node).GetIslandTakenIn(); last >= first && last-first < islandSeconds*islandIDs {
		seconds = max(seconds%islandSeconds, (last-first)/islandIDs+1)
	}
	return first + seconds%islandSeconds*islandIDs
}

// AloneOn yields the switches that a node serves alone while it is cut off.
func (s *State) AloneOn(node string) iter.Seq[*Switch] {
	return func(yield func(*Switch) bool) {
		for sw := range s.Switches() {
			if node != "" && sw.Island == node && !yield(sw) {
				return
			}
		}
	}
}

// Island tells whose island this is the state of, and since when; nil: it is the cluster's.
func (s *State) Island() *fsmpb.Island { return s.island }

// nameIsland gives a switch that names another node for its island a number that no other one has.
func (t provisioning) nameIsland(s *Switch, node string) {
	if s.Island != node && node != "" {
		t.counters.Island++
		s.IslandNumber = t.counters.Island
	}
	s.Island = node
}

// beginIsland makes the state that of a node that is alone. Its clients associate again, and monitor
// again what they did.
func (t *txn) beginIsland(c *fsmpb.BeginIsland) Result {
	if !ofIsland(t.index) || t.island != nil {
		return refuse("operation", "requestIncompatibleWithObject", "begin an island: that is done in a log of its own")
	}
	t.generation++
	t.island = &fsmpb.Island{Node: c.Node, SinceMs: t.timeMS, SignOn: t.counters.SignOn}
	n := t.counters
	for _, id := range []*uint64{&n.Call, &n.Xref, &n.Session, &n.Attachment, &n.Epoch, &n.Intent, &n.Registration, &n.Route} {
		*id = t.index
	}
	before := t.cutOffSites()
	for _, o := range slices.Collect(t.Nodes()) {
		t.nodes.edit(o, func(o *Node) { o.CutOff = o.Id != c.Node })
	}
	t.sitesChanged(before)
	t.provisioning.dropPlan()
	t.forgetClients()
	for _, s := range slices.Collect(t.Switches()) {
		if s.Island == c.Node {
			t.await(s, c.Behind)
		} else {
			t.abandon(s)
		}
	}
	t.offset++
	t.feed.forget(Position{Index: t.index, Offset: t.offset})
	return Result{ID: t.index}
}

// forgetClients ends what clients had on the other side, without a word: nobody is there to hear it.
// The calls stay, though nobody monitors them.
func (t *txn) forgetClients() {
	for s := range t.Sessions() {
		t.signOns.left(s) // an owner client has its time to come here
	}
	t.State.sessions.empty()
	t.State.monitors.empty()
	t.State.intents.empty()
	t.State.registrations.empty()
	t.State.routes.empty()
	for _, d := range slices.Collect(values(t.deadlines.all())) {
		switch d.Kind {
		case fsmpb.DeadlineKind_SESSION, fsmpb.DeadlineKind_UNCLAIMED_MONITORS, fsmpb.DeadlineKind_INTENT, fsmpb.DeadlineKind_ROUTE,
			fsmpb.DeadlineKind_MONITOR_RELEASE, fsmpb.DeadlineKind_COMPARISON:
			t.clearDeadline(d.Kind, d.Key)
		}
	}
	for _, s := range slices.Collect(t.Switches()) {
		t.relay.forget(s.Name)
		if s.Watched && !t.MonitorsAll(s) {
			t.switches.edit(s, func(s *Switch) { s.Watched = false })
		}
	}
	for _, d := range slices.Collect(t.Devices("")) {
		if d.Monitors > 0 || d.MonitoredEpoch != 0 || d.ReleaseMs != 0 {
			d = t.devices.edit(d, func(d *Device) {
				d.Monitors, d.MonitoredEpoch, d.VerifiedEpoch, d.ReleaseMs, d.Compared = 0, 0, 0, 0, false
			})
		}
		t.devices.reap(d)
	}
}

// await has a switch wait for the island's own link to it, and its calls for their clients.
func (t *txn) await(s *Switch, behind bool) {
	t.unlink(s, StatusPartiallyDisabled)
	if behind {
		t.dropCalls(s.Name)
	}
	for _, c := range ofSwitch(t.Calls(), s.Name) {
		t.calls.edit(c, func(c *Call) { c.Epoch, c.Followers = 0, nil })
		t.calls.dueIn(c.Id, t.settings.TombstoneMs)
	}
	if Linger(s) != 0 {
		t.links.linger(s)
	}
}

// abandon takes a switch out of service that the island doesn't serve.
func (t *txn) abandon(s *Switch) {
	t.unlink(s, StatusDisabled)
	t.clearDeadline(fsmpb.DeadlineKind_LINGER, s.Name)
	for _, l := range ofSwitch(t.Links(), s.Name) {
		t.links.edit(l, func(l *Link) { l.Disabled = true })
	}
	t.dropCalls(s.Name)
	t.links.eachDevice(s.Name, func(d *Device) bool { return d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH }, func(d *Device) {
		d.Service = fsmpb.ServiceState_SERVICE_OUT
	})
}

func (t *txn) unlink(s *Switch, status string) {
	const why = "this node is cut off from the others"
	for _, l := range ofSwitch(t.Links(), s.Name) {
		t.links.turn(l, false, why)
	}
	s = proto.CloneOf(s)
	s.LinkUp, s.Ready, s.LinkStatus, s.DownReason = false, false, "", why
	t.links.putStatus(s, status)
}

// dropCalls forgets the calls of a switch without a word.
func (t *txn) dropCalls(sw string) {
	for _, c := range ofSwitch(t.Calls(), sw) {
		t.dropCall(c)
	}
}

func (t *txn) dropCall(c *Call) {
	t.calls.delete(c.Id)
	t.clearDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(c.Id))
	t.calls.syncParts(c.Switch, c.Id, c.Connections, nil, false)
}

// lasting tells whether a command changes what has to outlast an island, and so needs the cluster.
func lasting(c *fsmpb.Command) bool {
	return setsUp(c) || c.GetDrainNode() != nil || c.GetDeleteNode() != nil || c.GetPutToken() != nil || c.GetRevokeToken() != nil || c.GetDraftPlan() != nil
}

// Bounds of one part of what an island hands over.
const (
	partCalls = atOnce
	partBytes = 128 << 10
)

// Homeward is what an island hands over to the cluster, of which this node has a copy: the calls of its switches
// and its site's sign-ons, in commands for the cluster's log. The last of them has the cluster take in all others.
func (s *State) Homeward(cluster *State) []*fsmpb.Command {
	node, id := s.island.Node, s.index // which rises with each attempt
	part := func(n int) *fsmpb.IslandPart {
		return &fsmpb.IslandPart{Node: node, Island: id, N: uint32(n), SignOn: s.island.SignOn}
	}
	parts, size := []*fsmpb.IslandPart{part(1)}, 0
	room := func(m message) *fsmpb.IslandPart {
		p := parts[len(parts)-1]
		if size += m.SizeVT(); size > partBytes || len(p.Calls)+len(p.SignOns)+len(p.SignedOff) == partCalls {
			p = part(len(parts) + 1)
			parts, size = append(parts, p), m.SizeVT()
		}
		return p
	}
	for c := range s.Calls() {
		if s.switches.at(c.Switch).GetIsland() == node {
			p := room(c)
			p.Calls = append(p.Calls, c)
		}
	}
	site := s.SiteOfNode(node)
	for _, o := range s.signOns.all() {
		if o.Site == site {
			p := room(o)
			p.SignOns = append(p.SignOns, o)
		}
	}
	for _, o := range cluster.signOns.all() {
		if _, still := s.signOns.get(signOnKey(o)); o.Site == site && o.SaidMs <= s.island.SinceMs && !still { // else it went on at another node there
			p := room(o)
			p.SignedOff = append(p.SignedOff, o)
		}
	}
	var all []*fsmpb.Command
	for _, p := range parts {
		all = append(all, &fsmpb.Command{Kind: &fsmpb.Command_IslandPart{IslandPart: p}})
	}
	return append(all, &fsmpb.Command{Kind: &fsmpb.Command_EndIsland{EndIsland: &fsmpb.EndIsland{Node: node, Island: id, Parts: uint32(len(parts))}}})
}

// Home tells whether the cluster has taken in all that a node's island handed over as it ended.
func (s *State) Home(node string, island uint64) bool {
	return s.nodes.at(node).GetIslandTakenIn() == island && !s.arriving(node)
}

// Arriving tells whether the calls of a switch are being replaced by those of its island: a client that came now would
// begin in the middle of it.
func (s *State) Arriving(sw string) bool { return s.arriving(s.switches.at(sw).GetIsland()) }

// arriving tells whether the cluster is taking in what a node's island handed over.
func (s *data) arriving(node string) bool {
	_, is := s.deadlines.get(deadlineKey(fsmpb.DeadlineKind_ISLAND, node))
	return is
}

func islandPartKey(p *fsmpb.IslandPart) string {
	return p.Node + sep + idKey(p.Island) + idKey(uint64(p.N))
}

// began tells whether a call began after an intent, which it may be the effect of. The IDs of calls that
// came from an island are higher than those that the cluster gives later.
func began(call uint64, after *Intent) bool {
	return call > after.LastCall && ofIsland(call) == ofIsland(after.Id)
}
