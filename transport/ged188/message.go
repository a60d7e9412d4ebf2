package ged188

import (
	"encoding/binary"
	"fmt"
	"iter"
	"reflect"
)

// Version is a version of the protocol.
type Version uint32

// The versions that this package speaks are OldestVersion to MaxVersion. MinVersion is the oldest
// whose layouts were compared with the guide; version 13 is read and written with the same ones.
const (
	OldestVersion Version = 13
	MinVersion    Version = 14
	MaxVersion    Version = 25
)

// tagSize is how many octets a floating field's tag has, and its length.
func (v Version) tagSize() int {
	if v < 20 {
		return 1
	}
	return 2
}

// Message is what somebody said.
type Message struct {
	Type  Type
	Fixed any // pointer to the struct that the type has for its fixed part, as in &OpenReq{}
	Fields
	InvokeID uint32 // of a request or its answer
}

// Numbers yields the fields of the fixed part by their names, as a version has them.
func (m *Message) Numbers(v Version) iter.Seq2[string, uint64] {
	return func(yield func(string, uint64) bool) {
		fixed := reflect.ValueOf(m.Fixed).Elem()
		for _, f := range forms[m.Type].fields {
			if v >= f.since && !yield(f.name, fixed.FieldByIndex(f.index).Uint()) {
				return
			}
		}
	}
}

// Error is a message that can't be read or must not be written.
type Error struct {
	Status Status // that answers it
	Text   string
}

func (e *Error) Error() string { return fmt.Sprintf("%s: %s", e.Status, e.Text) }

func bad(s Status, format string, args ...any) *Error {
	return &Error{Status: s, Text: fmt.Sprintf(format, args...)}
}

// InvokeID is the first field of every request; 0 if the body is too short for one.
func InvokeID(body []byte) uint32 {
	if len(body) < 4 {
		return 0
	}
	return binary.BigEndian.Uint32(body)
}

// Decode reads a message's body. An OPEN_REQ says its version itself, all else has the
// session's. What the message has of octets is its own, not the body's. An error is an *Error.
func Decode(t Type, body []byte, v Version) (*Message, error) {
	form, ok := forms[t]
	if !ok {
		return nil, bad(InvalidMessageType, "unknown message type %d", uint32(t))
	}
	if t == TypeOpenReq && len(body) >= 8 {
		v = Version(binary.BigEndian.Uint32(body[4:]))
	}
	switch {
	case v < OldestVersion || v > MaxVersion:
		return nil, bad(InvalidVersion, "unsupported protocol version %d: versions %d to %d are supported", v, OldestVersion, MaxVersion)
	case v < form.since:
		return nil, bad(InvalidTypeForVersion, "%s needs protocol version %d, but the session uses %d", t, form.since, v)
	}
	m := &Message{Type: t, Fixed: reflect.New(form.fixed).Interface(), InvokeID: InvokeID(body)}
	fixed, rest := reflect.ValueOf(m.Fixed).Elem(), body
	for _, f := range form.fields {
		if v < f.since {
			continue
		}
		if len(rest) < f.size {
			return nil, bad(BadMessageFormat, "%s: the fixed part needs %d octets, but has %d", t, form.size(v), len(body))
		}
		n := uint64(0)
		for _, b := range rest[:f.size] {
			n = n<<8 | uint64(b)
		}
		fixed.FieldByIndex(f.index).SetUint(n)
		rest = rest[f.size:]
	}
	var err *Error
	if m.Fields, err = readFields(t, append([]byte(nil), rest...), v); err != nil {
		return nil, err
	}
	return m, nil
}

// Append appends a message as a version has it: fixed is a pointer to what its type has for its
// fixed part. Floating fields that the version doesn't have, and the fixed part's, are left out.
// An error is an *Error, and dst is as it was.
func Append(dst []byte, v Version, t Type, fixed any, fields ...Field) ([]byte, error) {
	form, ok := forms[t]
	value := reflect.ValueOf(fixed)
	if !ok || value.Type() != reflect.PointerTo(form.fixed) {
		return dst, bad(InvalidMessageType, "message type %d cannot have a fixed part of type %T", uint32(t), fixed)
	}
	if v < form.since {
		return dst, bad(InvalidTypeForVersion, "%s needs protocol version %d, but the session uses %d", t, form.since, v)
	}
	value = value.Elem()
	begin := len(dst)
	out := binary.BigEndian.AppendUint32(append(dst, 0, 0, 0, 0), uint32(t))
	for _, f := range form.fields {
		if v >= f.since {
			out = appendUint(out, value.FieldByIndex(f.index).Uint(), f.size)
		}
	}
	for _, f := range fields {
		if v < f.Tag.since() {
			continue
		}
		if limit := f.Tag.limit(); limit > 0 && len(f.Data) > limit || len(f.Data) > 1<<(8*v.tagSize())-1 {
			return dst, bad(InvalidFieldLength, "%s: field %d has %d octets", t, f.Tag, len(f.Data))
		}
		out = appendUint(appendUint(out, uint64(f.Tag), v.tagSize()), uint64(len(f.Data)), v.tagSize())
		out = append(out, f.Data...)
	}
	if len(out)-begin > MaxFrame {
		return dst, bad(BadMessageFormat, "%s has %d octets, the limit is %d", t, len(out)-begin, MaxFrame)
	}
	binary.BigEndian.PutUint32(out[begin:], uint32(len(out)-begin-HeaderLen))
	return out, nil
}

func appendUint(dst []byte, n uint64, size int) []byte {
	for size--; size >= 0; size-- {
		dst = append(dst, byte(n>>(8*size)))
	}
	return dst
}

// form is the shape of a message.
type form struct {
	name   string
	fixed  reflect.Type
	fields []fixedField
	since  Version
}

type fixedField struct {
	name  string
	index []int
	size  int // in octets
	since Version
}

func (f *form) size(v Version) (octets int) {
	for _, x := range f.fields {
		if v >= x.since {
			octets += x.size
		}
	}
	return octets
}

// formOf is the form of a message whose fixed part is a T: its fields in their order, those of
// embedded structs in their place.
func formOf[T any](name string, since Version) *form {
	f := &form{name: name, fixed: reflect.TypeFor[T](), since: since}
	f.add(f.fixed, nil)
	return f
}

func (f *form) add(t reflect.Type, index []int) {
	for i := range t.NumField() {
		x := t.Field(i)
		at := append(index[:len(index):len(index)], i)
		if x.Type.Kind() == reflect.Struct {
			f.add(x.Type, at)
			continue
		}
		var since Version
		_, _ = fmt.Sscan(x.Tag.Get("since"), &since)
		f.fields = append(f.fields, fixedField{name: x.Name, index: at, size: int(x.Type.Size()), since: since})
	}
}
