package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/sites"
)

// Sited reports whether any switch or device belongs to a site.
//
//go:noinline
func (s *State) Sited() bool { return dataOf(s).Sited > 0 }

// SiteOf is a device's site, or empty. A DN that needs a sign-on belongs to the site of the one that owns it.
func (s *State) SiteOf(d *Device) string { return dataOf(s).SiteOf(d) }

// SitesOf lists a call's sites in order: those of its present and former parties, and of the queue
// or route point that was called or last redirected it.
func (s *State) SitesOf(c *Call) []string { return dataOf(s).SitesOf(c) }

// SiteOfNode is a node's site.
func (s *State) SiteOfNode(id string) string { return dataOf(s).SiteOfNode(id) }

// CutOff reports whether the leader reaches no node of a site, including a site without nodes.
func (s *State) CutOff(site string) bool { return dataOf(s).CutOff(site) }

// SignOns yields the sign-ons that keep a DN in service.
func (s *State) SignOns(d *Device) iter.Seq[*SignOn] { return dataOf(s).SignOnsOf(d) }

// SignsOn reports whether a client's monitor puts a DN into service.
func SignsOn(d *Device, identity string) bool { return signon.SignsOn(d, identity) }

// Island describes the island whose state this is, or is nil for the cluster's state.
//
//go:noinline
func (s *State) Island() *fsmpb.Island { return dataOf(s).Island }

// AloneOn yields the switches that a node serves as an island.
//
//go:noinline
func (s *State) AloneOn(node string) iter.Seq[*Switch] { return dataOf(s).AloneOn(node) }

// IslandIndex is the first log index of an island that a node starts at a log time, or 0 if the
// node serves no switch as an island.
func IslandIndex(s *State, node string, timeMS int64) uint64 {
	return sites.IslandIndex(dataOf(s), node, timeMS)
}

// Homeward returns the commands that import this island's calls and sign-ons into the cluster,
// given the node's copy of the cluster's state. The last command starts the import.
func (s *State) Homeward(cluster *State) []*fsmpb.Command {
	return sites.Homeward(dataOf(s), dataOf(cluster))
}

// Home reports whether the cluster has finished importing a node's island.
func (s *State) Home(node string, island uint64) bool {
	return dataOf(s).Nodes.At(node).GetIslandTakenIn() == island && !dataOf(s).IslandArriving(node)
}

// Arriving reports whether a switch's calls are being replaced by those of its island.
func (s *State) Arriving(sw string) bool {
	return dataOf(s).IslandArriving(dataOf(s).Switches.At(sw).GetIsland())
}
