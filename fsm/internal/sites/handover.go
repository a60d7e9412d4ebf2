package sites

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// IslandIndex is the first log index of an island that a node starts at a log time, or 0 if the node
// serves no switch as an island.
func IslandIndex(s *state.Data, node string, timeMS int64) uint64 {
	var number uint64
	for sw := range s.AloneOn(node) {
		number = max(number, sw.IslandNumber)
	}
	if number == 0 {
		return 0
	}
	seconds := uint64(max(timeMS/state.Second-islandEpoch, 0))
	first := state.FirstIslandID + number%IslandNumbers*islandSeconds*IslandIDs
	// With a clock that is too early, an island could end at the index of the last one, and the
	// cluster would ignore its calls as a duplicate.
	if last := s.Nodes.At(node).GetIslandTakenIn(); last >= first && last-first < islandSeconds*IslandIDs {
		seconds = max(seconds%islandSeconds, (last-first)/IslandIDs+1)
	}
	return first + seconds%islandSeconds*IslandIDs
}

// Limits of one part of an island's state.
const (
	partCalls = state.BatchLimit
	partBytes = 128 << 10
)

// Homeward returns the commands that import an island's calls, records, notes, features, sign-ons and
// idempotency keys into the cluster, given the node's copy of the cluster's state. The last command starts the import.
func Homeward(s *state.Data, cluster *state.Data) []*fsmpb.Command {
	node, id := s.Island.Node, s.Index // the index rises with each attempt
	part := func(n int) *fsmpb.IslandPart {
		return &fsmpb.IslandPart{Node: node, Island: id, N: uint32(n), SignOn: s.Island.SignOn}
	}
	parts, size := []*fsmpb.IslandPart{part(1)}, 0
	room := func(m state.Message) *fsmpb.IslandPart {
		p := parts[len(parts)-1]
		if size += m.SizeVT(); size > partBytes || len(p.Calls)+len(p.SignOns)+len(p.SignedOff)+len(p.Monitors)+len(p.Devices)+len(p.Outcomes)+len(p.ClientCallIds)+len(p.Notes)+len(p.Records) == partCalls {
			p = part(len(parts) + 1)
			parts, size = append(parts, p), m.SizeVT()
		}
		return p
	}
	for c := range s.ClientCallIDs.Values() { // before the calls, which would otherwise get new ones
		recent := s.Calls.At(c.Call) != nil || s.Tombstones.At(c.Call) != nil || s.RelayedCalls.At(c.Call) != nil
		if recent && state.OfIsland(c.Assigned) && s.Switches.At(c.Switch).GetIsland() == node {
			p := room(c)
			p.ClientCallIds = append(p.ClientCallIds, c)
		}
	}
	if size > 0 { // in a later entry, a live call wins an ID that an ended one has had too
		parts, size = append(parts, part(len(parts)+1)), 0
	}
	for c := range s.Calls.Values() {
		if s.Switches.At(c.Switch).GetIsland() == node {
			p := room(c)
			p.Calls = append(p.Calls, c)
		}
	}
	for sw := range s.AloneOn(node) {
		if s.Level < state.LevelIslandRecords {
			break
		}
		for _, n := range state.RowsUnder(&s.Notes, state.NoteKey(sw.Name, "")) {
			p := room(n)
			p.Notes = append(p.Notes, n)
		}
		for _, r := range journal.IslandRecords(s, cluster, sw.Name) { // after the calls
			p := room(r)
			p.Records = append(p.Records, r)
		}
	}
	site := s.SiteOfNode(node)
	for _, o := range s.SignOns.All() {
		if o.Site == site {
			p := room(o)
			p.SignOns = append(p.SignOns, o)
		}
	}
	for _, o := range cluster.SignOns.All() {
		if _, still := s.SignOns.Get(state.SignOnKey(o)); o.Site == site && o.SaidMs <= s.Island.SinceMs && !still { // a later refresh came through another node of the site
			p := room(o)
			p.SignedOff = append(p.SignedOff, o)
		}
	}
	for _, e := range sessions.IslandMonitors(s) {
		if s.Switches.At(e.Switch).GetIsland() == node {
			p := room(e)
			p.Monitors = append(p.Monitors, e)
		}
	}
	for _, d := range changedFeatures(s, cluster) {
		p := room(d)
		p.Devices = append(p.Devices, d)
	}
	for o := range s.KeyedOutcomes.Values() {
		if requests.MayHaveRun(o) && !requests.MayHaveRun(cluster.KeyedOutcome(o.Client, o.Key)) {
			p := room(o)
			p.Outcomes = append(p.Outcomes, o)
		}
	}
	var all []*fsmpb.Command
	for _, p := range parts {
		all = append(all, &fsmpb.Command{Kind: &fsmpb.Command_IslandPart{IslandPart: p}})
	}
	return append(all, &fsmpb.Command{Kind: &fsmpb.Command_EndIsland{EndIsland: &fsmpb.EndIsland{Node: node, Island: id, Parts: uint32(len(parts))}}})
}

// changedFeatures lists the agents and features of the devices at which an island differs from the cluster.
func changedFeatures(s, cluster *state.Data) (changed []*fsmpb.Device) {
	if s.Level < state.LevelIslandFeatures {
		return nil
	}
	for sw := range s.AloneOn(s.Island.Node) {
		for d := range s.DevicesOf(sw.Name) {
			features := func(o *fsmpb.Device) *fsmpb.Device {
				return &fsmpb.Device{Switch: d.Switch, Id: d.Id, Kind: d.Kind, Agents: o.GetAgents(), Dnd: o.GetDnd(), Forwarding: o.GetForwarding()}
			}
			if was, _ := cluster.DeviceByID(d.Switch, d.Id); !proto.Equal(features(d), features(was)) {
				changed = append(changed, features(d))
			}
		}
	}
	return changed
}
