package sim

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/holdline/holdline/fsm"
)

// keepLog writes a run's committed entries to a temporary file that outlives the test. They repeat
// what the state machine did, even if the run had no overlay.
func keepLog(t *testing.T, log []LogEntry) {
	f, err := os.CreateTemp("", "holdline-sim-*.jsonl")
	if err != nil {
		t.Errorf("keep the Raft log: %v", err)
		return
	}
	lines := json.NewEncoder(f)
	for _, e := range log {
		err = errors.Join(err, lines.Encode(e))
	}
	err = errors.Join(err, f.Close())
	if err != nil {
		t.Errorf("keep the Raft log: %v", err)
		return
	}
	t.Logf("replay the Raft log with: go run ./fsm/internal/fsmtest/replay %s [CALL]", f.Name())
}

func TestKeptLogIsWholeAfterCompactionAndAWipe(t *testing.T) {
	r := mustHold(t, Options{Seed: 1, Episodes: []Episode{{{Wipe, 0, 0, 20000, 0}}}})
	m := fsm.New()
	for i, e := range r.Log {
		if e.Index != uint64(i+1) {
			t.Fatalf("entry %d follows entry %d", e.Index, i)
		}
		if len(e.Data) == 0 {
			continue
		}
		if _, err := m.Apply(e.Index, e.Term, e.Data); err != nil {
			t.Fatal(err)
		}
	}
	if facts := int(m.View().Counters().Facts); facts < r.Events || facts == 0 {
		t.Errorf("the log has %d facts, and the client received %d events", facts, r.Events)
	}
}
