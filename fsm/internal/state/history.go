package state

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// NumberedRow is a journal's entry or ended call.
type NumberedRow interface {
	Row
	GetSwitch() string
	GetNumber() uint64
}

// History is a table of many rows that seldom change, ordered by switch and number. It keeps only their
// encodings, so the garbage collector never visits a row, and a Raft snapshot only copies it.
//
// Each read decodes a row. The row's byte fields are shared, and must not be changed.
type History[V NumberedRow] struct{ core history }

// Len returns the number of rows.
func (h *History[V]) Len() int { return h.core.count }

// Get returns a row, if it exists.
func (h *History[V]) Get(sw string, number uint64) (V, bool) {
	v, ok := h.core.get(sw, number).(V)
	return v, ok
}

// At returns a row, or nil.
func (h *History[V]) At(sw string, number uint64) V {
	v, _ := h.Get(sw, number)
	return v
}

// From yields a switch's rows from a number on. The table must not change meanwhile.
func (h *History[V]) From(sw string, number uint64) iter.Seq[V] {
	return func(yield func(V) bool) {
		h.core.from(sw, number, nil, func(row any) bool { return yield(row.(V)) })
	}
}

// Containing yields a switch's rows whose encodings contain a text. It decodes no other row.
func (h *History[V]) Containing(sw string, text []byte) iter.Seq[V] {
	return func(yield func(V) bool) {
		h.core.from(sw, 0, text, func(row any) bool { return yield(row.(V)) })
	}
}

// Values yields the rows of all switches.
func (h *History[V]) Values() iter.Seq[V] {
	return func(yield func(V) bool) {
		h.core.eachEncoded(func(encoded []byte) bool {
			f, _ := fieldsOfRow(encoded)
			return yield(h.core.decode(string(f[switchField].bytes), encoded).(V))
		})
	}
}

// Last returns a switch's highest number, or 0.
func (h *History[V]) Last(sw string) uint64 { return h.core.last(sw) }

// HistoryWriter is the right to change one History.
type HistoryWriter[V NumberedRow] struct{ table *History[V] }

// Put stores a copy of a row.
func (w HistoryWriter[V]) Put(v V) { w.table.core.put(v) }

// Delete removes a row, if it exists.
func (w HistoryWriter[V]) Delete(sw string, number uint64) {
	w.table.core.delete(sw, number, (*segment).expire)
}

// Erase is Delete for personal data. It is slower, but keeps none of the row's bytes in the table's memory.
func (w HistoryWriter[V]) Erase(sw string, number uint64) {
	w.table.core.delete(sw, number, (*segment).erase)
}

// The fields that all numbered rows have.
const (
	switchField = 1
	numberField = 2
)

// rowFields has the fields of a row by their numbers.
type rowFields [8]wireField

// fieldsOfRow splits an encoding without copying it. It stops at a malformed or unknown field, and reports false.
func fieldsOfRow(encoded []byte) (all rowFields, ok bool) {
	for len(encoded) > 0 {
		f, size := firstField(encoded)
		if size < 0 || int(f.number) >= len(all) {
			return all, false
		}
		f.bytes = slices.Clip(f.bytes)
		all[f.number] = f
		encoded = encoded[size:]
	}
	return all, true
}

// These decoders replace proto.Unmarshal, which would copy the payloads. A test compares them with the messages.

func decodeJournalEntry(sw string, encoded []byte) *fsmpb.JournalEntry {
	f, _ := fieldsOfRow(encoded)
	return &fsmpb.JournalEntry{
		Switch:    sw,
		Number:    f[numberField].value,
		Epoch:     f[3].value,
		Event:     f[4].bytes,
		Before:    f[5].bytes,
		Uncounted: uint32(f[6].value),
		StoredMs:  int64(f[7].value),
	}
}

func decodeEndedCall(sw string, encoded []byte) *fsmpb.EndedCall {
	f, _ := fieldsOfRow(encoded)
	return &fsmpb.EndedCall{
		Switch:    sw,
		Number:    f[numberField].value,
		Call:      f[3].value,
		Record:    f[4].bytes,
		Uncounted: uint32(f[5].value),
		StoredMs:  int64(f[6].value),
	}
}
