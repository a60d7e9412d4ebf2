package scale

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
)

func TestOnlyANewSnapshotEndsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &holdline.Node{Data: t.TempDir()}
		begin := func(name string) {
			if err := os.MkdirAll(filepath.Join(node.Data, "snapshots", name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		begin("1.tmp")
		done := make(chan error, 1)
		go func() { done <- awaitSnapshot(context.Background(), &holdline.Cluster{Nodes: []*holdline.Node{node}}) }()
		time.Sleep(time.Second)
		if len(done) > 0 {
			t.Fatal("a snapshot that had begun earlier ended the wait")
		}
		begin("2.tmp")
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
