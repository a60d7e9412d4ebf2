package recovery

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
)

func TestRejoinRefusesAnotherNodesData(t *testing.T) {
	dir := t.TempDir()
	s, err := store.Open(dir, store.Options{SegmentBytes: 1 << 16})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Belongs("n2"), s.Close()); err != nil {
		t.Fatal(err)
	}
	if err := Rejoin(&config.Config{Node: config.Node{ID: "n1", DataDir: dir}}); err == nil || !strings.Contains(err.Error(), "belongs to node n2") {
		t.Errorf("with another node's file: %v", err)
	}
	if err := Rejoin(&config.Config{Node: config.Node{ID: "n2", DataDir: dir}}); err != nil {
		t.Errorf("with its own file: %v", err)
	}
}
