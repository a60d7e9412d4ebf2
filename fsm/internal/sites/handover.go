package sites

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// IslandIndex is the index that the log of a node's island begins at, if it begins at a log time.
// None does if no switch names the node: 0.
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

// Bounds of one part of what an island hands over.
const (
	partCalls = state.BatchLimit
	partBytes = 128 << 10
)

// Homeward is what an island hands over to the cluster, of which this node has a copy: the calls of its switches
// and its site's sign-ons, in commands for the cluster's log. The last of them has the cluster take in all others.
func Homeward(s *state.Data, cluster *state.Data) []*fsmpb.Command {
	node, id := s.Island.Node, s.Index // which rises with each attempt
	part := func(n int) *fsmpb.IslandPart {
		return &fsmpb.IslandPart{Node: node, Island: id, N: uint32(n), SignOn: s.Island.SignOn}
	}
	parts, size := []*fsmpb.IslandPart{part(1)}, 0
	room := func(m state.Message) *fsmpb.IslandPart {
		p := parts[len(parts)-1]
		if size += m.SizeVT(); size > partBytes || len(p.Calls)+len(p.SignOns)+len(p.SignedOff) == partCalls {
			p = part(len(parts) + 1)
			parts, size = append(parts, p), m.SizeVT()
		}
		return p
	}
	for c := range s.Calls.Values() {
		if s.Switches.At(c.Switch).GetIsland() == node {
			p := room(c)
			p.Calls = append(p.Calls, c)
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
		if _, still := s.SignOns.Get(state.SignOnKey(o)); o.Site == site && o.SaidMs <= s.Island.SinceMs && !still { // else it went on at another node there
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
