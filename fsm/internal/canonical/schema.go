package canonical

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxDepth bounds the nesting that Matches follows.
const maxDepth = 8

// Schema describes one proto3 type, which has neither a oneof nor a fixed-size number among its own fields.
type Schema struct {
	fields []field // by number
}

// field describes the canonical values of a field. The zero value is a number that the type does not use.
type field struct {
	known    bool
	wire     protowire.Type
	usual    bool // Matches can judge its values
	repeated bool
	limit    uint64  // the highest value of a varint
	text     bool    // it must be UTF-8
	message  *Schema // nil unless it is a message
}

// For returns the schema of a message's type.
func For(m proto.Message) *Schema {
	return schemaOf(m.ProtoReflect().Descriptor(), make(map[protoreflect.FullName]*Schema))
}

func schemaOf(m protoreflect.MessageDescriptor, known map[protoreflect.FullName]*Schema) *Schema {
	if s := known[m.FullName()]; s != nil {
		return s
	}
	last := protoreflect.FieldNumber(0)
	for i := range m.Fields().Len() {
		last = max(last, m.Fields().Get(i).Number())
	}
	s := &Schema{make([]field, last+1)}
	known[m.FullName()] = s
	for i := range m.Fields().Len() {
		d := m.Fields().Get(i)
		f := fieldOf(d)
		if d.Message() != nil {
			f.message = schemaOf(d.Message(), known)
		}
		s.fields[d.Number()] = f
	}
	return s
}

func fieldOf(d protoreflect.FieldDescriptor) field {
	f := field{known: true, wire: protowire.VarintType, repeated: d.IsList(), usual: d.ContainingOneof() == nil && !d.IsMap()}
	switch d.Kind() {
	case protoreflect.BoolKind:
		f.limit = 1
	case protoreflect.EnumKind, protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Sint32Kind:
		f.limit = 1<<31 - 1
	case protoreflect.Int64Kind, protoreflect.Uint64Kind, protoreflect.Sint64Kind:
		f.limit = 1<<64 - 1
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		f.wire, f.text = protowire.BytesType, d.Kind() == protoreflect.StringKind
	default:
		f.usual = false
	}
	if d.IsPacked() {
		f.wire, f.usual = protowire.BytesType, false
	}
	return f
}

// Matches is true only for a well-formed, canonical encoding. It is false for some rare ones of those too,
// such as one with an unknown field.
func (s *Schema) Matches(encoded []byte) bool { return s.matches(encoded, maxDepth) }

func (s *Schema) matches(b []byte, depth int) bool {
	for last := uint64(0); len(b) > 0; {
		number, value, start, end := s.first(b)
		if end == 0 {
			return false
		}
		f := &s.fields[number]
		if !f.usual || number < last || number == last && !f.repeated {
			return false
		}
		switch {
		case f.message != nil:
			if depth == 0 || !f.message.matches(b[start:end], depth-1) {
				return false
			}
		case value == 0 && !f.repeated: // an encoder omits it
			return false
		case f.wire == protowire.VarintType && value > f.limit, f.text && !utf8.Valid(b[start:end]):
			return false
		}
		last, b = number, b[end:]
	}
	return true
}

// first reads the first field of b. value is its varint, or the length of its content b[start:end]. end is 0
// if the field is unknown or malformed, or has a padded varint.
func (s *Schema) first(b []byte) (number, value uint64, start, end int) {
	var tag uint64
	if len(b) >= 2 && b[0]|b[1] < 0x80 { // most fields are short
		tag, value, start = uint64(b[0]), uint64(b[1]), 2
	} else {
		var tagSize, valueSize int
		tag, tagSize = shortestVarint(b)
		value, valueSize = shortestVarint(b[tagSize:])
		if tagSize == 0 || valueSize == 0 {
			return 0, 0, 0, 0
		}
		start = tagSize + valueSize
	}
	number, wire := tag>>3, protowire.Type(tag&7)
	switch {
	case number >= uint64(len(s.fields)) || !s.fields[number].known || wire != s.fields[number].wire:
		return 0, 0, 0, 0
	case wire == protowire.VarintType:
		return number, value, start, start
	case value > uint64(len(b)-start):
		return 0, 0, 0, 0
	}
	return number, value, start, start + int(value)
}

// shortestVarint returns the size 0 for a varint that is malformed or padded.
func shortestVarint(b []byte) (value uint64, size int) {
	value, size = protowire.ConsumeVarint(b)
	if size < 0 || size > 1 && b[size-1] == 0 {
		return 0, 0
	}
	return value, size
}
