package recovery

import (
	"testing"

	"github.com/holdline/holdline/linkd/cluster/node"
)

func TestNextStepsOmitNodesThatRejoinByThemselves(t *testing.T) {
	others := []node.Survivor{{ID: "e1", Edge: true}, {ID: "n2", Copy: true}, {ID: "n3", Blank: true}, {ID: "n4"}}
	const want = "Start linkd on this host, then run linkd rejoin on edge e1 and n4."
	if got := nextSteps(others); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
