package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// The leader's site is lost twice, so that the second loss meets the layout that the first has left.
func TestLostSiteChangesNothing(t *testing.T) {
	episodes := []Episode{{{SiteSilent, 0, 700, 8000, 0}}, {{SiteReset, 0, 700, 2000, 0}}}
	runs := map[string]Options{"witness": {Witness: true}}
	for _, p := range directedProtocols() {
		runs[string(p)] = Options{Protocol: p}
	}
	for name, o := range short.FirstNamed(runs) {
		t.Run(name, func(t *testing.T) {
			o.Seed, o.Traits, o.Episodes = uint64(setting(t, "SIM_SEED", 1)), []Trait{Sites}, episodes
			o.Control, o.With = true, []ClientKind{AppClient}
			r := mustHold(t, o)
			if r.Promised != len(episodes) || r.Controlled == 0 {
				t.Errorf("status promised to survive %d of %d faults, and %d messages were compared", r.Promised, len(episodes), r.Controlled)
			}
		})
	}
}

func TestWarmStandbyPromisesOnlyTheLossOfAFollower(t *testing.T) {
	for node, want := range []int{0, 1} {
		r := mustHold(t, Options{Seed: 1, Traits: []Trait{Warm}, Episodes: []Episode{{{Crash, node, 0, 500, 0}}}})
		if r.Promised != want {
			t.Errorf("crash of node %d: %d promises, want %d", node, r.Promised, want)
		}
	}
}
