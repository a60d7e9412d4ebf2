package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Sites are where nodes run and DNs are. One whose nodes the leader no longer reaches is cut
// off: what is signed on there can't be reached from here, and is out of service.

// SiteOf is the site that a device belongs to; empty: none. One that somebody has to sign on for
// belongs to where that was done last.
func (s *State) SiteOf(d *Device) string {
	if d.GetServiceFrom() != fsmpb.ServiceFrom_FROM_SWITCH {
		return d.SignedOnAt
	}
	return cmp.Or(d.GetSite(), s.switches.at(d.GetSwitch()).GetSite())
}

// SitesOf are the sites that a call belongs to, sorted: those of its devices, now or before, and of the
// queue or route point that it was called at or came from last.
func (s *State) SitesOf(c *Call) []string {
	all := slices.Clone(c.Sites)
	for _, x := range c.Connections {
		all = s.addSite(all, c.Switch, x.Device)
	}
	return s.addOrigins(all, c.Switch, c.Called, c.LastRedirection)
}

func (s *State) addSite(all []string, sw, device string) []string {
	d, ok := s.devices.get(deviceKey(sw, device))
	if !ok {
		return all
	}
	site := s.SiteOf(d)
	if i, there := slices.BinarySearch(all, site); site != "" && !there {
		return slices.Insert(all, i, site)
	}
	return all
}

// addOrigins adds the sites of the parties that are queues or route points.
func (s *State) addOrigins(all []string, sw string, parties ...*fsmpb.Party) []string {
	for _, p := range parties {
		if p.GetKind() != fsmpb.Party_DEVICE {
			continue
		}
		if d, ok := s.Device(sw, p.Id); ok && (d.Kind == fsmpb.DeviceKind_ACD || d.Kind == fsmpb.DeviceKind_ROUTE_POINT) {
			all = s.addSite(all, sw, d.Id)
		}
	}
	return all
}

// siteAt is the site of a device, for a record about it.
func (t *txn) siteAt(sw, device string) string {
	if t.level < LevelSites || t.sited == 0 {
		return ""
	}
	d, _ := t.devices.find(sw, device)
	return t.SiteOf(d)
}

// noteSites says in a record to which sites its call belongs. The call, which the caller owns,
// remembers them: a phone may register elsewhere while it talks, and who heard of the call has to
// hear how it ends.
func (t *txn) noteSites(c *Call, ch *fsmpb.CallChange) {
	if t.level < LevelSites || t.sited == 0 {
		return
	}
	all := slices.Clone(c.Sites)
	for _, h := range ch.Heard {
		all = t.addSite(all, c.Switch, h.Device)
	}
	c.Sites = t.addOrigins(all, c.Switch, ch.Called, ch.LastRedirection)
	ch.Sites = c.Sites
}

// Sited reports whether any switch or device belongs to a site.
func (s *State) Sited() bool { return s.sited > 0 }

// hasSite tells whether calls of a device may belong to a site because of what it says itself.
func hasSite(d *Device) bool { return d.GetSite() != "" || d.GetSignedOnAt() != "" }

// countSites keeps whether there are sites at all: nearly all clusters do without.
func (s *data) countSites(before, now bool) {
	if now && !before {
		s.sited++
	} else if before && !now {
		s.sited--
	}
}

func (s *data) switchChanged(old, now *Switch) {
	s.countSites(old.GetSite() != "", now.GetSite() != "")
	if old.GetWatched() != now.GetWatched() {
		s.watchedChanged(cmp.Or(now, old).Name, now.GetWatched())
	}
}

// ownerChanged keeps which DNs a site owns.
func (s *data) ownerChanged(old, d *Device) {
	s.countSites(hasSite(old), hasSite(d))
	if old.GetSignedOnAt() == d.GetSignedOnAt() {
		return
	}
	if old.GetSignedOnAt() != "" {
		s.homes.delete(old.SignedOnAt + sep + deviceKey(old.Switch, old.Id))
	}
	if d.GetSignedOnAt() != "" {
		s.homes.put(d.SignedOnAt+sep+deviceKey(d.Switch, d.Id), struct{}{})
	}
}

// SiteOfNode is where a node runs.
func (s *State) SiteOfNode(id string) string { return cmp.Or(s.nodes.at(id).GetSite(), "default") }

// CutOff tells whether no node of a site can be reached: also if it has none, for somebody signed on there.
func (s *State) CutOff(site string) bool {
	return !hasAny(s.Nodes(), func(n *Node) bool { return s.SiteOfNode(n.Id) == site && !n.CutOff })
}

// lost tells whether a site has nodes and neither they nor a switch there can be reached. Switches may stand where no node is.
func (s *State) lost(site string) bool {
	if s.level >= levelNodeLoss && hasAny(s.Switches(), func(sw *Switch) bool { return sw.Site == site && sw.LinkUp }) {
		return false
	}
	return s.CutOff(site) && hasAny(s.Nodes(), func(n *Node) bool { return s.SiteOfNode(n.Id) == site })
}

// nodesReached takes in whom the leader reaches.
func (t *txn) nodesReached(c *fsmpb.NodesReached) Result {
	if c.Term != t.term || t.level < LevelSites {
		return refuse("operation", "requestIncompatibleWithObject", "nodes reached: only the leader of the present term can tell")
	}
	before := t.cutOffSites()
	for _, id := range c.Lost {
		t.reached(id, false)
	}
	for _, id := range c.Back {
		t.reached(id, true)
	}
	t.sitesChanged(before)
	return Result{}
}

func (t *txn) reached(id string, is bool) {
	n, ok := t.nodes.get(id)
	if !ok || n.CutOff == !is {
		return
	}
	n = proto.CloneOf(n)
	if n.CutOff = !is; n.CutOff && t.level >= levelCuts {
		n.Cuts++
	}
	t.nodes.put(n)
	if is {
		for _, s := range slices.Collect(t.Sessions()) {
			if s.Node == id && s.Attachment != 0 {
				for _, m := range t.monitors.of(s.Id, 0) {
					if !m.Pending {
						t.signOns.monitored(m)
					}
				}
			}
		}
		return
	}
	t.sessions.stray(id)
	for _, s := range slices.Collect(t.Sessions()) { // whose clients are as far away as the node
		if s.Node == id && s.Attachment != 0 {
			t.signOns.left(s)
		}
	}
}

// cutOffSites says of each site that has nodes whether it is cut off.
func (t *txn) cutOffSites() map[string]bool {
	off := make(map[string]bool)
	for n := range t.Nodes() {
		site := t.SiteOfNode(n.Id)
		off[site] = t.CutOff(site)
	}
	return off
}

// sitesChanged has the DNs of each site follow that was cut off or is there again.
func (t *txn) sitesChanged(before map[string]bool) {
	if t.level < LevelSites {
		return
	}
	now := t.cutOffSites()
	for site := range before {
		if _, ok := now[site]; !ok {
			now[site] = true // its last node left the cluster
		}
	}
	for _, site := range slices.Sorted(maps.Keys(now)) {
		if was, there := before[site]; now[site] != (was || !there) {
			t.setDeadline(fsmpb.DeadlineKind_SITE, site+sep, t.timeMS)
		}
	}
}

// siteFollows brings the service of a site's DNs in line, after the one that the key names: a
// part of them, if there are many.
func (t *txn) siteFollows(key string) {
	site, after, _ := strings.Cut(key, sep)
	var some []string
	for k := range t.homes.from(site + sep + after) {
		if !strings.HasPrefix(k, site+sep) {
			break
		}
		if len(some) == atOnce {
			t.setDeadline(fsmpb.DeadlineKind_SITE, k, t.timeMS)
			break
		}
		some = append(some, k[len(site+sep):])
	}
	for _, k := range some {
		sw, id, _ := strings.Cut(k, sep)
		t.devices.serve(sw, id)
	}
}

// servedAnew is for after it changed whose word counts for a DN's service.
func (t devices) servedAnew(was, d *Device) *Device {
	if was.ServiceFrom != d.ServiceFrom || !slices.Equal(was.OwnerClients, d.OwnerClients) {
		t.signOns.endAll(d)
		if was.ServiceFrom != d.ServiceFrom {
			if reports(d) {
				t.setAgents(d, nil)
			}
			d = t.edit(t.at(deviceKey(d.Switch, d.Id)), func(d *Device) { d.SignedOnAt, d.Service = "", fsmpb.ServiceState_SERVICE_UNKNOWN })
		}
		for _, m := range slices.Collect(t.monitors.on(d.Switch, d.Id)) {
			if !m.Pending {
				t.signOns.monitored(m)
			}
		}
	}
	t.serve(d.Switch, d.Id)
	return t.at(deviceKey(d.Switch, d.Id))
}

// serve makes a DN's site and its service what its sign-ons say, and tells.
func (t devices) serve(sw, id string) {
	d, ok := t.find(sw, id)
	if !ok || t.level < LevelSites || d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH {
		return
	}
	var newest *SignOn
	for o := range t.SignOns(d) {
		if o.Order >= newest.GetOrder() {
			newest = o
		}
	}
	service := fsmpb.ServiceState_SERVICE_OUT
	// A client has signOnGrace to move to another node. Its sign-on ends by itself after that.
	graced := t.level >= levelNodeLoss && d.ServiceFrom == fsmpb.ServiceFrom_FROM_CLIENT && t.island == nil
	if newest != nil && (graced || !t.CutOff(newest.Site)) {
		service = fsmpb.ServiceState_IN_SERVICE
	}
	if d.SignedOnAt == newest.GetSite() && d.Service == service {
		return
	}
	ch := &fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: id, Site: cmp.Or(newest.GetSite(), d.SignedOnAt)}
	if service == fsmpb.ServiceState_IN_SERVICE {
		ch.Type = fsmpb.EventType_BACK_IN_SERVICE
		if d.Service == service {
			ch.Left = d.SignedOnAt
		}
	} else if d.Service == fsmpb.ServiceState_IN_SERVICE {
		ch.Site = d.SignedOnAt // whose clients know it to be in service
	}
	unknown := d.Service == fsmpb.ServiceState_SERVICE_UNKNOWN && d.Monitors == 0 // and to nobody
	same := d.Service == service && ch.Left == ""                                 // out of service before and after
	t.edit(d, func(d *Device) { d.SignedOnAt, d.Service = newest.GetSite(), service })
	if !same && !unknown {
		t.emit(&Record{Switch: sw, Kind: &fsmpb.Record_Feature{Feature: ch}})
	}
}

func keys[K any, V any](seq iter.Seq2[K, V]) iter.Seq[K] {
	return func(yield func(K) bool) {
		for k := range seq {
			if !yield(k) {
				return
			}
		}
	}
}
