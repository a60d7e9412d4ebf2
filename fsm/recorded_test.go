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

// A recording is a log with what the release of feature level 11 made of it.
type recording struct {
	Name     string // the kind of test that produced the log, and a number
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

func readRecordings(t *testing.T) (all []recording) {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata", "golden", "recorded11.gob.zst"))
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

// Logs of closed feature levels must replay exactly as in the release. Never record them again: a
// failure means that a change needs a new feature level.
func TestGoldenRecordings(t *testing.T) {
	levels := make(map[uint32]bool)
	for _, r := range readRecordings(t) {
		levels[r.Level] = true
		if err := r.replay(); err != nil {
			t.Fatalf("%s at level %d: %v", r.Name, r.Level, err)
		}
	}
	if len(levels) != 11 {
		t.Errorf("recorded levels: %v, want 1 to 11", levels)
	}
}

func (r recording) replay() error {
	m := fsm.New()
	for _, s := range r.Steps {
		if s.Restore != nil {
			if err := m.Restore(bytes.NewReader(s.Restore)); err != nil {
				return err
			}
		}
		before := fsmtest.Live(m).Feed().Last()
		results, err := m.Apply(s.Index, s.Term, s.Entry)
		if err != nil {
			return err
		}
		var got strings.Builder
		for _, r := range results {
			fmt.Fprintln(&got, r.ID, r.Again, r.Err)
		}
		if hash := fsmtest.LayersOf(m).Store.Hash(); hash != s.Hash || got.String() != s.Results {
			return fmt.Errorf("entry %d gives hash %016x and results %q, want %016x and %q\n%s", s.Index, hash, &got, s.Hash, s.Results, describe(m, s, before))
		}
		if s.Reads != 0 && readAll(m.View()) != s.Reads {
			return fmt.Errorf("after entry %d a reader returns something else than in the release", s.Index)
		}
	}
	sum := sha256.New()
	if err := m.Snapshot().WriteSnapshot(sum); err != nil {
		return err
	}
	if !bytes.Equal(sum.Sum(nil), r.Snapshot[:]) {
		return errors.New("the Raft snapshot differs from the release's")
	}
	return nil
}

// describe prints a step's entry and the records that it emitted.
func describe(m *fsm.Machine, s recordedStep, before fsm.Position) string {
	e, _ := fsm.ReadEntry(s.Index, s.Entry) // it was just applied
	text := fmt.Sprintln("entry:", e)
	_ = m.View().Feed().After(before, func(r *fsm.Record) bool { // the entry may have reset the feed
		text += fmt.Sprintln("record:", r)
		return true
	})
	return text
}
