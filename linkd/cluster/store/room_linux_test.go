package store

import (
	"errors"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
)

// A snapshot for which there is no room gives back what it took: the log needs it.
func TestSnapshotWithoutRoomLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	s, sink := newSnapshot(t, dir)
	signal.Ignore(syscall.SIGXFSZ)
	defer signal.Reset(syscall.SIGXFSZ)
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 2 << 20, Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	var err error
	for range 100 {
		if _, err = sink.Write(make([]byte, 64<<10)); err != nil {
			break
		}
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(err, syscall.EFBIG) || s.Unsaved() == nil {
		t.Fatalf("written: %v, unsaved: %v", err, s.Unsaved())
	}
	_ = sink.Cancel() // which says again why
	if left, err := filepath.Glob(filepath.Join(dir, "snapshots", "*")); len(left) > 0 || err != nil {
		t.Errorf("left: %q, %v", left, err)
	}
}
