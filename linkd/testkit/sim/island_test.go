package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// All nodes restart without a Raft snapshot. No island forms, but the others cannot know that, so they correct
// the client's new monitors.
func TestClientIsCorrectedAfterARestartOfTheIslandsNode(t *testing.T) {
	outage := Episode{{Outage, 0, 0, 3000, 0}}
	for seed := range uint64(3) {
		mustHold(t, Options{Seed: 1 + seed, Island: true, LongLog: true, Episodes: []Episode{outage, outage}})
	}
}

func TestRestartOfTheIslandsNodeAllowsCorrections(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		s := situationOf(Options{Island: true}, Episode{{Crash, 0, 0, 100, 0}})
		s.islandRestarted = restarted
		allowed := make(map[promise.Check]bool)
		for _, a := range s.allowances() {
			allowed[a.Check] = true
		}
		if allowed[promise.LegalOnConnecting] != restarted {
			t.Errorf("restarted %t: corrections are allowed: %t", restarted, allowed[promise.LegalOnConnecting])
		}
	}
}
