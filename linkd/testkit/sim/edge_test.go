package sim

import "testing"

func TestEdgeClientOutlastsFailoversAndQuorumLoss(t *testing.T) {
	r := mustHold(t, Options{Seed: 1, Traits: []Trait{Relayed, Edge}, Episodes: []Episode{
		{{Crash, 0, 500, 1000, 0}}, {{Isolation, 0, 500, 6000, 0}}, {{Outage, 0, 500, 35000, 0}}, {{Wipe, 1, 0, 500, 0}},
	}})
	if r.EdgeEvents == 0 {
		t.Error("nothing was compared")
	}
}
