package sim

import "testing"

// All nodes restart without a Raft snapshot. No island forms, but the others cannot know that, so they correct
// the client's new monitors.
func TestClientIsCorrectedAfterARestartOfTheIslandsNode(t *testing.T) {
	outage := Episode{{Outage, 0, 0, 3000, 0}}
	for seed := range uint64(3) {
		mustHold(t, Options{Seed: 1 + seed, Island: true, LongLog: true, Episodes: []Episode{outage, outage}})
	}
}
