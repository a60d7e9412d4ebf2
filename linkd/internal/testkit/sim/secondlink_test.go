package sim

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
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
