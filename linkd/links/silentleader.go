package links

import (
	"slices"
	"time"
)

// A leader that falls silent may have been lost with its site, and so with a link. The followers probe
// their links while the leader's time runs out. The result then ranks the candidates (Standing) and the
// winner's links (selection.Choose) without a further wait.

const (
	// recentlyHeard is the silence of a link that shows it to have outlived the leader.
	recentlyHeard = 100 * time.Millisecond
	// unresponsiveAfter is how long a probe may be unanswered before links that respond are preferred.
	unresponsiveAfter = 200 * time.Millisecond
)

// LeaderSuspected probes the links that have fallen silent with the leader.
func (m *Manager) LeaderSuspected() {
	for _, l := range m.all() {
		if p, works := l.path(false); works && p.Heard > recentlyHeard {
			l.probe()
		}
	}
}

// AllHot reports whether every switch has hot standby, and none of this node's standbys lacks monitors. A
// needless failover then loses no event.
func (m *Manager) AllHot() bool {
	for _, p := range m.paths(nil) {
		if p.Starting || p.Limited {
			return false
		}
	}
	return !slices.ContainsFunc(m.all(), func(l *link) bool {
		c := l.config.Load()
		return !c.Disabled && c.settings.Standby != Hot
	})
}

// unresponsive reports whether a probe of the link has been unanswered for unresponsiveAfter.
func (l *link) unresponsive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil {
		return false
	}
	l.vitals.activity()
	return !l.vitals.asked.IsZero() && time.Since(l.vitals.asked) >= unresponsiveAfter
}

// isSilentPredecessor reports whether a node holds a switch's last claim, and has fallen silent.
func (m *Manager) isSilentPredecessor(node string) bool {
	if m.o.Unheard == nil || !m.o.Unheard(node) {
		return false
	}
	v := m.o.Replica.View()
	for sw := range v.Switches() {
		if claimed, _ := v.Link(sw.Link); claimed.GetNode() == node {
			return true
		}
	}
	return false
}
