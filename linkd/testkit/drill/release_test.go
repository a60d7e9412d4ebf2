package drill

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// A cluster of the last release is upgraded node by node, in any order, under calls: nobody
// loses anything, and what is new is used once all have it.
func TestRollingUpgrade(t *testing.T) {
	short.Skip(t)
	release := os.Getenv("HOLDLINE_RELEASE")
	if release == "" {
		t.Skip("needs a linkd of the last release: make release-check")
	}
	t.Run("held and undone", func(t *testing.T) { undoHeldUpgrade(t, release) })
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		var name []string
		for _, i := range order {
			name = append(name, []string{"n1", "n2", "n3"}[i])
		}
		t.Run(strings.Join(name, " "), func(t *testing.T) {
			s := newStage(t, SceneOptions{Rate: 30, Agents: 100, Seed: 51, Release: release})
			for _, i := range order {
				n := s.Cluster.Nodes[i]
				if err := n.Terminate(s.ctx); err != nil {
					t.Errorf("stop %s: %v", n.ID, err)
				}
				n.command[0] = linkd
				s.restart(n)
				s.recovered()
				s.judge(n.ID + " is upgraded")
			}
			s.until("all that is new is used", func(ctx context.Context) bool {
				st, err := s.leader().status(ctx)
				return err == nil && st.Level == fsm.MaxLevel
			})
			s.breakLeader("a kill after the upgrade", func(p *Process) { p.Kill() }, 20)
		})
	}
}
