package wellformed

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxDepth bounds the nesting of messages, and with it the stack.
const maxDepth = 100

var (
	errMalformed = errors.New("malformed protobuf encoding")
	errTooDeep   = fmt.Errorf("protobuf messages nest more than %d deep", maxDepth)
)

// Schema checks the messages of one proto3 type. It is safe for concurrent use.
type Schema struct {
	fields []field // by number
}

// field describes the content of a length-delimited field. The zero value allows any bytes.
type field struct {
	text    protoreflect.FullName // of a string field
	message *Schema
	packed  bool
	element protowire.Type // of a packed field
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
		f := m.Fields().Get(i)
		switch {
		case f.Message() != nil:
			s.fields[f.Number()].message = schemaOf(f.Message(), known)
		case f.Kind() == protoreflect.StringKind:
			s.fields[f.Number()].text = f.FullName()
		case f.IsList() && f.Kind() != protoreflect.BytesKind:
			s.fields[f.Number()] = field{packed: true, element: wireType(f.Kind())}
		}
	}
	return s
}

func wireType(number protoreflect.Kind) protowire.Type {
	switch number {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	}
	return protowire.VarintType
}

// Check returns an error if an encoding is malformed, or has a string that is not UTF-8.
func (s *Schema) Check(encoded []byte) error { return s.check(encoded, maxDepth) }

func (s *Schema) check(b []byte, depth int) error {
	if depth == 0 {
		return errTooDeep
	}
	for len(b) > 0 {
		var number protowire.Number
		var content []byte
		switch tag, short := b[0], len(b) >= 2 && b[0]|b[1] < 0x80 && b[0]>>3 != 0; { // most fields are short
		case short && protowire.Type(tag&7) == protowire.VarintType:
			b = b[2:]
			continue
		case short && protowire.Type(tag&7) == protowire.BytesType && int(b[1]) <= len(b)-2:
			number, content, b = protowire.Number(tag>>3), b[2:2+int(b[1])], b[2+int(b[1]):]
		default:
			var size int
			number, content, size = consumeField(b)
			if size < 0 {
				return errMalformed
			}
			b = b[size:]
		}
		if len(content) == 0 || int(number) >= len(s.fields) { // a later release may add fields
			continue
		}
		f := &s.fields[number]
		if f.text != "" && isASCII(content) {
			continue
		}
		if err := f.check(content, depth); err != nil {
			return err
		}
	}
	return nil
}

// isASCII is quicker than utf8.Valid for the short strings of telephony.
func isASCII(text []byte) bool {
	var all byte
	for _, c := range text {
		all |= c
	}
	return all < utf8.RuneSelf
}

func (f *field) check(content []byte, depth int) error {
	switch {
	case f.message != nil:
		return f.message.check(content, depth-1)
	case f.text != "" && !utf8.Valid(content):
		return fmt.Errorf("field %s contains invalid UTF-8", f.text)
	}
	for f.packed && len(content) > 0 {
		size := protowire.ConsumeFieldValue(0, f.element, content)
		if size < 0 {
			return errMalformed
		}
		content = content[size:]
	}
	return nil
}

// consumeField reads the first field of b. Only a length-delimited one has content. The size is negative
// if the field is malformed.
func consumeField(b []byte) (number protowire.Number, content []byte, size int) {
	number, kind, tagSize := protowire.ConsumeTag(b)
	switch {
	case tagSize < 0 || number > protowire.MaxValidNumber:
		return 0, nil, -1
	case kind == protowire.BytesType:
		content, size = protowire.ConsumeBytes(b[tagSize:])
	default:
		size = protowire.ConsumeFieldValue(number, kind, b[tagSize:])
	}
	if size < 0 {
		return 0, nil, -1
	}
	return number, content, tagSize + size
}
