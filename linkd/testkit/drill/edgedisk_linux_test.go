package drill

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

func TestEdgeServesWithAFullDisk(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: 1, Seed: 48, Edge: true}, func(t *testing.T, s *stage) {
		edge := s.Cluster.Edge
		edge.Kill()
		// The edge removes its test file, so the disk is full for one start.
		if err := os.Symlink("/dev/full", filepath.Join(edge.Data, "write-test")); err != nil {
			t.Fatal(err)
		}
		s.restart(edge)
		s.statusShows("e1 serves from memory")
		s.judge("the edge runs from memory")
		s.until("its old data is set aside", func(context.Context) bool {
			_, err := os.Stat(filepath.Join(edge.Data, "aside-outdated"))
			return err == nil
		})

		edge.Kill()
		s.restart(edge)
		s.statusShows("edges ok")
		s.judge("the edge has its disk again")
	})
}
