package links

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/linkd/internal/placement"
)

// Some switches limit their associations. If a standby has the last one, leadership normally moves
// to its node. Where it cannot, the leader asks that node to yield the association.

// limitFailures is how many of the leader's attempts must fail, directly and through every tunnel,
// before it assumes a limit.
const limitFailures = 3

var errYielded = errors.New("the leader needs this association")

// reclaimAssociations asks for the associations of nodes that cannot lead, and of an old leader
// that waits for this node's claim.
func (p *placer) reclaimAssociations(ctx context.Context, c *placement.Cluster) {
	v := p.m.o.Replica.View()
	for _, sw := range c.Switches {
		own := p.m.linksTo(sw.Name)
		if _, has := c.Leader.Report[sw.Name]; has || sw.Island || !slices.ContainsFunc(own, (*link).overLimit) {
			continue
		}
		s, _ := v.Switch(sw.Name)
		claimed, _ := v.Link(s.GetLink())
		for _, m := range c.Others {
			reads := sw.Served && claimed.GetNode() == m.ID
			if _, holds := m.Report[sw.Name]; !holds || m.Voter && !m.Drained && !reads {
				continue
			}
			p.calls.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, surveyLimit)
				defer cancel()
				if _, err := p.m.survey(ctx, m.ID, placement.Survey{Yield: sw.Name}); err == nil { // else the next survey repeats it
					for _, l := range own {
						if !l.denied() {
							l.retryNow()
						}
					}
				}
			})
		}
	}
}

func (m *Manager) linksTo(sw string) []*link {
	return slices.DeleteFunc(m.all(), func(l *link) bool { return l.config.Load().Switch != sw })
}

// overLimit reports whether a limit may be why the link does not open.
func (l *link) overLimit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tried && !l.refused && l.failures >= limitFailures
}

// yield closes the link's connection unless it is the active one.
func (l *link) yield() {
	l.mu.Lock()
	conn, active := l.conn, l.driven && l.draining == nil
	l.mu.Unlock()
	if conn != nil && !active {
		l.close(conn, errYielded)
	}
}
