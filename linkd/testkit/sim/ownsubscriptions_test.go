package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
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

// The leader crashes during a quorum loss, so a new claim maps half a minute of events at once.
func TestBroadWorksBacklogKeepsItsOrder(t *testing.T) {
	short.Skip(t)
	episode := Episode{{QuorumLoss, 1, 0, 33000, 70}, {Crash, 0, 500, 1000, 0}}
	for seed := range uint64(setting(t, "SIM_REPEAT", 2)) {
		r := mustHold(t, Options{Seed: 1 + seed, Protocol: BroadWorks, Traits: []Trait{OwnSubscriptions, Sites}, Control: true, Episodes: []Episode{episode}})
		if r.Controlled == 0 || r.Gaps != 0 {
			t.Errorf("%d messages were compared, with %d gaps", r.Controlled, r.Gaps)
		}
	}
}
