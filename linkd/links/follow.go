package links

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// A follower stands by on the links that the leader has planned for it (planner.go). It keeps an
// earlier standby until a planned one could replace the active link. While the planned ones fail, it
// also tries the link in use and the best links, which a new leader would choose.

const (
	// followCheck is how often a follower looks at its standbys while nothing else happens.
	followCheck = time.Second
	// planWait is how long a restarted follower waits for a plan before it starts monitors without one.
	planWait = time.Second
	// anchoringTime is how long a busy system may take to anchor a standby. A second one would slow it further.
	anchoringTime = time.Minute
)

// notePlans takes this node's standby links from a survey.
func (m *Manager) notePlans(plans map[string]placement.Standbys) {
	for sw, standbys := range plans {
		own := standbys[m.o.NodeID]
		m.mu.Lock()
		changed := !slices.Equal(m.plans[sw].Links, own.Links)
		m.plans[sw] = own
		m.mu.Unlock()
		if changed {
			m.wake()
		}
	}
}

// followerUse returns what a follower wants of a link.
func (l *link) followerUse() use {
	c := l.config.Load()
	plan := l.m.planFor(c.Switch)
	chosen := l.m.linksWhere(c, func(p *fsm.Link) bool { return slices.Contains(plan.Links, p.Name) })
	useOfChosen := standBy
	if len(chosen) == 0 {
		chosen = l.m.usualLinks(c)
		if l.m.expectsPlan(c) {
			useOfChosen = keepOpen
		}
	}
	switch {
	case slices.Contains(chosen, l):
		return useOfChosen
	case slices.ContainsFunc(chosen, (*link).established):
		return keepClosed
	case plan.Relieved && slices.ContainsFunc(chosen, (*link).metLimit): // it needs this link's monitors
		return keepClosed
	case l.standsBy():
		return standBy
	case slices.ContainsFunc(chosen, (*link).promising):
		return keepClosed
	case l.name == c.sw.Link || c.isBest(c.Link):
		return standBy
	}
	return keepClosed
}

func (m *Manager) planFor(sw string) placement.Standby {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.plans[sw]
}

// metLimit reports whether the link's hot standby has ever lacked a monitor for a limit.
func (l *link) metLimit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.standby != nil && l.standby.metLimit
}

// usualLinks returns the standby links without a plan: the link in use if it is not one of the best,
// and otherwise all of those.
func (m *Manager) usualLinks(c *config) []*link {
	lesser := m.linksWhere(c, func(p *fsm.Link) bool { return p.Name == c.sw.Link && !c.isBest(p) })
	if len(lesser) > 0 {
		return lesser
	}
	return m.linksWhere(c, c.isBest)
}

// linksWhere selects among the enabled links of a switch.
func (m *Manager) linksWhere(c *config, selects func(*fsm.Link) bool) (links []*link) {
	for _, p := range c.siblings {
		if l := m.link(p.Name); l != nil && !p.Disabled && selects(p) {
			links = append(links, l)
		}
	}
	return links
}

// isBest reports whether no enabled link of the switch has a higher priority than p.
func (c *config) isBest(p *fsm.Link) bool {
	return !slices.ContainsFunc(c.siblings, func(o *fsm.Link) bool { return !o.Disabled && o.Priority > p.Priority })
}

// expectsPlan reports whether this node has only just caught up, and a plan for the switch may still come.
func (m *Manager) expectsPlan(c *config) bool {
	since := m.current.Load()
	return m.o.Survey != nil && len(c.siblings) > 1 && (since == nil || time.Since(*since) < planWait)
}

// standsBy reports whether the link is kept as a standby, and works.
func (l *link) standsBy() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.use == standBy && !l.normal.IsZero()
}

// promising reports whether a link that is not established may soon be: it has not failed, and is
// still connecting, starting its monitors or anchoring them.
func (l *link) promising() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.refusals.failed:
		return false
	case l.conn == nil:
		return l.dial.failure == noFailure
	case l.selected() || time.Since(l.info.Since) < standbyproof.Trusted:
		return true
	case l.normal.IsZero():
		return false
	case l.standby == nil:
		return l.m.current.Load() == nil
	}
	return l.standby.complete.IsZero() || time.Since(l.standby.complete) < anchoringTime
}

// wasEstablished is the last result of established, which is too slow for a failover.
func (l *link) wasEstablished() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.vitals.established.Load()
}

// established reports whether the link works as a standby, and has once been able to replace the
// active link. Later lapses do not count, because each new monitor lacks its anchor for a moment.
func (l *link) established() bool {
	l.mu.Lock()
	v, standing := l.vitals, !l.normal.IsZero() && !l.selected()
	l.mu.Unlock()
	if standing && !v.established.Load() && l.aligned() {
		p, works := l.path(true)
		v.established.Store(works && !p.Gap)
	}
	return standing && v.established.Load()
}
