package fsm_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// Commands never change meaning: the log of each feature level leads to the
// state that it led to when the level was released. The files are written by
//
//	go test ./fsm -run 'TestGoldenLog|TestFuzzCorpus' -update
//
// and only for a level that no release has yet.
func TestGoldenLog(t *testing.T) {
	name := filepath.Join("testdata", "golden", fmt.Sprintf("level%d", fsm.MaxLevel))
	if *update {
		h := &fsmtest.History{Choices: fsmtest.Seed(42), M: fsm.New(), Now: 1_750_000_000_000, Relay: true}
		log, err := h.Run(1500)
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := writeLog(&b, log); err != nil {
			t.Fatal(err)
		}
		fsmtest.LayersOf(h.M).Store.TakeHash()
		write(t, name+".log", b.Bytes())
		write(t, name+".hash", fmt.Appendf(nil, "%016x after %d entries\n", fsmtest.Data(h.M).Hash, len(log)))
	}
	logs, err := filepath.Glob(filepath.Join("testdata", "golden", "*.log"))
	if err != nil || len(logs) < fsm.MaxLevel {
		t.Fatalf("golden logs: %v, %v; there is one for each level up to %d", logs, err, fsm.MaxLevel)
	}
	for _, file := range logs {
		f, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		log, err := readLog(f)
		f.Close()
		if err != nil {
			t.Fatal(err)
		}
		m, _, err := replay(log, func(int) bool { return false })
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		fsmtest.LayersOf(m).Store.TakeHash()
		want, err := os.ReadFile(strings.TrimSuffix(file, ".log") + ".hash")
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%016x after %d entries\n", fsmtest.Data(m).Hash, len(log)); got != string(want) {
			t.Errorf("%s leads to %sand led to %sa command changed its meaning", file, got, want)
		}
	}
}

func write(t *testing.T, name string, data []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, data, 0o644); err != nil {
		t.Fatal(err)
	}
}
