package sites

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/sessions"
	"github.com/holdline/holdline/fsm/internal/signon"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A site is partitioned when the leader reaches none of its nodes. The DNs that are signed on there
// are then out of service.

// Sites tracks which nodes, and so which sites, the leader reaches.
type Sites struct {
	*state.Txn
	nodeTable state.Writer[string, *fsmpb.Node]
	signOns   *signon.SignOns
	sessions  *sessions.Sessions
}

// NodesReached records which nodes the leader has lost or reaches again.
func (t *Sites) NodesReached(c *fsmpb.NodesReached) state.Result {
	if c.Term != t.Term || t.Level < state.LevelSites {
		return state.Refuse("operation", "requestIncompatibleWithObject", "nodes reached: only the leader of the present term can tell")
	}
	before := t.Partitioned()
	for _, id := range c.Lost {
		t.setReachable(id, false)
	}
	for _, id := range c.Back {
		t.setReachable(id, true)
	}
	t.Changed(before)
	return state.Result{}
}

func (t *Sites) setReachable(id string, is bool) {
	n, ok := t.Nodes.Get(id)
	if !ok || n.CutOff == !is {
		return
	}
	n = proto.CloneOf(n)
	if n.CutOff = !is; n.CutOff && t.Level >= state.LevelCuts {
		n.Cuts++
	}
	t.nodeTable.Put(n)
	if is {
		for _, s := range slices.Collect(t.Sessions.Values()) {
			if s.Node == id && s.Attachment != 0 {
				for _, m := range t.MonitorsOf(s.Id, 0) {
					if !m.Pending {
						t.signOns.MonitorStarted(m)
					}
				}
			}
		}
		return
	}
	t.sessions.EndIslandSessions(id)
	for _, s := range slices.Collect(t.Sessions.Values()) { // these clients are as unreachable as their node
		if s.Node == id && s.Attachment != 0 {
			t.signOns.ClientLeft(s)
		}
	}
}

// Partitioned reports for each site with nodes whether it is partitioned.
func (t *Sites) Partitioned() map[string]bool {
	off := make(map[string]bool)
	for n := range t.Nodes.Values() {
		site := t.SiteOfNode(n.Id)
		off[site] = t.CutOff(site)
	}
	return off
}

// Changed schedules UpdateService for each site whose reachability differs from before.
func (t *Sites) Changed(before map[string]bool) {
	if t.Level < state.LevelSites {
		return
	}
	now := t.Partitioned()
	for site := range before {
		if _, ok := now[site]; !ok {
			now[site] = true // its last node left the cluster
		}
	}
	for _, site := range slices.Sorted(maps.Keys(now)) {
		if was, there := before[site]; now[site] != (was || !there) {
			t.SetDeadline(fsmpb.DeadlineKind_SITE, site+state.Sep, t.TimeMS)
		}
	}
}

// UpdateService updates the service state of a batch of a site's DNs, from the one that the key
// names.
func (t *Sites) UpdateService(key string) {
	site, after, _ := strings.Cut(key, state.Sep)
	var some []string
	for k := range t.DevicesBySite.From(site + state.Sep + after) {
		if !strings.HasPrefix(k, site+state.Sep) {
			break
		}
		if len(some) == state.BatchLimit {
			t.SetDeadline(fsmpb.DeadlineKind_SITE, k, t.TimeMS)
			break
		}
		some = append(some, k[len(site+state.Sep):])
	}
	for _, k := range some {
		sw, id, _ := strings.Cut(k, state.Sep)
		t.signOns.UpdateService(sw, id)
	}
}
