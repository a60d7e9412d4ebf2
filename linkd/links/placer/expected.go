package placer

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placement"
)

// After an outage, a new connection can work before a standby's next retransmission. Only the standby will
// have the events of the outage, so a claim that would leave a gap waits for it.

// lingerLead is how long before the end of linger a claim must be proposed to prevent it.
const lingerLead = 2 * time.Second

// awaitExpected is awaitDecision, repeated while another node may soon have the missing events.
func (t *term) awaitExpected(ctx context.Context, expects func() bool) error {
	for began := time.Now(); ; clock.Sleep(ctx, placement.SurveyEvery) {
		expected := expects() // if it resumes during the decision, that may not have seen it
		if err := t.awaitDecision(ctx); err != nil {
			return err
		}
		expected = expected || expects()
		if !expected || time.Since(began) >= silence.Longest {
			return nil
		}
	}
}

// expectsEvents reports whether a claim of a switch should wait. links is empty if the claim would leave no gap.
func (t *term) expectsEvents(sw string, links []string) bool {
	last := t.lastOutage(sw)
	switch {
	case len(links) == 0:
		return false
	case t.lingerEndsSoon(sw): // a short linger is the operator's choice, and does not shorten silence.Limit
		return t.expects(links) && last.age() < silence.Limit
	}
	return t.expects(links) || last.hasJustEnded() && t.placer.missesVoter()
}

// lingerEndsSoon reports whether a further wait would have a switch's calls cleared.
func (t *term) lingerEndsSoon(name string) bool {
	v := t.o.Local.View()
	sw, ok := v.Switch(name)
	if !ok || sw.LinkUp || sw.Lingered || fsm.Linger(sw) <= 0 {
		return false
	}
	lost, _ := v.Link(sw.Link)
	nowMS := max(v.TimeMS(), t.o.Local.LogMS())
	return lost.GetSinceMs()+fsm.Linger(sw)-nowMS < lingerLead.Milliseconds()
}

// Expects reports whether this node leads, and a possible successor expects one of some links to resume.
func (p *Placer) Expects(links []string) bool {
	t := p.term.Load()
	return t != nil && t.expects(links)
}

// Keeps reports whether another node that has claimed a link has just reported it as working, or as expected to
// resume.
func (p *Placer) Keeps(claimed *fsm.Link) bool {
	t := p.term.Load()
	if t == nil {
		return false
	}
	isExpected := slices.Contains(t.expectedAt(claimed.Node), claimed.Name) // first, because it may resume now
	report, _ := p.lastReport(claimed.Node)
	return isExpected || slices.Contains(report[claimed.Switch].Links, claimed.Name)
}

// expects reports whether a possible leader expects one of some links to resume.
func (t *term) expects(links []string) bool {
	for _, node := range t.possibleLeaders() {
		if slices.ContainsFunc(t.expectedAt(node), func(link string) bool { return slices.Contains(links, link) }) {
			return true
		}
	}
	return false
}

// possibleLeaders lists the other nodes to which leadership could move.
func (t *term) possibleLeaders() (nodes []string) {
	for n := range t.o.Local.View().CoreNodes() {
		if n.Id != t.o.NodeID && !n.Drained && t.o.Peers.IsVoter(n.Id) {
			nodes = append(nodes, n.Id)
		}
	}
	return nodes
}

func (t *term) expectedAt(node string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.sources[route{to: node}]; s.fresh() {
		return s.expected
	}
	return nil
}
