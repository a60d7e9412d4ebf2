package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
)

var bothStores = []LogStore{WAL, Bolt}

// logFile is the file that holds the entries of a short log.
func logFile(t *testing.T, dir string, kind LogStore) string {
	t.Helper()
	if kind == Bolt {
		return filepath.Join(dir, fileName)
	}
	names, _ := filepath.Glob(filepath.Join(dir, walDir, "*.wal"))
	if len(names) != 1 {
		t.Fatalf("segments: %v", names)
	}
	return names[0]
}

// flip inverts one bit at an offset from every occurrence of text in a file.
func flip(t *testing.T, name, text string, offset int, bit byte) {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil || !bytes.Contains(data, []byte(text)) {
		t.Fatalf("%s does not contain %q (%v)", name, text, err)
	}
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for at := range data {
		if bytes.HasPrefix(data[at:], []byte(text)) {
			if _, err := file.WriteAt([]byte{data[at+offset] ^ bit}, int64(at+offset)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func openSmall(dir string, kind LogStore) (*Store, error) {
	return Open(dir, Options{Logs: kind, SegmentBytes: 8 << 10})
}

// fiveEntries returns a closed directory whose log has entries 1 to 5, each its own write.
func fiveEntries(t *testing.T, kind LogStore, snapshots ...raft.Log) string {
	t.Helper()
	dir := t.TempDir()
	s, err := openSmall(dir, kind)
	if err != nil {
		t.Fatal(err)
	}
	defer closeStore(t, s)
	for i := uint64(1); i <= 5; i++ {
		store(t, s, i, i)
	}
	for _, at := range snapshots {
		_, wire := raft.NewInmemTransport("")
		sink, err := s.Snapshots.Create(1, at.Index, at.Term, raft.Configuration{}, 1, wire)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(sink, "state")
		if err := sink.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// unfit reports whether a node would refuse to vote with a directory. If not, it checks
// that the log is intact.
func unfit(t *testing.T, dir string, kind LogStore) bool {
	t.Helper()
	s, err := openSmall(dir, kind)
	if errors.Is(err, ErrDamaged) {
		return true
	} else if err != nil {
		t.Fatal(err)
	}
	defer closeStore(t, s)
	gone, err := s.LogIsGone()
	if err != nil {
		t.Fatal(err)
	}
	if !gone {
		holds(t, s, 1, 5)
	}
	return gone
}

// The offsets cover raft-wal's frame header and the entry's index, term, type, data and
// checksum. raft-wal silently drops a corrupt last write, and all behind a corrupt header.
func TestFlippedBitIsFoundAtStart(t *testing.T) {
	for _, kind := range bothStores {
		for _, text := range []string{"entry 3", "entry 5"} {
			for _, offset := range []int{-12, -8, -4, -3, -2, -1, 0, 6, 7, 9} {
				dir := fiveEntries(t, kind)
				flip(t, logFile(t, dir, kind), text, offset, 0x20)
				if !unfit(t, dir, kind) && (kind == WAL || offset == 0) { // bbolt has field names around the data
					t.Errorf("%s: a flipped bit %d bytes from %q goes unnoticed", kind, offset, text)
				}
			}
		}
	}
}

func TestFlippedBitIsFoundOnRead(t *testing.T) {
	for _, kind := range bothStores {
		dir := fiveEntries(t, kind)
		var failed string
		s, err := Open(dir, Options{Logs: kind, OnFailed: func(op string, _ error) { failed = op }})
		if err != nil {
			t.Fatal(err)
		}
		flip(t, logFile(t, dir, kind), "entry 3", 6, 1)
		if err := s.Logs.GetLog(3, new(raft.Log)); !errors.Is(err, checksum.ErrMismatch) || failed != Read {
			t.Errorf("%s: reading a corrupt entry returned %v, and reported %q", kind, err, failed)
		}
		closeStore(t, s)
	}
}

func TestTruncatedSuffixIsNotMissed(t *testing.T) {
	for _, kind := range bothStores {
		dir := fiveEntries(t, kind)
		s := openAs(t, dir, kind)
		store(t, s, 6, 7)
		if err := s.Logs.DeleteRange(6, 7); err != nil {
			t.Fatal(err)
		}
		closeStore(t, s)
		if unfit(t, dir, kind) {
			t.Errorf("%s: entries that Raft removed count as lost", kind)
		}
	}
}

// The start discards what is left of the log, because the snapshot covers it.
func TestLostEntryIsMissedAfterTheLogIsDiscarded(t *testing.T) {
	dir := fiveEntries(t, WAL, raft.Log{Index: 4, Term: 3})
	flip(t, logFile(t, dir, WAL), "entry 4", -12, 0x20) // raft-wal drops entries 4 and 5
	for start := range 2 {
		s := openAs(t, dir, WAL)
		if gone, err := s.LogIsGone(); !gone || err != nil {
			t.Errorf("start %d: the node would vote without entry 5 (%v)", start+1, err)
		}
		closeStore(t, s)
	}
}

// raft-wal then reports a last index below its first one, and can neither read nor delete anything.
func TestCorruptHeaderInTheCompactedPartOfASegment(t *testing.T) {
	dir := fiveEntries(t, WAL, raft.Log{Index: 5, Term: 3})
	s := openAs(t, dir, WAL)
	if err := s.Logs.DeleteRange(1, 3); err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	flip(t, logFile(t, dir, WAL), "entry 2", -12, 0x20)
	s, err := openSmall(dir, WAL)
	if err == nil {
		closeStore(t, s)
	}
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("opening the directory returned %v, want ErrDamaged", err)
	}
}

func TestLogIsReconciledWithTheSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		snapshot raft.Log
		corrupt  string
		first    uint64 // of the entries that are kept; 0: none
	}{
		"crash during installation":          {snapshot: raft.Log{Index: 9, Term: 4}},
		"crash during installation, tail":    {snapshot: raft.Log{Index: 4, Term: 4}},
		"own snapshot":                       {snapshot: raft.Log{Index: 4, Term: 3}, first: 1},
		"corrupt entry that is not required": {snapshot: raft.Log{Index: 4, Term: 3}, corrupt: "entry 2", first: 3},
	} {
		for _, kind := range bothStores {
			t.Run(name+"/"+string(kind), func(t *testing.T) {
				dir := fiveEntries(t, kind, c.snapshot)
				if c.corrupt != "" {
					flip(t, logFile(t, dir, kind), c.corrupt, 0, 1)
				}
				s := openAs(t, dir, kind)
				defer closeStore(t, s)
				if gone, err := s.LogIsGone(); gone || err != nil {
					t.Errorf("the node would lose its vote (%v)", err)
				}
				if c.first > 0 {
					holds(t, s, c.first, 5)
					return
				}
				next := c.snapshot.Index + 1
				store(t, s, next, next)
				holds(t, s, next, next)
			})
		}
	}
}

func TestCorruptSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		newest     uint64
		file, text string
		unfit      bool
	}{
		"the log replaces it":            {4, "state.bin", "state", false},
		"the Raft log cannot replace it": {9, "state.bin", "state", true},
		"metadata unreadable":            {9, "meta.json", `{"Version"`, true},
		"index in its metadata":          {4, "meta.json", `"Index":4`, true},
	} {
		dir := fiveEntries(t, WAL, raft.Log{Index: 2, Term: 3}, raft.Log{Index: c.newest, Term: 3})
		names, _ := filepath.Glob(filepath.Join(dir, "snapshots", fmt.Sprintf("3-%d-*", c.newest), c.file))
		flip(t, names[0], c.text, len(c.text)-1, 1)
		if got := unfit(t, dir, WAL); got != c.unfit {
			t.Errorf("%s: unfit is %t", name, got)
		}
	}
}

func TestSnapshotCorruptedWhileRunning(t *testing.T) {
	dir := fiveEntries(t, WAL, raft.Log{Index: 4, Term: 3})
	var failed error
	s, err := Open(dir, Options{OnFailed: func(_ string, err error) { failed = err }})
	if err != nil {
		t.Fatal(err)
	}
	all, _ := s.Snapshots.List()
	flip(t, filepath.Join(dir, "snapshots", all[0].ID, "state.bin"), "state", 0, 1)
	if _, _, err := s.Snapshots.Open(all[0].ID); err == nil || failed == nil {
		t.Errorf("Open returned %v, and reported %v", err, failed)
	}
	closeStore(t, s)
	s = open(t, dir)
	defer closeStore(t, s)
	if all, _ := s.Snapshots.List(); len(all) != 0 {
		t.Error("the corrupt snapshot is still offered after a restart")
	}
	holds(t, s, 1, 5)
}

type fullLog struct{ raft.LogStore }

func (fullLog) StoreLogs([]*raft.Log) error { return syscall.ENOSPC }

func TestFailedFirstWriteLosesNothing(t *testing.T) {
	mem := raft.NewInmemStore()
	s := New(fullLog{mem}, mem, raft.NewInmemSnapshotStore(), Options{})
	defer closeStore(t, s)
	if err := s.Logs.StoreLogs(entries(1, 1)); err == nil {
		t.Fatal("a full disk took the entry")
	}
	if gone, err := s.LogIsGone(); gone || err != nil {
		t.Errorf("a node that never had an entry would set its data aside (%v)", err)
	}
}
