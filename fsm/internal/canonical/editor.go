package canonical

import "google.golang.org/protobuf/encoding/protowire"

// Editor copies a canonical encoding, and changes some of its fields on the way. The caller visits those in
// the order of their numbers. Other input gives a meaningless result.
type Editor struct {
	schema    *Schema
	out, rest []byte
}

// Edit returns an Editor that appends its result to out.
func (s *Schema) Edit(out, encoded []byte) Editor { return Editor{s, out, encoded} }

// Seek copies the fields below a number, and returns the length of the result so far.
func (e *Editor) Seek(number protowire.Number) int {
	size := 0
	for {
		n, _, _, end := e.schema.first(e.rest[size:])
		if end == 0 || n >= uint64(number) { // unknown fields follow all others
			break
		}
		size += end
	}
	e.out, e.rest = append(e.out, e.rest[:size]...), e.rest[size:]
	return len(e.out)
}

// Take removes a field, and returns its varint, or 0 if it is absent.
func (e *Editor) Take(number protowire.Number) uint64 {
	e.Seek(number)
	n, value, _, end := e.schema.first(e.rest)
	if n != uint64(number) {
		return 0
	}
	e.rest = e.rest[end:]
	return value
}

// PutVarint sets the field that was just taken.
func (e *Editor) PutVarint(number protowire.Number, value uint64) {
	if value != 0 {
		e.out = protowire.AppendVarint(protowire.AppendTag(e.out, number, protowire.VarintType), value)
	}
}

// PutString sets the field that was just taken.
func (e *Editor) PutString(number protowire.Number, text string) {
	if text != "" {
		e.out = protowire.AppendString(protowire.AppendTag(e.out, number, protowire.BytesType), text)
	}
}

// Finish copies the remaining fields, and returns the result.
func (e *Editor) Finish() []byte { return append(e.out, e.rest...) }
