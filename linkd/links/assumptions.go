package links

import (
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links/health"
)

// BrokenAssumption is a recent measurement on a link that contradicts an assumption of the guarantees
// about the switch, a driver's advice, or the reason why an optional move waits.
type BrokenAssumption struct {
	Name   string // event_order, response_order, monitor_lag, link_eventless, move_waiting, or the name of a driver.Advice
	Text   string // completes "the switch ..."
	Remedy string
}

// BrokenAssumptions lists those of this node's connection of a link.
func (m *Manager) BrokenAssumptions(link string) (all []BrokenAssumption) {
	l := m.link(link)
	if l == nil {
		return nil
	}
	all = l.waitingMoves()
	if l.status(health.Brief).Eventless && !l.config.Load().Disabled {
		all = append(all, BrokenAssumption{
			Name: finding.LinkEventless.Name, Text: "has sent no events on link " + link + " while it did on another: that link covers no device, and is the last resort",
			Remedy: "check its CTI server; the next call's events clear this, after linkctl links restart " + link + " if the server has lost its monitors",
		})
	}
	c := l.shown().current.Load()
	if c == nil {
		return all
	}
	for _, x := range c.proof.Violations(m.o.Group.View()) {
		all = append(all, BrokenAssumption(x))
	}
	if advice := c.conn.Capabilities().Advice; advice != nil {
		for _, x := range advice() {
			all = append(all, BrokenAssumption(x))
		}
	}
	return all
}

// waitingMoves describes the leader's wait for a failback to the link, and for a move away from it.
func (l *link) waitingMoves() (all []BrokenAssumption) {
	c := l.config.Load()
	l.m.mu.Lock()
	s := l.m.leaders[c.Switch]
	l.m.mu.Unlock()
	if s == nil {
		return nil
	}
	note := func(text, command string) {
		all = append(all, BrokenAssumption{Name: finding.MoveWaiting.Name, Text: text, Remedy: "to accept a gap, run " + command})
	}
	if node := l.m.placer.AwaitedCover(c.Switch); node != "" && l.name == c.sw.Link {
		note("is not covered by the standby of "+node+", so leadership waits to move there", "linkctl leader transfer "+node)
	}
	if spares := s.spares.Load(); spares != nil {
		for _, spare := range *spares {
			if spare.Name == l.name && spare.NoFailback != "" {
				note("waits to fail back to link "+l.name+": "+spare.NoFailback, "linkctl links switch "+l.name)
			}
		}
	}
	return all
}
