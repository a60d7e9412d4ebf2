package diagnose

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/cluster/node"
)

func TestRecoveryAdviceNamesItsHost(t *testing.T) {
	if todo := orphanFinding("n1", []string{"n2", "n3"}).Todo; !strings.Contains(todo, "linkd recover on the host of n1") {
		t.Errorf("the remedy is %q", todo)
	}
}

func TestNodesThatMayJoinByThemselvesAreNotToldToRejoin(t *testing.T) {
	if todo := absentPeersFinding("n1", []string{"n3"}).Todo; strings.Contains(todo, "linkd rejoin") {
		t.Errorf("the remedy for an absent peer is %q", todo)
	}
	copies := &node.Stalemate{Outdated: []string{"n1", "n2", "n3"}, Newest: "n1"}
	if todo := stalemateFinding(copies).Todo; !strings.Contains(todo, "linkd rejoin on the nodes that linkd recover names") {
		t.Errorf("the remedy for rejected copies is %q", todo)
	}
}
