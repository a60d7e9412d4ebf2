package machine

// steps.sh adds this file to a copy of package machine, whose Apply it renames to apply.

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"hash/fnv"
	"os"
	"regexp"
	"runtime/debug"
	"sync"
	"weak"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	maxEntries  = 5000 // of one machine
	maxMachines = 48   // of one test, since some try thousands of permutations
)

// capturedStep has the fields of the type of that name in record_test.go.
type capturedStep struct {
	ID, Parent  uint64
	Test        string
	Restore     []byte
	Index, Term uint64
	Entry       []byte
}

// trail is what has been captured of one machine.
type trail struct {
	test string
	left int    // entries still to capture
	last uint64 // ID of its last step
	hash uint64 // of the state after that step
}

var (
	captureMu sync.Mutex
	captured  *gob.Encoder
	written   = make(map[uint64]bool)
	trails    = make(map[weak.Pointer[Machine]]*trail)
	machines  = make(map[string]int) // by test
	testName  = regexp.MustCompile(`\.(Test\w+)`)
)

// Apply captures an entry, and applies it.
func (m *Machine) Apply(index, term uint64, e *fsmpb.Entry, report func(state.Result)) error {
	m.layers.Txn.Level = min(m.layers.Txn.Level, state.MaxLevel) // a test may have set a level by its name
	t := trailOf(m)
	if t.left == 0 {
		return m.apply(index, term, e, report)
	}
	step := capturedStep{Parent: t.last, Test: t.test, Index: index, Term: term, Entry: state.AppendEncoded(nil, e)}
	if m.presentHash() != t.hash { // it was restored, or a test has bypassed the log
		var b bytes.Buffer
		_, err := m.layers.Txn.WriteSnapshot(&b)
		must(err)
		step.Restore = b.Bytes()
	}
	if err := m.apply(index, term, e, report); err != nil {
		t.left = 0
		return err
	}
	t.left, t.last, t.hash = t.left-1, capture(step), m.presentHash()
	return nil
}

func (m *Machine) presentHash() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.layers.Store.Hash()
}

func trailOf(m *Machine) *trail {
	captureMu.Lock()
	defer captureMu.Unlock()
	t := trails[weak.Make(m)]
	if t != nil {
		return t
	}
	t = &trail{left: maxEntries, hash: state.NewStore().Hash()}
	if name := testName.FindSubmatch(debug.Stack()); name != nil {
		t.test = string(name[1])
		if machines[t.test]++; machines[t.test] > maxMachines {
			t.left = 0
		}
	}
	trails[weak.Make(m)] = t
	return t
}

// capture writes a step, unless another machine with the same history has done so. It returns its ID.
func capture(s capturedStep) uint64 {
	id := fnv.New64a()
	fmt.Fprintf(id, "%d %d %d %d %s%s", s.Parent, s.Index, s.Term, len(s.Restore), s.Restore, s.Entry)
	s.ID = id.Sum64()
	captureMu.Lock()
	defer captureMu.Unlock()
	if captured == nil {
		f, err := os.CreateTemp(os.Getenv("RECORD_FROM"), "*.gob")
		must(err)
		captured = gob.NewEncoder(f)
	}
	if !written[s.ID] {
		written[s.ID] = true
		must(captured.Encode(s))
	}
	return s.ID
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
