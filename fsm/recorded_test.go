package fsm_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/klauspost/compress/zstd"
)

// A recording is a log with what a release made of it.
type recording struct {
	Name     string // the test that produced the log, and a number
	Level    uint32
	Steps    []recordedStep
	Snapshot [sha256.Size]byte // of the Raft snapshot after the last step
}

type recordedStep struct {
	Restore     []byte // a Raft snapshot to restore first, where the test had bypassed the log
	Index, Term uint64
	Entry       []byte
	Hash        uint64 // of the state after the entry
	Results     string
	Reads       uint64 // readAll after the entry, or 0 if it was not recorded
}

func readRecordings(t *testing.T, file string) (all []recording) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := gob.NewDecoder(r).Decode(&all); err != nil {
		t.Fatal(err)
	}
	return all
}

// Logs of closed feature levels must replay exactly as in their release. Never record them again: a
// failure means that a change needs a new feature level.
func TestGoldenRecordings(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join("testdata", "golden", "recorded*", "*.gob.zst")) // the pattern is valid
	files = append(files, filepath.Join("testdata", "golden", "recorded11.gob.zst"))
	levels := make(map[uint32]bool)
	for _, file := range files {
		if name := filepath.Base(file); testing.Short() && !strings.HasPrefix(name, "fsm-") && name != "recorded11.gob.zst" {
			continue // decoding takes most of the time, and these files have every level
		}
		for i, r := range readRecordings(t, file) {
			levels[r.Level] = true
			if testing.Short() && i%10 != 0 {
				continue
			}
			if err := r.replay(); err != nil {
				t.Fatalf("%s: %s at level %d: %v", file, r.Name, r.Level, err)
			}
		}
	}
	for level := uint32(1); level < fsm.MaxLevel; level++ {
		if !levels[level] {
			t.Errorf("closed level %d has no recording: run make record-release", level)
		}
	}
}

// TestGoldenScenarios replays this tree's scenarios. Below the open level, the results are the last
// release's, so a failure means that new behaviour lacks its level. At the open level they are this
// tree's, and -update accepts an intended change.
func TestGoldenScenarios(t *testing.T) {
	dir := filepath.Join("testdata", "golden", "scenarios")
	if *update {
		file := filepath.Join(dir, "open.gob.zst")
		all := readRecordings(t, file)
		for i := range all {
			all[i].complete(t)
		}
		writeRecordings(t, file, all)
	}
	for _, file := range []string{"closed.gob.zst", "earlier.gob.zst", "open.gob.zst"} {
		for i, r := range readRecordings(t, filepath.Join(dir, file)) {
			if testing.Short() && i%10 != 0 {
				continue
			}
			if err := r.replay(); err != nil {
				t.Errorf("%s: %s at level %d: %v", file, r.Name, r.Level, err)
			}
		}
	}
}

func (r recording) replay() error {
	m := fsm.New()
	for _, s := range r.Steps {
		results, err := s.apply(m)
		if err != nil {
			return err
		}
		if hash := fsmtest.LayersOf(m).Store.Hash(); hash != s.Hash || results != s.Results {
			return fmt.Errorf("entry %d gives hash %016x and results %q, want %016x and %q\n%s", s.Index, hash, results, s.Hash, s.Results, describe(m, s))
		}
		if s.Reads != 0 && readAll(m.View()) != s.Reads {
			return fmt.Errorf("after entry %d a reader returns something else than in the release", s.Index)
		}
	}
	sum, err := snapshotSum(m)
	if err == nil && sum != r.Snapshot {
		err = errors.New("the Raft snapshot differs from the release's")
	}
	return err
}

// apply applies a step, and returns its results as text.
func (s recordedStep) apply(m *fsm.Machine) (string, error) {
	if s.Restore != nil {
		if err := m.Restore(bytes.NewReader(s.Restore)); err != nil {
			return "", err
		}
	}
	results, err := m.Apply(s.Index, s.Term, s.Entry)
	var text strings.Builder
	for _, r := range results {
		fmt.Fprintln(&text, r.ID, r.Again, r.Err)
	}
	return text.String(), err
}

func snapshotSum(m *fsm.Machine) ([sha256.Size]byte, error) {
	sum := sha256.New()
	err := m.Snapshot().WriteSnapshot(sum)
	return [sha256.Size]byte(sum.Sum(nil)), err
}

// describe prints a step's entry and the records that it emitted.
func describe(m *fsm.Machine, s recordedStep) string {
	e, _ := fsm.ReadEntry(s.Index, s.Entry) // it was just applied
	text := fmt.Sprintln("entry:", e)
	_ = m.View().Feed().After(fsm.Position{Index: s.Index}, func(r *fsm.Record) bool { // the entry may have reset the feed
		text += fmt.Sprintln("record:", r)
		return true
	})
	return text
}
