package scale

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdline/holdline/cmd/bench/holdline"
)

// snapshotCount counts the Raft snapshots that nodes complete.
type snapshotCount struct {
	seen   map[string]bool // by path
	byNode map[*holdline.Node]int
}

func countSnapshots(c *holdline.Cluster) *snapshotCount {
	s := &snapshotCount{seen: make(map[string]bool), byNode: make(map[*holdline.Node]int)}
	for _, n := range append([]*holdline.Node{c.Edge}, c.Nodes...) {
		if n != nil {
			s.findNew(n)
			s.byNode[n] = 0
		}
	}
	return s
}

// fewest returns the lowest count of any node. Nodes delete old snapshots, so call it every few seconds.
func (s *snapshotCount) fewest() int {
	for n := range s.byNode {
		s.byNode[n] += s.findNew(n)
	}
	return slices.Min(slices.Collect(maps.Values(s.byNode)))
}

func (s *snapshotCount) findNew(n *holdline.Node) (found int) {
	dir := filepath.Join(n.Data, "snapshots")
	entries, _ := os.ReadDir(dir) // a node without the directory has none
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if filepath.Ext(path) != ".tmp" && !s.seen[path] {
			s.seen[path] = true
			found++
		}
	}
	return found
}
