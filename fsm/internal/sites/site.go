package sites

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A site is partitioned when the leader reaches none of its nodes. Package signon decides what that
// means for the DNs that are signed on there.

// Sites tracks which nodes and links, and so which sites, the leader reaches.
type Sites struct {
	*state.Txn
	nodeTable   state.Writer[string, *fsmpb.Node]
	switchTable state.Writer[string, *fsmpb.Switch]
	signOns     *signon.SignOns
	sessions    *sessions.Sessions
}

// NodesReached records which nodes the leader has lost or reaches again.
func (t *Sites) NodesReached(c *fsmpb.NodesReached) state.Result {
	if c.Term != t.Term || t.Level < state.LevelSites {
		return state.Refuse("operation", "requestIncompatibleWithObject", "nodes reached: only the leader of the present term can tell")
	}
	before := t.Reach()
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

// LinkedSites records the sites at which a switch has a working link.
func (t *Sites) LinkedSites(c *fsmpb.LinkedSites) state.Result {
	s, ok := t.Switches.Get(c.Switch)
	switch {
	case c.Term != t.Term || t.Level < state.LevelReachableSignOns:
		return state.Refuse("operation", "requestIncompatibleWithObject", "report linked sites: it needs the present term and feature level %d", state.LevelReachableSignOns)
	case !ok:
		return state.Refuse("operation", "objectNotKnown", "report the linked sites of switch %.40q: there is no such switch", c.Switch)
	}
	sites := slices.Compact(slices.Sorted(slices.Values(c.Sites)))
	if !slices.Equal(sites, s.LinkedSites) {
		t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.LinkedSites = sites })
		t.scheduleSweep()
	}
	return state.Result{}
}

// Reach is the reachability of the nodes and sites at one time.
type Reach struct {
	nodes       map[string]string // the site of each reachable node
	partitioned map[string]bool   // by site, below LevelReachableSignOns
}

// Reach returns the present reachability, for Changed.
func (t *Sites) Reach() Reach {
	if t.Level < state.LevelReachableSignOns {
		return Reach{partitioned: t.partitioned()}
	}
	nodes := make(map[string]string)
	for n := range t.Nodes.Values() {
		if !n.CutOff {
			nodes[n.Id] = t.SiteOfNode(n.Id)
		}
	}
	return Reach{nodes: nodes}
}

// Changed schedules UpdateService if the reachability differs from before.
func (t *Sites) Changed(before Reach) {
	if t.Level < state.LevelReachableSignOns {
		t.scheduleChangedSites(before.partitioned)
	} else if !maps.Equal(before.nodes, t.Reach().nodes) {
		t.scheduleSweep()
	}
}

// sweepPrefix begins the deadline's key of a sweep over all sign-ons. The key of the next sign-on follows.
const sweepPrefix = state.Sep

// scheduleSweep has all DNs with sign-ons updated, because any of a DN's sign-ons may now own it.
func (t *Sites) scheduleSweep() {
	if t.SignOns.Len() > 0 {
		t.SetDeadline(fsmpb.DeadlineKind_SITE, sweepPrefix, t.TimeMS)
	}
}

// UpdateService updates the service state of a batch of DNs, from the one that a deadline's key names.
func (t *Sites) UpdateService(key string) {
	from, isSweep := strings.CutPrefix(key, sweepPrefix)
	if !isSweep {
		t.updateSite(key)
		return
	}
	var batch []*fsmpb.SignOn
	for k, o := range t.SignOns.From(from) {
		if len(batch) == state.BatchLimit {
			t.SetDeadline(fsmpb.DeadlineKind_SITE, sweepPrefix+k, t.TimeMS)
			break
		}
		batch = append(batch, o)
	}
	for _, o := range batch {
		t.signOns.UpdateService(o.Switch, o.Device)
	}
}
