package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// entries are log entries with indexes in a range.
func entries(first, last uint64) (all []*raft.Log) {
	for i := first; i <= last; i++ {
		all = append(all, &raft.Log{Index: i, Term: 3, Type: raft.LogCommand, Data: fmt.Appendf(nil, "entry %d", i)})
	}
	return all
}

// holds checks that a log has just the entries of a range.
func holds(t *testing.T, s *Store, first, last uint64) {
	t.Helper()
	f, err1 := s.Logs.FirstIndex()
	l, err2 := s.Logs.LastIndex()
	if err1 != nil || err2 != nil || f != first || l != last {
		t.Fatalf("the log has entries %d to %d, want %d to %d: %v %v", f, l, first, last, err1, err2)
	}
	if err := s.Logs.GetLog(first-1, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("entry %d is deleted, and reading it says %v", first-1, err)
	}
	for _, want := range entries(first, last) {
		var got raft.Log
		if err := s.Logs.GetLog(want.Index, &got); err != nil || got.Term != want.Term || got.Type != want.Type || string(got.Data) != string(want.Data) {
			t.Fatalf("entry %d is %+v, want %+v: %v", want.Index, got, want, err)
		}
	}
}

func store(t *testing.T, s *Store, first, last uint64) {
	t.Helper()
	if err := s.Logs.StoreLogs(entries(first, last)); err != nil {
		t.Fatal(err)
	}
}

func TestLogMovesToTheStoreThatIsWanted(t *testing.T) {
	dir := t.TempDir()
	last := uint64(99)
	for i, logs := range []LogStore{Bolt, WAL, WAL, Bolt, Bolt, WAL} {
		s := openAs(t, dir, logs)
		if i == 0 {
			store(t, s, 40, last) // the log of a node that has taken a snapshot
		}
		holds(t, s, 40, last)
		last++
		store(t, s, last, last)
		holds(t, s, 40, last)
		closeStore(t, s)
		_, err := os.Stat(filepath.Join(dir, walDir))
		if exists := err == nil; exists != (logs == WAL) {
			t.Errorf("opened as %s: there are segment files: %v", logs, exists)
		}
	}
}

// A move out of bbolt that ended before bbolt's entries were deleted has left
// some of them, or all, in segment files.
func TestMoveThatWasCutShortStartsAgain(t *testing.T) {
	for _, moved := range []uint64{0, 3, 9} {
		dir := t.TempDir()
		s := openAs(t, dir, Bolt)
		store(t, s, 1, 9)
		closeStore(t, s)
		if err := os.Mkdir(filepath.Join(dir, walDir), 0o700); err != nil {
			t.Fatal(err)
		}
		segments, err := openWAL(dir, filepath.Join(dir, walDir), Options{Logger: hclog.NewNullLogger(), SegmentBytes: 64 << 20})
		if err != nil {
			t.Fatal(err)
		}
		if moved > 0 {
			if err := segments.StoreLogs(entries(1, moved)); err != nil {
				t.Fatal(err)
			}
		}
		if err := segments.Close(); err != nil {
			t.Fatal(err)
		}
		s = openAs(t, dir, WAL)
		holds(t, s, 1, 9)
		store(t, s, 10, 10)
		closeStore(t, s)
		s = openAs(t, dir, WAL)
		holds(t, s, 1, 10)
		closeStore(t, s)
	}
}

// What Raft does to a log besides appending to it.
func TestBothStoresTruncate(t *testing.T) {
	for _, logs := range []LogStore{WAL, Bolt} {
		s := openAs(t, t.TempDir(), logs)
		store(t, s, 1, 50)
		for _, step := range []struct{ from, to, first, last uint64 }{
			{1, 20, 21, 50},  // entries before a snapshot
			{41, 50, 21, 40}, // entries that another leader doesn't have
		} {
			if err := s.Logs.DeleteRange(step.from, step.to); err != nil {
				t.Fatal(err)
			}
			holds(t, s, step.first, step.last)
		}
		store(t, s, 41, 45)
		holds(t, s, 21, 45)
		if err := s.Logs.DeleteRange(21, 45); err != nil { // a snapshot from the leader replaces all
			t.Fatal(err)
		}
		store(t, s, 1000, 1010)
		holds(t, s, 1000, 1010)
		closeStore(t, s)
	}
}

func TestOpenFailsOnDamagedSegments(t *testing.T) {
	dir := t.TempDir()
	s := openAs(t, dir, WAL)
	store(t, s, 1, 9)
	closeStore(t, s)
	meta := filepath.Join(dir, walDir, "wal-meta.db")
	if err := os.WriteFile(meta, make([]byte, 64<<10), 0o600); err != nil {
		t.Fatal(err)
	}
	if s, err := Open(dir, Options{}); err == nil {
		closeStore(t, s)
		t.Fatal("opened a file of zeros")
	} else {
		t.Log(err)
	}
}

// fullSegment leaves a log of which the first segment is full, and the list of segments
// doesn't say so yet: the process has ended in between. It returns the last entry.
func fullSegment(t *testing.T, dir string) uint64 {
	t.Helper()
	list := filepath.Join(dir, walDir, "wal-meta.db")
	s := openAs(t, dir, WAL)
	closeStore(t, s)
	before, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	s = openAs(t, dir, WAL)
	n := uint64(0)
	for files := 1; files == 1; {
		n++
		if err := s.Logs.StoreLog(large(n)); err != nil {
			t.Fatal(err)
		}
		names, err := filepath.Glob(filepath.Join(dir, walDir, "*.wal"))
		if err != nil {
			t.Fatal(err)
		}
		files = len(names)
	}
	closeStore(t, s)
	if err := os.WriteFile(list, before, 0o600); err != nil {
		t.Fatal(err)
	}
	return n
}

func large(n uint64) *raft.Log { return &raft.Log{Index: n, Term: 3, Data: make([]byte, 4<<20)} }

// goesOn checks that a log has its entries up to last, and takes more.
func goesOn(t *testing.T, dir string, last uint64) {
	t.Helper()
	s := openAs(t, dir, WAL)
	defer closeStore(t, s)
	if got, err := s.Logs.LastIndex(); got != last || err != nil {
		t.Fatalf("the log ends with %d, want %d: %v", got, last, err)
	}
	var l raft.Log
	for i := uint64(1); i <= last; i++ {
		if err := s.Logs.GetLog(i, &l); err != nil || l.Index != i {
			t.Fatalf("entry %d is read as %d: %v", i, l.Index, err)
		}
	}
	for i := last + 1; i <= last+20; i++ {
		if err := s.Logs.StoreLog(large(i)); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
}

func TestRotationThatWasCutShortIsFinished(t *testing.T) {
	dir := t.TempDir()
	goesOn(t, dir, fullSegment(t, dir))
}

// On a full disk the index of a full segment was written in part, and with it the last
// write failed. The node starts again without that write, once there is room.
func TestTornIndexOfASegmentIsCutOff(t *testing.T) {
	dir := t.TempDir()
	fullSegment(t, dir)
	file, name, index := tail(t, dir)
	last := file.LastIndex()
	file.Close()
	if err := os.Truncate(name, int64(index)+8); err != nil {
		t.Fatal(err)
	}
	goesOn(t, dir, last-1)
	goesOn(t, dir, last+19)
}

// tail opens the last segment, which is full; its index begins at an offset.
func tail(t *testing.T, dir string) (file types.SegmentWriter, name string, index uint64) {
	t.Helper()
	at := filepath.Join(dir, walDir)
	list := &metadb.BoltMetaDB{}
	state, err := list.Load(at)
	if err != nil {
		t.Fatal(err)
	}
	if err := list.Close(); err != nil {
		t.Fatal(err)
	}
	last := state.Segments[len(state.Segments)-1]
	if file, err = segment.NewFiler(at, fs.New()).RecoverTail(last); err != nil {
		t.Fatal(err)
	}
	full, index, err := file.Sealed()
	if err != nil || !full {
		t.Fatalf("the segment isn't full: %v", err)
	}
	return file, filepath.Join(at, segment.FileName(last)), index
}
