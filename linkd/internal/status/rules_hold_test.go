package status

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
)

func TestStatusNotesAHoldAndTheVotersWithoutIt(t *testing.T) {
	m, apply := threeSiteMachine(t)
	level := m.View().Level()
	// Each step restarts a voter with the next version.
	for _, step := range []struct {
		node    string
		offered uint32
		want    string
	}{
		{"n1", level + 1, ""},
		{"n2", level, "upgrade_held hold_missing"},
		{"n1", level, "upgrade_held"},
		{"n1", level - 1, "setting_ignored upgrade_held"},
	} {
		n := &fsmpb.Node{Id: step.node, Version: fmt.Sprintf("0.%d.0", level+1), Level: step.offered}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n}}})
		var names []string
		for _, f := range heldUpgrade(&snapshot{state: m.View()}) {
			names = append(names, f.Name)
			if f.Health != finding.OK {
				t.Errorf("%s changes the exit status", f.Name)
			}
		}
		if got := strings.Join(names, " "); got != step.want {
			t.Errorf("with %v: %q, want %q", n, got, step.want)
		}
	}
}
