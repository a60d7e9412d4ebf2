package store

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// roomless is a disk without room for a snapshot, at its beginning or at its end.
type roomless struct {
	raft.SnapshotStore
	atOnce, later error
}

func (f *roomless) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	if f.atOnce != nil {
		return nil, f.atOnce
	}
	sink, err := f.SnapshotStore.Create(v, index, term, c, ci, t)
	return &roomlessSink{sink, f}, err
}

type roomlessSink struct {
	raft.SnapshotSink
	f *roomless
}

func (s *roomlessSink) Close() error { return errors.Join(s.f.later, s.SnapshotSink.Close()) }

// newSnapshot begins a snapshot in a directory.
func newSnapshot(t *testing.T, dir string) (*Store, *notedSink) {
	s, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeStore(t, s) })
	sink, err := s.Snapshots.Create(1, 7, 1, raft.Configuration{}, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s, sink.(*notedSink)
}

// The log must not wait for a whole snapshot.
func TestSnapshotsAreSyncedAsTheyGrow(t *testing.T) {
	s, sink := newSnapshot(t, t.TempDir())
	state := bytes.Repeat([]byte("a call"), 300_000)
	for part := range slices.Chunk(state, 1000) {
		if _, err := sink.Write(part); err != nil {
			t.Fatal(err)
		}
		if sink.unsynced >= syncEvery {
			t.Fatalf("%d octets aren't synced", sink.unsynced)
		}
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	_, r, err := s.Snapshots.Open(sink.ID())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, state) {
		t.Errorf("%d octets come back of %d: %v", len(got), len(state), err)
	}
}

func TestSnapshotThatCantBeSynced(t *testing.T) {
	s, sink := newSnapshot(t, t.TempDir())
	_ = sink.file.Close()
	if _, err := sink.Write(make([]byte, syncEvery)); err == nil || s.Unsaved() == nil {
		t.Errorf("written: %v, unsaved: %v", err, s.Unsaved())
	}
	_ = sink.Cancel()
}

func TestUnsaved(t *testing.T) {
	mem, disk := raft.NewInmemStore(), &roomless{SnapshotStore: raft.NewInmemSnapshotStore()}
	s := New(mem, mem, disk, Options{})
	defer closeStore(t, s)
	save := func() {
		if sink, err := s.Snapshots.Create(1, 1, 1, raft.Configuration{}, 0, nil); err == nil {
			_ = sink.Close()
		}
	}
	noRoom := errors.New("no space left on device")
	for _, c := range []struct {
		atOnce, later error
	}{{noRoom, nil}, {nil, noRoom}} {
		disk.atOnce, disk.later = c.atOnce, c.later
		save()
		if err := s.Unsaved(); err == nil || !strings.Contains(err.Error(), "no space left") {
			t.Errorf("%+v: %v", c, err)
		}
		disk.atOnce, disk.later = nil, nil
		save()
		if err := s.Unsaved(); err != nil {
			t.Errorf("after room was made: %v", err)
		}
	}
}
