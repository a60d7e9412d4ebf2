package survival

import (
	"strings"
	"testing"
)

func TestEachRemainingServerNeedsItsOwnStandby(t *testing.T) {
	on := func(node string, links ...string) (all []Connection) {
		for _, link := range links {
			all = append(all, Connection{Node: node, Link: link})
		}
		return all
	}
	for name, c := range map[string]struct {
		servers, standbys []Connection
		lost, sentence    string
	}{
		"healthy":               {on("n1", "a", "b"), on("n2", "a", "b"), "", "any node, link or site"},
		"no follower has both":  {on("n1", "a", "b"), append(on("n2", "a"), on("n3", "b")...), "n1", "loss of node n1"},
		"none has the survivor": {on("n1", "a", "b"), on("n2", "a"), "n1 east", "loss of node n1"},
		"one server is down":    {on("n1", "a"), on("n2", "a"), "a east", "bring back server b"},
	} {
		l := threeSites()
		sw := &l.Switches[0]
		sw.SeparateServers, sw.Servers, sw.Standbys = true, c.servers, c.standbys
		if lost, sentence := notSurvived(l), l.Sentence(l.Assess()); lost != c.lost || !strings.Contains(sentence, c.sentence) {
			t.Errorf("%s: does not survive %q, want %q: %s", name, lost, c.lost, sentence)
		}
	}
}
