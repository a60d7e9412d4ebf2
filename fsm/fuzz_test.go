package fsm_test

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"google.golang.org/protobuf/proto"
)

var update = flag.Bool("update", false, "write the golden log and the fuzz corpus anew")

// settled is a machine that has seen something of everything.
func settled(t testing.TB) (*fsm.Machine, uint64, int64) {
	t.Helper()
	h := &fsmtest.History{Choices: fsmtest.Seed(7), M: fsm.New(), Now: 1_000_000}
	if _, err := h.Run(250); err != nil {
		t.Fatal(err)
	}
	return h.M, 250, h.Now
}

// Whatever an entry says, Apply doesn't panic, and what it left survives a
// snapshot. An entry that stops the machine may leave anything but a panic.
func FuzzApply(f *testing.F) {
	m, index, _ := settled(f)
	base := fsmtest.SnapshotOf(f, m)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		m := fsm.New()
		if err := m.Restore(bytes.NewReader(base)); err != nil {
			t.Fatal(err)
		}
		if _, err := m.Apply(index+1, 2, data); err == nil {
			fsmtest.CheckRestored(t, m)
		}
	})
}

// The bytes decide what a history does; see history.
func FuzzHistory(f *testing.F) {
	m, index, now := settled(f)
	base := fsmtest.SnapshotOf(f, m)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, decisions []byte) {
		if len(decisions) > 4096 {
			return
		}
		m := fsm.New()
		if err := m.Restore(bytes.NewReader(base)); err != nil {
			t.Fatal(err)
		}
		s := &fsmtest.Script{Rest: decisions}
		h := &fsmtest.History{Choices: s, M: m, Now: now}
		for i := index + 1; len(s.Rest) > 0 && i < index+100; i++ {
			data, err := proto.Marshal(h.Entry())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := m.Apply(i, 2, data); err != nil {
				t.Fatal(err)
			}
		}
		fsmtest.CheckRestored(t, m)
	})
}

// Restore reads whatever it is given without a panic, and takes only what gives
// the same snapshot again.
func FuzzRestore(f *testing.F) {
	m, _, _ := settled(f)
	f.Add(fsmtest.SnapshotOf(f, m))
	f.Fuzz(func(t *testing.T, data []byte) {
		m := fsm.New()
		if err := m.Restore(bytes.NewReader(data)); err == nil {
			fsmtest.CheckRestored(t, m)
		}
	})
}

// TestFuzzCorpus writes the committed corpus anew when asked to: a run of the
// fuzz tests' seeds is part of every test run.
func TestFuzzCorpus(t *testing.T) {
	dir := filepath.Join("testdata", "fuzz")
	if !*update {
		for _, name := range []string{"FuzzApply", "FuzzHistory"} {
			if files, err := os.ReadDir(filepath.Join(dir, name)); err != nil || len(files) < 10 {
				t.Errorf("the corpus of %s: %d files, %v", name, len(files), err)
			}
		}
		return
	}
	write := func(name string, i int, data []byte) {
		t.Helper()
		file := filepath.Join(dir, name, fmt.Sprintf("seed%02d", i))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, fmt.Appendf(nil, "go test fuzz v1\n[]byte(%q)\n", data), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// One entry for each kind of command, and some broken ones.
	h := &fsmtest.History{Choices: fsmtest.Seed(11), M: fsm.New(), Now: 2_000_000}
	var e fsmpb.Entry
	kinds := (*fsmpb.Command)(nil).ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
	for i := range kinds.Len() {
		c := new(fsmpb.Command)
		v := c.ProtoReflect().NewField(kinds.Get(i))
		h.Fill(v.Message(), 0)
		c.ProtoReflect().Set(kinds.Get(i), v)
		e.Reset()
		e.TimeMs, e.Commands = 2_000_000, []*fsmpb.Command{c, c}
		data, err := fsmtest.Deterministic.Marshal(&e)
		if err != nil {
			t.Fatal(err)
		}
		if i%7 == 3 {
			data = data[:len(data)*2/3]
		}
		write("FuzzApply", i, data)
	}
	rng := rand.New(rand.NewPCG(5, 5))
	for i := range 12 {
		b := make([]byte, 400)
		for j := range b {
			b[j] = byte(rng.Uint32())
		}
		write("FuzzHistory", i, b)
	}
}
