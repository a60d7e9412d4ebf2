package links

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/health"
)

// A site whose nodes are lost may still have its PBX and its phones. The leader therefore commits the
// sites at which a switch has a working link. It opens the links of a site without reachable nodes to
// find out. Until then a site's links count as working, so that its phones stay in service meanwhile.

const (
	linkedSitesEvery = 500 * time.Millisecond
	// linkedSiteGrace is how long a site stays linked without evidence. It covers the opening of a link,
	// also by a new leader.
	linkedSiteGrace = 5 * time.Second
)

// reportLinkedSites keeps the switch's LinkedSites up to date until ctx ends.
func (s *switchLeader) reportLinkedSites(ctx context.Context) {
	lastLinked := make(map[string]time.Time)
	inherited, _ := s.m.o.Group.View().Switch(s.sw)
	for _, site := range inherited.GetLinkedSites() {
		lastLinked[site] = time.Now()
	}
	for ; ctx.Err() == nil; clock.Sleep(ctx, linkedSitesEvery) {
		v := s.m.o.Group.View()
		sw, ok := v.Switch(s.sw)
		if !ok || v.Island() != nil {
			continue
		}
		maps.DeleteFunc(lastLinked, func(_ string, at time.Time) bool { return time.Since(at) > linkedSiteGrace })
		for _, l := range s.m.linksTo(s.sw) {
			if l.countsAsWorking(v, sw) {
				lastLinked[l.site()] = time.Now()
			}
		}
		if sites := slices.Sorted(maps.Keys(lastLinked)); !slices.Equal(sites, sw.LinkedSites) {
			report := &fsmpb.LinkedSites{Term: s.term, Switch: s.sw, Sites: sites}
			_, _ = s.m.propose(ctx, "linked sites", &fsmpb.Command{Kind: &fsmpb.Command_LinkedSites{LinkedSites: report}})
		}
	}
}

// site is the link's site, or else that of its switch. It is empty if neither has one.
func (l *link) site() string {
	c := l.config.Load()
	return cmp.Or(c.settings.Site, c.sw.Site)
}

// countsAsWorking reports whether the link works, or would be opened if its site lost its nodes.
func (l *link) countsAsWorking(v *fsm.State, sw *fsm.Switch) bool {
	c := l.config.Load()
	switch {
	case c.Disabled:
		return false
	case c.settings.SeparateServers:
		return sw.LinkUp && fsm.ServerNamed(sw, l.name).GetReachable()
	case !l.cold() && l.site() != "" && !v.CutOff(l.site()):
		return true
	}
	return l.status(health.Brief).May(health.StandBy)
}

// vouchesForSite reports whether only the link can show that its site is alive: the site has nodes, and
// none of them is reachable.
func (l *link) vouchesForSite() bool {
	v, site := l.m.o.Group.View(), l.site()
	if v.Island() != nil || !v.CutOff(site) {
		return false
	}
	for n := range v.Nodes() {
		if v.SiteOfNode(n.Id) == site {
			return true
		}
	}
	return false
}
