package backup

import (
	"iter"

	"github.com/holdline/holdline/fsm"
	"google.golang.org/protobuf/encoding/protowire"
)

// Call records are nearly all of a backup, and decoding one costs more than the rest of its way. So they stay
// encoded between the journal and the file.

// The numbers of fields in fsmpb.CallRecord.
const (
	recordID            = 1
	recordInto          = 18
	recordBeganMS       = 19
	recordConsultedFrom = 43
	recordContinues     = 80
)

// field is a field of an encoded message.
type field struct {
	number  protowire.Number
	kind    protowire.Type
	varint  uint64 // of protowire.VarintType
	encoded []byte // with the tag
}

// fieldsOf yields the fields of a well-formed message.
func fieldsOf(message []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for rest := message; len(rest) > 0; {
			number, kind, tagSize := protowire.ConsumeTag(rest)
			f, size := field{number: number, kind: kind}, 0
			if kind == protowire.VarintType {
				f.varint, size = protowire.ConsumeVarint(rest[tagSize:])
			} else {
				size = protowire.ConsumeFieldValue(number, kind, rest[tagSize:])
			}
			f.encoded, rest = rest[:tagSize+size], rest[tagSize+size:]
			if !yield(f) {
				return
			}
		}
	}
}

// record is a well-formed encoding of an fsmpb.CallRecord.
type record []byte

// identity returns the call's ID, and the time at which it began.
func (r record) identity() (id, beganMS uint64) {
	for f := range fieldsOf(r) {
		switch {
		case f.kind != protowire.VarintType:
		case f.number == recordID:
			id = f.varint
		case f.number == recordBeganMS:
			return id, f.varint // encoders write fields in the order of their numbers
		}
	}
	return id, 0
}

// appendPublic appends the record with public IDs in place of the state's numbers of calls.
func (r record) appendPublic(b []byte, v *fsm.State) []byte {
	for f := range fieldsOf(r) {
		isCall := f.number == recordID || f.number == recordInto || f.number == recordConsultedFrom || f.number == recordContinues
		if !isCall || f.kind != protowire.VarintType {
			b = append(b, f.encoded...)
			continue
		}
		b = protowire.AppendVarint(protowire.AppendTag(b, f.number, f.kind), v.PublicCallID(f.varint))
	}
	return b
}
