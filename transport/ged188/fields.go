package ged188

import (
	"bytes"
	"encoding/binary"
)

// Field is a floating field.
type Field struct {
	Tag  Tag
	Data []byte
}

// Fields are a message's floating fields, in their order.
type Fields []Field

// Text makes a field of a STRING, which ends with a NUL.
func Text(t Tag, text string) Field {
	return Field{t, append([]byte(text), 0)}
}

// Short makes one of two octets.
func Short(t Tag, n uint16) Field { return Field{t, binary.BigEndian.AppendUint16(nil, n)} }

// Long makes one of four octets.
func Long(t Tag, n uint32) Field { return Field{t, binary.BigEndian.AppendUint32(nil, n)} }

// NamedVariable makes a NamedVariable (ECC variable).
func NamedVariable(name, value string) Field {
	return Field{TagNamedVariable, []byte(name + "\x00" + value + "\x00")}
}

// NamedArray makes an element of a NamedArray.
func NamedArray(name string, index uint8, value string) Field {
	return Field{TagNamedArray, append([]byte{index}, name+"\x00"+value+"\x00"...)}
}

// Get gives the first field with a tag.
func (f Fields) Get(t Tag) (data []byte, ok bool) {
	for _, x := range f {
		if x.Tag == t {
			return x.Data, true
		}
	}
	return nil, false
}

// Text gives a field's text; empty if there is none. Some clients leave out the NUL.
func (f Fields) Text(t Tag) string {
	data, _ := f.Get(t)
	return text(data)
}

func text(data []byte) string {
	if end := bytes.IndexByte(data, 0); end >= 0 {
		data = data[:end]
	}
	return string(data)
}

// Variable is a NamedVariable or an element of a NamedArray.
type Variable struct {
	Name, Value string
	Array       bool
	Index       uint8 // of the element
}

// Variables gives the named variables and arrays in their order.
func (f Fields) Variables() (all []Variable) {
	for _, x := range f {
		v, data := Variable{}, x.Data
		switch x.Tag {
		case TagNamedVariable:
		case TagNamedArray:
			if len(data) == 0 {
				continue
			}
			v.Array, v.Index, data = true, data[0], data[1:]
		default:
			continue
		}
		name, value, _ := bytes.Cut(data, []byte{0})
		v.Name, v.Value = string(name), text(value)
		all = append(all, v)
	}
	return all
}

// readFields reads floating fields. Their octets stay where they are.
func readFields(t Type, body []byte, v Version) (Fields, *Error) {
	var list Fields
	size := v.tagSize()
	number := func() int {
		n := 0
		for _, b := range body[:size] {
			n = n<<8 | int(b)
		}
		body = body[size:]
		return n
	}
	for len(body) > 0 {
		if len(body) < 2*size {
			return nil, bad(BadMessageFormat, "%s is truncated inside a floating field", t)
		}
		tag, length := Tag(number()), number()
		if length > len(body) {
			return nil, bad(BadMessageFormat, "%s: field %d declares %d octets, but only %d remain", t, tag, length, len(body))
		}
		data := body[:length:length]
		body = body[length:]
		limit := tag.limit()
		switch {
		case limit == 0: // nobody knows it
			continue
		case length > limit:
			return nil, bad(InvalidFieldLength, "%s: field %d has %d octets, the limit is %d", t, tag, length, limit)
		case !t.takes(tag):
			return nil, bad(InvalidTagForType, "%s has no field %d", t, tag)
		}
		list = append(list, Field{tag, data})
	}
	return list, nil
}
