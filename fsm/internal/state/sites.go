package state

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func SignOnKey(o *fsmpb.SignOn) string { return DeviceKey(o.Switch, o.Device) + Sep + o.By }

func (s *Data) signOnChanged(old, o *fsmpb.SignOn) {
	if o == nil {
		s.SignOnsByOwner.delete(old.By + Sep + SignOnKey(old))
	} else {
		s.SignOnsByOwner.put(o.By+Sep+SignOnKey(o), struct{}{})
	}
}

// SignOnsOf yields what keeps a DN in service.
func (s *Data) SignOnsOf(d *fsmpb.Device) iter.Seq[*fsmpb.SignOn] {
	return Values(Under(&s.SignOns.Tree, DeviceKey(d.GetSwitch(), d.GetId())+Sep))
}

// SiteOf is the site that a device belongs to; empty: none. One that somebody has to sign on for
// belongs to where that was done last.
func (s *Data) SiteOf(d *fsmpb.Device) string {
	if d.GetServiceFrom() != fsmpb.ServiceFrom_FROM_SWITCH {
		return d.SignedOnAt
	}
	return cmp.Or(d.GetSite(), s.Switches.At(d.GetSwitch()).GetSite())
}

// SitesOf are the sites that a call belongs to, sorted: those of its devices, now or before, and of the
// queue or route point that it was called at or came from last.
func (s *Data) SitesOf(c *fsmpb.Call) []string {
	all := slices.Clone(c.Sites)
	for _, x := range c.Connections {
		all = s.AddSite(all, c.Switch, x.Device)
	}
	return s.AddOrigins(all, c.Switch, c.Called, c.LastRedirection)
}

func (s *Data) AddSite(all []string, sw, device string) []string {
	d, ok := s.Devices.Get(DeviceKey(sw, device))
	if !ok {
		return all
	}
	site := s.SiteOf(d)
	if i, there := slices.BinarySearch(all, site); site != "" && !there {
		return slices.Insert(all, i, site)
	}
	return all
}

// AddOrigins adds the sites of the parties that are queues or route points.
func (s *Data) AddOrigins(all []string, sw string, parties ...*fsmpb.Party) []string {
	for _, p := range parties {
		if p.GetKind() != fsmpb.Party_DEVICE {
			continue
		}
		if d, ok := s.Device(sw, p.Id); ok && (d.Kind == fsmpb.DeviceKind_ACD || d.Kind == fsmpb.DeviceKind_ROUTE_POINT) {
			all = s.AddSite(all, sw, d.Id)
		}
	}
	return all
}

// SiteAt is the site of a device, for a record about it.
func (s *Data) SiteAt(sw, device string) string {
	if s.Level < LevelSites || s.Sited == 0 {
		return ""
	}
	d, _ := s.DeviceByID(sw, device)
	return s.SiteOf(d)
}

// hasSite tells whether calls of a device may belong to a site because of what it says itself.
func hasSite(d *fsmpb.Device) bool { return d.GetSite() != "" || d.GetSignedOnAt() != "" }

// countSites keeps whether there are sites at all: nearly all clusters do without.
func (s *Data) countSites(before, now bool) {
	if now && !before {
		s.Sited++
	} else if before && !now {
		s.Sited--
	}
}

// ownerChanged keeps which DNs a site owns.
func (s *Data) ownerChanged(old, d *fsmpb.Device) {
	s.countSites(hasSite(old), hasSite(d))
	if old.GetSignedOnAt() == d.GetSignedOnAt() {
		return
	}
	if old.GetSignedOnAt() != "" {
		s.DevicesBySite.delete(old.SignedOnAt + Sep + DeviceKey(old.Switch, old.Id))
	}
	if d.GetSignedOnAt() != "" {
		s.DevicesBySite.put(d.SignedOnAt+Sep+DeviceKey(d.Switch, d.Id), struct{}{})
	}
}

// SiteOfNode is where a node runs.
func (s *Data) SiteOfNode(id string) string { return cmp.Or(s.Nodes.At(id).GetSite(), "default") }

// CutOff tells whether no node of a site can be reached: also if it has none, for somebody signed on there.
func (s *Data) CutOff(site string) bool {
	return !Any(s.Nodes.Values(), func(n *fsmpb.Node) bool { return s.SiteOfNode(n.Id) == site && !n.CutOff })
}

// SiteLost tells whether a site has nodes and neither they nor a switch there can be reached. Switches may stand where no node is.
func (s *Data) SiteLost(site string) bool {
	if s.Level >= LevelNodeLoss && Any(s.Switches.Values(), func(sw *fsmpb.Switch) bool { return sw.Site == site && sw.LinkUp }) {
		return false
	}
	return s.CutOff(site) && Any(s.Nodes.Values(), func(n *fsmpb.Node) bool { return s.SiteOfNode(n.Id) == site })
}

// FirstIslandID is the first of the indexes of islands' logs, which the cluster's own never reaches.
// An island's IDs go on from the index that it begins at, so that by an ID or a position
// one sees whose it is. Both stay below 2^53: JSON's numbers end there.
const FirstIslandID = 1 << 52

// OfIsland tells whether an ID or an index is an island's.
func OfIsland(id uint64) bool { return id >= FirstIslandID }

// AloneOn yields the switches that a node serves alone while it is cut off.
func (s *Data) AloneOn(node string) iter.Seq[*fsmpb.Switch] {
	return func(yield func(*fsmpb.Switch) bool) {
		for sw := range s.Switches.Values() {
			if node != "" && sw.Island == node && !yield(sw) {
				return
			}
		}
	}
}

// IslandArriving tells whether the cluster is taking in what a node's island handed over.
func (s *Data) IslandArriving(node string) bool {
	_, is := s.Deadlines.Get(DeadlineKey(fsmpb.DeadlineKind_ISLAND, node))
	return is
}

func IslandPartKey(p *fsmpb.IslandPart) string {
	return p.Node + Sep + IDKey(p.Island) + IDKey(uint64(p.N))
}
