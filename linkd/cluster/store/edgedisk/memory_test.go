package edgedisk

import (
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/store"
)

func TestRunsInMemoryLeaveOneDirectoryAndNoIncident(t *testing.T) {
	dir := t.TempDir()
	for run := range 3 {
		s, err := store.Open(dir, store.Options{SegmentBytes: 1 << 16})
		if err != nil {
			t.Fatal(err)
		}
		if s.Joins != (run > 0) {
			t.Errorf("run %d: Joins is %t", run, s.Joins)
		}
		if err := errors.Join(s.Belongs("e1"), s.Close()); err != nil {
			t.Fatal(err)
		}
		SetAside(t.Context(), dir, "e1", hclog.NewNullLogger())
	}
	if found, _ := filepath.Glob(filepath.Join(dir, "aside-*")); len(found) != 1 {
		t.Errorf("it keeps %v", found)
	}
	if !store.LastAside(dir).IsZero() {
		t.Error("the next automatic rejoin would be refused")
	}
}

func TestLineageIsReadBeforeAndAfterTheDataIsSetAside(t *testing.T) {
	dir, want := t.TempDir(), store.Lineage{Cluster: "c", Generation: 1}
	s, err := store.Open(dir, store.Options{SegmentBytes: 1 << 16})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Belongs("e1"), s.SetLineage(want), s.Close()); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		for start := range 3 {
			if got := Lineage(dir); got != want {
				t.Errorf("start %d: got %v", start, got)
			}
			SetAside(t.Context(), dir, "e1", hclog.NewNullLogger())
		}
	})
}
