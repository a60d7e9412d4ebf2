package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// fresh works the hash out anew from all objects.
func fresh(t *testing.T, m *fsm.Machine) uint64 {
	t.Helper()
	s, err := state.ReadSnapshot(bytes.NewReader(fsmtest.SnapshotOf(t, m)))
	if err != nil {
		t.Fatal(err)
	}
	return s.Hash()
}

func TestHashOfWhatChangedEqualsHashOfAll(t *testing.T) {
	r := busy(t)
	for range 3 {
		fsmtest.LayersOf(r.M).Store.TakeHash()
		got, at := r.M.View().Hash()
		if want := fresh(t, r.M); got != want || at != r.Index {
			t.Errorf("hash %016x at %d, worked out anew %016x at %d", got, at, want, r.Index)
		}
		r.Wait(11_000)
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{FeedRecords: 1024}}}})
		r.In(func(t *machine.Layers) {
			for range 700 {
				t.Txn.Emit(&fsmpb.Record{Switch: "pbx"})
			}
		})
	}
}

// Any difference shows in the hash.
func TestHashTellsStatesApart(t *testing.T) {
	seen := make(map[uint64]string)
	note := func(name string, change func(t *machine.Layers)) {
		r := busy(t)
		if change != nil {
			r.In(change)
		} else {
			r.In(func(*machine.Layers) {})
		}
		fsmtest.LayersOf(r.M).Store.TakeHash()
		h, _ := r.M.View().Hash()
		if other, ok := seen[h]; ok {
			t.Errorf("%s and %s have the same hash", name, other)
		}
		seen[h] = name
	}
	note("unchanged", nil)
	note("a call's state", func(t *machine.Layers) {
		c, _ := t.Txn.Calls.Get(1)
		c = proto.CloneOf(c)
		c.Connections[0].State = fsmtest.Held
		t.Calls.Put(c)
	})
	note("a call less", func(t *machine.Layers) { t.Store.Writers().Calls.Delete(1) })
	note("a record", func(t *machine.Layers) { t.Txn.Emit(&fsmpb.Record{}) })
	note("another record", func(t *machine.Layers) { t.Txn.Emit(&fsmpb.Record{Switch: "x"}) })
	note("a counter", func(t *machine.Layers) { t.Txn.Counters.Xref++ })
	note("the time", func(t *machine.Layers) { t.Txn.TimeMS++ })
	note("a setting", func(t *machine.Layers) { t.Txn.Settings, _ = state.WithDefaults(&fsmpb.Settings{Intents: 5}) })
	note("two states swapped", func(t *machine.Layers) {
		c, _ := t.Txn.Calls.Get(1)
		c = proto.CloneOf(c)
		c.Connections[0], c.Connections[1] = c.Connections[1], c.Connections[0]
		t.Calls.Put(c)
	})
}

// Older releases wrote the leader's hash into the log. It may have been the leader
// that was wrong: such an entry ends nobody, whatever it says.
func TestHashInTheLogEndsNobody(t *testing.T) {
	r := busy(t)
	fsmtest.LayersOf(r.M).Store.TakeHash()
	h, at := r.M.View().Hash()
	for _, hash := range []uint64{h, 0x1234} {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_HashCheck{HashCheck: &fsmpb.HashCheck{Index: at, Hash: hash}}})
	}
}

// A bit that flips in a device nobody uses is found by the next snapshot, on the node
// where it flipped, and before another node gets it.
func TestSpoiltStateGivesNoSnapshot(t *testing.T) {
	r := busy(t)
	fsmtest.LayersOf(r.M).Store.TakeHash()
	d, ok := fsmtest.Live(r.M).Device("pbx", "1000")
	if !ok {
		t.Fatal("no device")
	}
	d.RefusedEpoch ^= 1 << 7
	if err := r.M.Snapshot().WriteSnapshot(io.Discard); !errors.Is(err, fsm.ErrSpoilt) {
		t.Errorf("a flipped bit: %v", err)
	}
	d.RefusedEpoch ^= 1 << 7
	fsmtest.SnapshotOf(t, r.M)
}
