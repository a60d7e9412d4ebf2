package links

import (
	"context"
	"errors"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

// Some switches limit their associations. If a standby has the last one, leadership normally moves
// to its node. Where it cannot, the leader has that node yield the association.

// limitFailures is how many of the leader's attempts on each link must fail, directly and through
// every tunnel, before it assumes a limit.
const limitFailures = 3

var errYielded = errors.New("closed to free an association for the leader's link")

// reclaimAssociations requests the associations of nodes that cannot lead. An old leader that still
// delivers events yields only if the switch itself has rejected this node.
func (p *placer) reclaimAssociations(ctx context.Context, c *placement.Cluster) {
	v := p.m.o.Replica.View()
	for _, sw := range c.Switches {
		failing, rejected := failuresOf(p.m.linksTo(sw.Name))
		if _, has := c.Leader.Report[sw.Name]; has || sw.Island || !failing {
			continue
		}
		s, _ := v.Switch(sw.Name)
		claimed, _ := v.Link(s.GetLink())
		for _, m := range c.Others {
			_, holds := m.Report[sw.Name]
			yields := m.Drained || !m.Voter
			if sw.Served && claimed.GetNode() == m.ID {
				yields = rejected
			}
			if holds && yields {
				p.calls.Go(func() { p.requestYield(ctx, m, sw.Name) })
			}
		}
	}
}

func (p *placer) requestYield(ctx context.Context, m placement.Member, sw string) {
	ctx, cancel := context.WithTimeout(ctx, surveyLimit)
	defer cancel()
	to, s := m.ID, placement.Survey{Yield: sw}
	if len(m.Through) > 0 {
		to, s.For = m.Through[0], m.ID
	}
	if _, err := p.m.survey(ctx, to, s); err == nil { // otherwise the next survey repeats it
		p.m.retryLinks(sw)
	}
}

// failuresOf reports whether all wanted links keep failing, and whether the switch has accepted and
// then rejected the last connection of one.
func failuresOf(links []*link) (failing, rejected bool) {
	for _, l := range links {
		l.mu.Lock()
		wanted, dial := l.use, l.dial
		l.mu.Unlock()
		switch {
		case wanted == keepClosed:
			continue
		case dial.failure == noFailure || dial.failure == denied || dial.backoff.Failures < limitFailures:
			return false, false
		case dial.failure == dropped:
			rejected = true
		}
		failing = true
	}
	return failing, rejected
}

func (m *Manager) linksTo(sw string) (links []*link) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.links {
		if l.config.Load().Switch == sw {
			links = append(links, l)
		}
	}
	return links
}

// retryLinks ends the pauses of a switch's links between two attempts.
func (m *Manager) retryLinks(sw string) {
	for _, l := range m.linksTo(sw) {
		if l.status().State == Down && l.lastFailure() != denied {
			l.retryNow()
		}
	}
}

// yield closes the link's connection unless it is the active one.
func (l *link) yield() {
	l.mu.Lock()
	conn, dispensable := l.conn, l.dispensable()
	l.mu.Unlock()
	if dispensable {
		l.close(conn, errYielded)
	}
}
