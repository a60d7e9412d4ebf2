package links

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
)

// A follower stands by on the links that the leader has planned for it (package placer). It keeps an
// earlier standby until a planned one could replace the active link. While the planned ones fail, it
// also tries the link in use and the best links, which a new leader would choose.

const (
	// followCheck is how often a follower looks at its standbys while nothing else happens.
	followCheck = time.Second
	// planWait is how long a restarted follower waits for a plan before it starts monitors without one.
	planWait = time.Second
	// commitTime is how long after a standby's copy the active link's event is normally committed, at most.
	commitTime = time.Second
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
	if slices.Contains(chosen, l) {
		return useOfChosen
	}
	switch outlook, metLimit := l.m.assess(chosen); {
	case outlook == health.Reliable && !l.isAheadOfLog():
		return keepClosed
	case plan.Relieved && metLimit: // it needs this link's monitors
		return keepClosed
	case l.dialler.wanted() == standBy && l.status(health.Brief).Stage == health.Working:
		return standBy
	case outlook >= health.Expected:
		return keepClosed
	case l.name == c.sw.Link || c.isBest(c.Link):
		return standBy
	}
	return keepClosed
}

// isAheadOfLog reports whether the link's standby has events that the active link has not delivered in time. A
// newer standby lacks them, and anchors even on a link that has stopped its events.
func (l *link) isAheadOfLog() bool {
	c := l.current.Load()
	return c != nil && c.proof.Unheard(time.Now().Add(-commitTime)) > 0
}

// assess returns the best outlook among some links, and whether any has met a limit on monitors.
func (m *Manager) assess(links []*link) (best health.Outlook, metLimit bool) {
	for _, l := range links {
		if c := l.current.Load(); c != nil {
			c.health.Establish()
		}
		s := l.status(health.Brief)
		best = max(best, s.Outlook(m.current.Load() == nil))
		metLimit = metLimit || s.MetLimit
	}
	return best, metLimit
}

func (m *Manager) planFor(sw string) placement.Standby {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.plans[sw]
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
	return len(c.siblings) > 1 && (since == nil || time.Since(*since) < planWait)
}
