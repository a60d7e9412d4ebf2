package scale

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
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

// counts returns each node's count. Nodes delete old snapshots, so call it at least every minute.
func (s *snapshotCount) counts() []int {
	for n := range s.byNode {
		s.byNode[n] += s.findNew(n)
	}
	return slices.Collect(maps.Values(s.byNode))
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

// awaitSnapshot returns when a node has begun a Raft snapshot since the call.
func awaitSnapshot(ctx context.Context, c *holdline.Cluster) error {
	earlier := unfinishedSnapshots(c)
	isNew := func(path string) bool { return !slices.Contains(earlier, path) }
	for !slices.ContainsFunc(unfinishedSnapshots(c), isNew) {
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func unfinishedSnapshots(c *holdline.Cluster) (paths []string) {
	for _, n := range c.Nodes {
		found, _ := filepath.Glob(filepath.Join(n.Data, "snapshots", "*.tmp")) // the pattern is valid
		paths = append(paths, found...)
	}
	return paths
}
