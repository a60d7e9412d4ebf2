package survival

import (
	"strings"
	"testing"
)

func TestEdgeNeedsAPathToASecondVoter(t *testing.T) {
	for unreached, want := range map[string]string{
		"":         "Survives the loss of any node, link or site",
		"n2":       "Survives the loss of any node, link or site",
		"n1 n2 n3": "Survives the loss of any node, link or site", // it is down already
		"n2 n3":    "node n1 would leave the clients of e1 without events: open the Raft ports",
		"n1 n2":    "node n3 would leave the clients of e1 without events",
	} {
		l := threeSites()
		l.Edges = []Edge{{ID: "e1", Unreached: strings.Fields(unreached)}}
		if got := l.Sentence(l.Assess()); !strings.Contains(got, want) {
			t.Errorf("without a path to %q: %s", unreached, got)
		}
	}
}
