package links

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/health"
)

// A leader that falls silent may have been lost with its site, and so with a link. The followers probe
// their links while the leader's time runs out. The result then ranks the candidates (Standing) and the
// winner's links (selection.Choose) without a further wait.

// recentlyHeard is the silence of a link that shows it to have outlived the leader.
const recentlyHeard = 100 * time.Millisecond

// LeaderSuspected probes the links that have fallen silent with the leader.
func (m *Manager) LeaderSuspected() {
	for _, c := range m.connections() {
		if s := c.health.Status(health.Brief); s.May(health.StandBy) && s.Quiet > recentlyHeard {
			c.health.Probes.Send()
		}
	}
}

// Standing is how well this node could lead. Each open link counts, and counts more if its monitors are
// old enough, if it has proved that nothing would be lost, and if it is the link in use.
func (m *Manager) Standing() (n int) {
	for _, l := range m.all() {
		n += l.status(health.Brief).Rank(l.name == l.config.Load().sw.Link)
	}
	return n
}

// AllHot reports whether every switch has hot standby, and none of this node's standbys lacks monitors. A
// needless failover then loses no event.
func (m *Manager) AllHot() bool {
	for _, p := range m.placer.Report(localLinks{m}.Links(nil)) {
		if p.Starting || p.Limited {
			return false
		}
	}
	return !slices.ContainsFunc(m.all(), func(l *link) bool {
		c := l.config.Load()
		return !c.Disabled && c.settings.Standby != Hot
	})
}
