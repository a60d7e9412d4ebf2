package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// The control node has other delays for the same users.
func TestLaggingBroadWorksUsersChangeNoEvent(t *testing.T) {
	short.Skip(t)
	for i := range setting(t, "SIM_SEEDS", 4) {
		o := Options{
			Seed: uint64(setting(t, "SIM_SEED", 1) + i), Protocol: BroadWorks, Traits: []Trait{LaggingUsers, TwoLinks}, With: []ClientKind{CiscoDesktop},
			Control: true, Episodes: []Episode{{{Nothing, 0, 0, 40000, 0}}},
		}
		if o.Seed%4 >= 2 {
			o.Traits = append(o.Traits, OwnSubscriptions, LeastHelpful)
		}
		if r := mustHold(t, o); r.Controlled == 0 || r.Gaps != 0 {
			t.Errorf("seed %d: %d messages were compared, with %d gaps", o.Seed, r.Controlled, r.Gaps)
		}
	}
}
