package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
)

func TestBroadWorksHotStandbyNeedsNoRedelivery(t *testing.T) {
	short.Skip(t)
	episodes := []Episode{{{SiteSilent, 0, 500, 4000, 0}}, {{Crash, 0, 500, 1000, 0}}, {{QuorumLoss, 0, 500, 8000, 0}}}
	traits := []Trait{OwnSubscriptions, LeastHelpful, HotDesking, Sites}
	r := mustHold(t, Options{Seed: 1, Protocol: BroadWorks, Traits: traits, With: []ClientKind{Router}, Control: true, Hurried: true, Episodes: episodes})
	if r.Controlled == 0 || r.Promised == 0 {
		t.Errorf("%d messages were compared, and status promised to survive %d faults", r.Controlled, r.Promised)
	}
}
