package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// The best link is down all the time.
func TestCrashOnTheSecondLink(t *testing.T) {
	best := fmt.Sprintf("link \"best\" {\naddress = \"%s:7099\"\npriority = 9\n}", switchIP)
	episodes := []Episode{{{Crash, 0, 0, 3000, 0}}, {{Isolation, 0, 0, 5000, 0}}, {{Transfer, 1, 0, 100, 0}}}
	for _, p := range short.First(directedProtocols()) {
		t.Run(string(p), func(t *testing.T) {
			r := mustHold(t, Options{Seed: 1, Protocol: p, Strict: true, Settings: best, Episodes: episodes})
			if r.Resynced+r.Needless > 0 || r.Failovers < len(episodes) || r.Events == 0 {
				t.Errorf("%d episodes had messagesLost, after %d failovers and %d events", r.Resynced+r.Needless, r.Failovers, r.Events)
			}
		})
	}
}

// The dropped link returns just after the other was selected, when it is no longer wanted. Its release takes
// a round trip, in which it must not count as a working spare that is worth opening again.
func TestUnwantedLinkIsNotReopenedInALoop(t *testing.T) {
	short.Skip(t)
	episodes := []Episode{{{Transfer, 1, 0, 100, 0}}} // away from the switch
	for link := range 6 {
		episodes = append(episodes, Episode{{LinkDrop, 0, 15000, 100, link % 2}})
	}
	r := mustHold(t, Options{Seed: 1, Protocol: BER, Traits: []Trait{TwoLinks, FewMonitors}, Delay: 5 * time.Millisecond, Episodes: episodes})
	const perEpisode = 10
	if n := strings.Count(strings.Join(r.History, "\n"), "link associated"); n > perEpisode*len(episodes) {
		t.Errorf("%d episodes caused %d associations", len(episodes), n)
	}
}

// The preferred link drops for a moment, which can be a gap. Its return must not be another.
func TestFailbackCausesNoGap(t *testing.T) {
	episodes := []Episode{{{LinkDrop, 0, 0, 100, 0}}, quietEpisode()}
	for name, traits := range short.FirstNamed(map[string][]Trait{
		"hot, two monitors":  {TwoMonitors},
		"hot, few monitors":  {FewMonitors},
		"warm":               {Warm},
		"warm, one monitor":  {Warm, OneMonitor},
		"warm, few monitors": {Warm, FewMonitors},
	}) {
		t.Run(name, func(t *testing.T) {
			mustHold(t, Options{Seed: 1, Traits: append(traits, Sites), Episodes: episodes, Brief: true})
		})
	}
}
