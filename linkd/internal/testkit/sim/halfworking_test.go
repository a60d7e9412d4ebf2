package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
)

// The new leader takes a link that has just stopped its events. Its audit finds differences, which the
// backlog of a standby on the other link explains.
func TestAuditOfALinkWithoutEventsAwaitsTheStandby(t *testing.T) {
	for _, lasts := range short.Or([]int{10000}, []int{10000, 27000}) {
		for _, traits := range [][]Trait{{TwoLinks, Relayed}, {TwoLinks, NoLinkage}} {
			r := mustHold(t, Options{Seed: 3, Traits: traits, Episodes: []Episode{{{LinkStopsEvents, 0, 0, lasts, 0}, {Crash, 0, 900, 500, 0}}}})
			if r.Gaps > 0 || r.Events == 0 {
				t.Errorf("%v, %d ms without events: %d gaps and %d compared events, want no gap", traits, lasts, r.Gaps, r.Events)
			}
		}
	}
}
