package state

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// withAllFields gives each field of a row another value.
func withAllFields[V NumberedRow](row V) V {
	m := row.ProtoReflect()
	for i := range m.Descriptor().Fields().Len() {
		f := m.Descriptor().Fields().Get(i)
		values := map[protoreflect.Kind]any{
			protoreflect.StringKind: "pbx",
			protoreflect.BytesKind:  []byte{byte(i)},
			protoreflect.Uint64Kind: uint64(i) << 40,
			protoreflect.Uint32Kind: uint32(i),
			protoreflect.Int64Kind:  int64(-i),
		}
		m.Set(f, protoreflect.ValueOf(values[f.Kind()]))
	}
	return row
}

func TestHistoryDecodesEveryField(t *testing.T) {
	entry := withAllFields(new(fsmpb.JournalEntry))
	if got := decodeJournalEntry("pbx", AppendEncoded(nil, entry)); !proto.Equal(got, entry) {
		t.Errorf("decoded %v, want %v", got, entry)
	}
	call := withAllFields(new(fsmpb.EndedCall))
	if got := decodeEndedCall("pbx", AppendEncoded(nil, call)); !proto.Equal(got, call) {
		t.Errorf("decoded %v, want %v", got, call)
	}
}

// historyModel has the expected entries of the switch "b", by number.
type historyModel map[uint64]*fsmpb.JournalEntry

const modelNumbers = 4 * segmentRows

// change writes or deletes a run of consecutive rows, upwards or downwards.
func (m historyModel) change(st *Store, dice *rand.Rand) {
	w := st.Writers().JournalEntries
	number := dice.Uint64N(modelNumbers)
	step := []uint64{1, modelNumbers - 1}[dice.IntN(2)]
	deletes := dice.IntN(2) == 0
	for range dice.IntN(2 * segmentRows) {
		number = (number + step) % modelNumbers
		if deletes {
			delete(m, number)
			w.Delete("b", number)
			continue
		}
		m[number] = &fsmpb.JournalEntry{Switch: "b", Number: number, Epoch: dice.Uint64(), Event: make([]byte, dice.IntN(40))}
		w.Put(m[number])
	}
}

func (m historyModel) compare(t *testing.T, name string, s *Data) {
	t.Helper()
	const first, ofOtherSwitches = segmentRows / 2, 2
	h := &s.JournalEntries
	var want []*fsmpb.JournalEntry
	var last uint64
	for number := range uint64(modelNumbers) {
		if got := h.At("b", number); !proto.Equal(got, m[number]) {
			t.Fatalf("%s: row %d is %v, want %v", name, number, got, m[number])
		}
		if m[number] == nil {
			continue
		}
		last = number
		if number >= first {
			want = append(want, m[number])
		}
	}
	got := slices.Collect(h.From("b", first))
	if !slices.EqualFunc(got, want, func(a, b *fsmpb.JournalEntry) bool { return proto.Equal(a, b) }) {
		t.Fatalf("%s: From yields %v, want %v", name, got, want)
	}
	marked := func(x *fsmpb.JournalEntry) bool { return bytes.Contains(AppendEncoded(nil, x), []byte{0x91}) }
	for x := range h.Containing("b", []byte{0x91}) {
		if !marked(x) || !proto.Equal(x, m[x.Number]) {
			t.Fatalf("%s: Containing yields %v", name, x)
		}
		want = slices.DeleteFunc(want, func(y *fsmpb.JournalEntry) bool { return y.Number == x.Number })
	}
	if slices.ContainsFunc(want, marked) {
		t.Fatalf("%s: Containing omits one of %v", name, want)
	}
	if h.Len() != len(m)+ofOtherSwitches || h.Last("b") != last {
		t.Fatalf("%s: %d rows up to %d, want %d up to %d", name, h.Len(), h.Last("b"), len(m)+ofOtherSwitches, last)
	}
}

func TestHistoryAndItsCopiesStayIndependent(t *testing.T) {
	dice := rand.New(rand.NewPCG(1, 1))
	st, model := NewStore(), historyModel{}
	for _, sw := range []string{"a", "bb"} {
		st.Writers().JournalEntries.Put(&fsmpb.JournalEntry{Switch: sw, Number: 70})
	}
	for range 300 {
		trial, inTrial := Trial(&st.data), maps.Clone(model)
		model.change(st, dice)
		inTrial.change(trial, dice)
		view, inView := DataOf(st.View()), maps.Clone(model)
		model.change(st, dice)

		model.compare(t, "state", &st.data)
		inTrial.compare(t, "trial", &trial.data)
		inView.compare(t, "view", view)
		model.compare(t, "restored state", restoreWithEqualSum(t, st))
	}
}

func restoreWithEqualSum(t *testing.T, st *Store) *Data {
	t.Helper()
	var b bytes.Buffer
	written, err := st.data.WriteSnapshot(&b)
	if err != nil {
		t.Fatal(err)
	}
	restored, err := ReadSnapshot(&b)
	if err != nil {
		t.Fatal(err)
	}
	if written != st.ObjectSum() || written != restored.ObjectSum() {
		t.Fatalf("the Raft snapshot's sum is %x, the state's %x and the restored one's %x", written, st.ObjectSum(), restored.ObjectSum())
	}
	return &restored.data
}

func TestErasedRowLeavesMemory(t *testing.T) {
	const caller = "+49301234567"
	st := NewStore()
	w := st.Writers()
	for n, text := range []string{caller, "another call"} {
		number := uint64(n + 1)
		w.JournalEntries.Put(&fsmpb.JournalEntry{Switch: "a", Number: number, Event: []byte(text)})
		w.EndedCalls.Put(&fsmpb.EndedCall{Switch: "a", Number: number, Call: number, Record: []byte(text)})
	}
	w.JournalEntries.Put(&fsmpb.JournalEntry{Switch: "a", Number: 1})
	w.EndedCalls.Erase("a", 1)
	for _, g := range []*segment{st.data.JournalEntries.core.segment("a", 0), st.data.EndedCalls.core.segment("a", 0)} {
		if bytes.Contains(g.data, []byte(caller)) {
			t.Errorf("the erased number remains in %q", g.data)
		}
	}
}

// The journal encodes each event into the same buffer.
func TestHistoryKeepsNoBytesOfTheCaller(t *testing.T) {
	st := NewStore()
	event := []byte("first")
	st.Writers().JournalEntries.Put(&fsmpb.JournalEntry{Switch: "a", Number: 1, Event: event})
	view := DataOf(st.View())
	copy(event, "other")
	st.Writers().JournalEntries.Put(&fsmpb.JournalEntry{Switch: "a", Number: 2, Event: event})
	if got := view.JournalEntries.At("a", 1).Event; string(got) != "first" {
		t.Errorf("the stored event has become %q", got)
	}
}

// A new segment repacks the one before it, which may still be open.
func TestRepackedSegmentTakesChanges(t *testing.T) {
	st := NewStore()
	w := st.Writers().JournalEntries
	w.Put(&fsmpb.JournalEntry{Switch: "a", Number: 1, Event: make([]byte, 1000)})
	w.Put(&fsmpb.JournalEntry{Switch: "a", Number: segmentRows})
	if !st.data.JournalEntries.core.segment("a", 1).wastesSpace() {
		t.Fatal("the second segment needs no repacking")
	}
	w.Put(&fsmpb.JournalEntry{Switch: "a", Number: 2 * segmentRows})
	w.Put(&fsmpb.JournalEntry{Switch: "a", Number: segmentRows + 1})
	if DataOf(st.View()).JournalEntries.At("a", segmentRows+1) == nil {
		t.Error("the row that was stored last is missing")
	}
}
