package placer

import (
	"context"

	"github.com/holdline/holdline/linkd/links/placement"
)

// Some switches limit their associations. If a standby has the last one, leadership normally moves
// to its node. Where it cannot, the leader has that node yield the association.

// reclaimAssociations requests the associations of nodes that cannot lead. An old leader that still
// delivers events yields only if the switch itself has rejected this node.
func (t *term) reclaimAssociations(ctx context.Context, c *placement.Cluster, links Links) {
	v := t.o.Local.View()
	for _, sw := range c.Switches {
		some := func(d Dialling) bool { return links.any(sw.Name, func(l Link) bool { return l.Dialling == d }) }
		failing := !some(NotFailing) && (some(Unreachable) || some(Rejected))
		if _, has := c.Leader.Report[sw.Name]; has || sw.Island || !failing {
			continue
		}
		s, _ := v.Switch(sw.Name)
		claimed, _ := v.Link(s.GetLink())
		for _, m := range c.Others {
			_, holds := m.Report[sw.Name]
			yields := m.Drained || !m.Voter
			if sw.Served && claimed.GetNode() == m.ID {
				yields = some(Rejected)
			}
			if holds && yields {
				t.calls.Go(func() { t.requestYield(ctx, m, sw.Name) })
			}
		}
	}
}

func (t *term) requestYield(ctx context.Context, m placement.Member, sw string) {
	ctx, cancel := context.WithTimeout(ctx, placement.SurveyLimit)
	defer cancel()
	to, s := m.ID, placement.Survey{Yield: sw}
	if len(m.Through) > 0 {
		to, s.For = m.Through[0], m.ID
	}
	if _, err := t.placer.Request(ctx, to, s); err == nil { // otherwise the next survey repeats it
		t.o.Local.Retry(sw)
	}
}
