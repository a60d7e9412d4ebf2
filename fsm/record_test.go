package fsm_test

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"
)

const (
	// shortLog is the length up to which a log is kept even if it covers no new statement. A scenario
	// often differs from another only in the outcome of one condition.
	shortLog = 60
	// These keep the replay within seconds. No further log of a source is kept after maxEntries, and
	// none whose Raft snapshots exceed maxRestored bytes.
	maxEntries  = 24_000
	maxRestored = 256 << 10
	// readEvery is the number of entries between two calls of readAll.
	readEvery = 200
)

// capturedStep is an entry that a test has applied. The steps form a tree, in which logs share
// their common beginning.
type capturedStep struct {
	ID, Parent  uint64
	Test        string
	Restore     []byte
	Index, Term uint64
	Entry       []byte
}

// TestRecordRelease selects for the scripts in testdata/recorder. It replays captured logs,
// shortest first, and keeps each up to the last entry that covers a new statement.
func TestRecordRelease(t *testing.T) {
	to := os.Getenv("RECORD_TO")
	if to == "" {
		t.Skip("make record-release runs it")
	}
	level, err := strconv.Atoi(os.Getenv("RECORD_LEVEL"))
	if err != nil || testing.CoverMode() == "" {
		t.Fatalf("RECORD_LEVEL and -cover are required: %v", err)
	}
	var kept []recording
	logs, entries := readCaptured(t, os.Getenv("RECORD_FROM")), 0
	for _, r := range logs {
		if entries >= maxEntries || r.restoredBytes() > maxRestored {
			continue
		}
		if level < fsm.MaxLevel {
			r.lower(t, uint32(level))
		}
		if n := r.usefulSteps(); n > 0 {
			r.Steps = r.Steps[:n]
			r.complete(t)
			kept, entries = append(kept, r), entries+n
		}
	}
	t.Logf("%s: %d of %d logs, %d entries, %d KB", filepath.Base(to), len(kept), len(logs), entries, writeRecordings(t, to, kept)>>10)
}

// TestRecordAgain has the last release record the logs that a later tree has selected.
func TestRecordAgain(t *testing.T) {
	file := os.Getenv("RECORD_AGAIN")
	if file == "" {
		t.Skip("make record-scenarios runs it")
	}
	var kept []recording
	for _, r := range readRecordings(t, file) {
		r.lower(t, fsm.MaxLevel) // which drops the fields that the release does not know
		m := fsm.New()
		if n := slices.IndexFunc(r.Steps, func(s recordedStep) bool { _, err := s.apply(m); return err != nil }); n >= 0 {
			r.Steps = r.Steps[:n]
		}
		if len(r.Steps) > 0 {
			r.complete(t)
			kept = append(kept, r)
		}
	}
	t.Logf("%s: %d logs, %d KB", filepath.Base(file), len(kept), writeRecordings(t, file, kept)>>10)
}

// writeRecordings returns the size of the file.
func writeRecordings(t *testing.T, file string, all []recording) int {
	var b bytes.Buffer
	w, err := zstd.NewWriter(&b, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err == nil {
		err = errors.Join(gob.NewEncoder(w).Encode(all), w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	write(t, file, b.Bytes())
	return b.Len()
}

// readCaptured returns the logs of a directory, shortest first, without their results.
func readCaptured(t *testing.T, dir string) (logs []recording) {
	files, _ := filepath.Glob(filepath.Join(dir, "*.gob")) // the pattern is valid
	steps, continued := make(map[uint64]*capturedStep), make(map[uint64]bool)
	for _, name := range files {
		data, err := os.ReadFile(name)
		for d := gob.NewDecoder(bytes.NewReader(data)); err == nil; {
			s := new(capturedStep)
			if err = d.Decode(s); err == nil {
				steps[s.ID], continued[s.Parent] = s, true
			}
		}
		if err != io.EOF {
			t.Fatalf("read %s: %v", name, err)
		}
	}
	for id, last := range steps {
		if continued[id] {
			continue
		}
		r := recording{Name: cmp.Or(last.Test, filepath.Base(dir)) + " " + strconv.FormatUint(id, 36)}
		for s := last; s != nil; s = steps[s.Parent] {
			r.Steps = append(r.Steps, recordedStep{Restore: s.Restore, Index: s.Index, Term: s.Term, Entry: s.Entry})
		}
		slices.Reverse(r.Steps)
		logs = append(logs, r)
	}
	slices.SortFunc(logs, func(a, b recording) int {
		return cmp.Or(cmp.Compare(len(a.Steps), len(b.Steps)), cmp.Compare(a.Name, b.Name))
	})
	return logs
}

func (r recording) restoredBytes() (n int) {
	for _, s := range r.Steps {
		n += len(s.Restore)
	}
	return n
}

// lower makes a log stay at a lower feature level. It then shows that the newer behaviour is off there.
func (r recording) lower(t *testing.T, level uint32) {
	for i := range r.Steps {
		s, e := &r.Steps[i], new(fsmpb.Entry)
		if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(s.Entry, e); err != nil {
			t.Fatalf("%s: %v", r.Name, err)
		}
		for _, c := range e.Commands {
			if k := c.GetBootstrap(); k != nil {
				k.Level = min(k.Level, level)
			} else if k := c.GetRaiseLevel(); k != nil {
				k.Level = min(k.Level, level)
			}
		}
		s.Entry, _ = e.MarshalVT() // it was just decoded
		if s.Restore == nil {
			continue
		}
		if m := fsm.New(); m.Restore(bytes.NewReader(s.Restore)) == nil {
			data := fsmtest.Data(m)
			data.Level = min(data.Level, level)
			s.Restore = fsmtest.SnapshotOf(t, m)
		}
	}
}

// usefulSteps returns how many of a log's steps are worth keeping. A log ends where its test set up a
// state that no Raft snapshot may hold.
func (r recording) usefulSteps() (n int) {
	m, covered := fsm.New(), testing.Coverage()
	for i, s := range r.Steps {
		if _, err := s.apply(m); err != nil {
			break
		}
		if len(r.Steps) <= shortLog {
			n = i + 1
		} else if now := testing.Coverage(); now > covered {
			n, covered = i+1, now
		}
	}
	return n
}

// complete fills in what this build makes of a log.
func (r *recording) complete(t *testing.T) {
	m := fsm.New()
	var err error
	for i := range r.Steps {
		s := &r.Steps[i]
		if s.Results, err = s.apply(m); err != nil {
			t.Fatalf("%s: %v", r.Name, err)
		}
		s.Hash = fsmtest.LayersOf(m).Store.Hash()
		if (len(r.Steps)-1-i)%readEvery == 0 {
			s.Reads = readAll(m.View())
		}
	}
	r.Level = m.View().Level()
	if r.Snapshot, err = snapshotSum(m); err != nil {
		t.Fatalf("%s: %v", r.Name, err)
	}
}
