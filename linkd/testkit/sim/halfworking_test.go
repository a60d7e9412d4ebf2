package sim

import (
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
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

func TestActiveLinkThatOmitsEventsLosesNoneSilently(t *testing.T) {
	stopped := []Trait{Relayed, Sites, LowestIDs, NoLinkage}
	for name, c := range map[string]struct {
		traits  []Trait
		episode Episode
		isGap   bool
	}{
		"a hole of 4 s":   {[]Trait{Relayed, Sites}, Episode{{LinkHole, 0, 0, 4000, 0}}, false},
		"a hole of 0.5 s": {[]Trait{Relayed, Sites, Regulars}, Episode{{LinkHole, 0, 0, 300, 0}}, true},
		"the switch pauses with a request": {
			[]Trait{Sites}, Episode{{LinkStopsEvents, 1, 0, 36884, 84}, {SwitchPause, 0, 401, 10698, 3}}, false,
		},
		"the other link drops after the change":  {stopped, Episode{{LinkStopsEvents, 0, 0, 8000, 0}, {LinkDrop, 0, 6883, 3000, 1}}, true},
		"the other link drops before the change": {stopped, Episode{{LinkStopsEvents, 0, 0, 2400, 0}, {LinkDrop, 0, 1200, 3000, 1}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := mustHold(t, Options{Seed: 3, Traits: c.traits, With: []ClientKind{Desk}, Episodes: []Episode{c.episode}})
			if isGap := r.Gaps > 0; isGap != c.isGap {
				t.Errorf("%d gaps, want any: %t", r.Gaps, c.isGap)
			}
		})
	}
}

func TestLinkThatStopsForGoodPausesEventsForSeconds(t *testing.T) {
	for _, protocol := range []Protocol{XML, Asterisk} {
		r := mustHold(t, Options{Seed: 1, Protocol: protocol, Traits: []Trait{Sites}, Episodes: []Episode{{{LinkStopsEvents, 0, 0, 40000, 0}}}})
		if pause := r.LongestPause[LinkStopsEvents]; pause > 5*time.Second || pause < time.Second || r.Gaps > 0 {
			t.Errorf("%s: a pause of %v and %d gaps, want 1 to 5 s and none", protocol, pause, r.Gaps)
		}
	}
}
