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

// SignOnsOf yields the sign-ons that keep a DN in service.
func (s *Data) SignOnsOf(d *fsmpb.Device) iter.Seq[*fsmpb.SignOn] {
	return Values(RowsUnder(&s.SignOns, DeviceKey(d.GetSwitch(), d.GetId())+Sep))
}

// SiteOf is a device's site, or "". A DN that needs a sign-on belongs to the site of the one that owns it.
func (s *Data) SiteOf(d *fsmpb.Device) string {
	if d.GetServiceFrom() != fsmpb.ServiceFrom_FROM_SWITCH {
		return d.SignedOnAt
	}
	return cmp.Or(d.GetSite(), s.Switches.At(d.GetSwitch()).GetSite())
}

// SitesOf lists a call's sites in order: those of its present and former parties, and of the queue
// or route point that was called or last redirected it.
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

// hasSite reports whether a device has a site of its own.
func hasSite(d *fsmpb.Device) bool { return d.GetSite() != "" || d.GetSignedOnAt() != "" }

// countSites maintains Sited, so that clusters without sites skip all work for them.
func (s *Data) countSites(before, now bool) {
	if now && !before {
		s.Sited++
	} else if before && !now {
		s.Sited--
	}
}

// ownerChanged maintains DevicesBySite.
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

// SiteOfNode is a node's site.
func (s *Data) SiteOfNode(id string) string { return cmp.Or(s.Nodes.At(id).GetSite(), "default") }

// CutOff reports whether the leader reaches no node of a site, including a site without nodes.
func (s *Data) CutOff(site string) bool {
	return !Any(s.Nodes.Values(), func(n *fsmpb.Node) bool { return s.SiteOfNode(n.Id) == site && !n.CutOff })
}

// AnySite stands in Switch.LinkedSites for a link without a site.
const AnySite = ""

// LinkedAt reports whether a switch has a working link at a site. A report from before a partition counts
// neither in an island, nor for the switch that an island serves.
func (s *Data) LinkedAt(sw *fsmpb.Switch, site string) bool {
	return s.Island == nil && !s.Nodes.At(sw.GetIsland()).GetCutOff() && slices.Contains(sw.GetLinkedSites(), site)
}

// SiteLost reports whether a site has nodes, and neither they nor a switch there can be reached. A
// site may have switches but no nodes.
func (s *Data) SiteLost(site string) bool {
	reachedThere := func(sw *fsmpb.Switch) bool { return sw.LinkUp && (sw.Site == site || s.LinkedAt(sw, site)) }
	if s.Level >= LevelNodeLoss && Any(s.Switches.Values(), reachedThere) {
		return false
	}
	return s.CutOff(site) && Any(s.Nodes.Values(), func(n *fsmpb.Node) bool { return s.SiteOfNode(n.Id) == site })
}

// FirstIslandID is the lowest log index of an island, which the cluster's log never reaches. An
// island's IDs count on from its first index, so an ID or position shows its origin. Both stay below
// 2^53, the limit of JSON's numbers.
const FirstIslandID = 1 << 52

// OfIsland reports whether an ID or an index is an island's.
func OfIsland(id uint64) bool { return id >= FirstIslandID }

// AloneOn yields the switches that a node serves as an island.
func (s *Data) AloneOn(node string) iter.Seq[*fsmpb.Switch] {
	return func(yield func(*fsmpb.Switch) bool) {
		for sw := range s.Switches.Values() {
			if node != "" && sw.Island == node && !yield(sw) {
				return
			}
		}
	}
}

// IslandArriving reports whether the cluster is importing a node's island.
func (s *Data) IslandArriving(node string) bool {
	_, is := s.Deadlines.Get(DeadlineKey(fsmpb.DeadlineKind_ISLAND, node))
	return is
}

func IslandPartKey(p *fsmpb.IslandPart) string {
	return p.Node + Sep + IDKey(p.Island) + IDKey(uint64(p.N))
}
