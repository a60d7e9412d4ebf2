package placer

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// After an outage, a new connection can work before a standby's next retransmission. Only the standby will
// have the events of the outage, so a claim that would leave a gap waits for it.

// awaitExpected is awaitDecision, repeated while a possible leader expects one of some links to resume.
func (t *term) awaitExpected(ctx context.Context, links []string) error {
	for began := time.Now(); ; clock.Sleep(ctx, placement.SurveyEvery) {
		expected := t.expects(links) // if it resumes during the decision, that may not have seen it
		if err := t.awaitDecision(ctx); err != nil {
			return err
		}
		expected = expected || t.expects(links)
		if !expected || time.Since(began) >= silence.Limit {
			return nil
		}
	}
}

func (t *term) expects(links []string) bool {
	for n := range t.o.Local.View().CoreNodes() {
		if n.Drained || !t.o.Votes(n.Id) {
			continue
		}
		if slices.ContainsFunc(t.expectedAt(n.Id), func(link string) bool { return slices.Contains(links, link) }) {
			return true
		}
	}
	return false
}

func (t *term) expectedAt(node string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.sources[route{to: node}]; s.fresh() {
		return s.expected
	}
	return nil
}
