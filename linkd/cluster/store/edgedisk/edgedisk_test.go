package edgedisk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/store"
)

func TestStallIsAFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := make(chan error)
		defer close(disk)
		if err := Timed(func() error { return <-disk }); !IsFault(err) {
			t.Errorf("got %v", err)
		}
	})
}

func TestCheckPassesWorkingAndMissingDirectories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, path := range []string{dir, filepath.Join(dir, "new")} {
			if err := Check(path); err != nil {
				t.Error(err)
			}
		}
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("it leaves %v", left)
		}
	})
}

func TestOnlyTheEdgesOwnDataIsSetAside(t *testing.T) {
	dir := t.TempDir()
	s, err := store.Open(dir, store.Options{SegmentBytes: 1 << 16})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Belongs("e1"), s.Close()); err != nil {
		t.Fatal(err)
	}
	for i, node := range []string{"n1", "e1", "e1"} {
		SetAside(t.Context(), dir, node, hclog.NewNullLogger())
		if found, _ := filepath.Glob(filepath.Join(dir, "aside-*")); len(found) != min(i, 1) {
			t.Errorf("after call %d: %v", i+1, found)
		}
	}
}
