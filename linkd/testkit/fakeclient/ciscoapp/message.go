package ciscoapp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Message is one message of the protocol, by the guide's names.
type Message struct {
	Name     string
	Numbers  map[string]uint32 // the fixed part
	Floating []Field
}

// Field is a floating field.
type Field struct {
	Tag  uint16
	Data []byte
}

// Text makes a floating field of the protocol's type STRING.
func Text(tag uint16, s string) Field { return Field{tag, append([]byte(s), 0)} }

// text is what the first field with a tag says; empty if there is none.
func (m Message) text(tag uint16) string {
	for _, f := range m.Floating {
		if f.Tag == tag {
			return f.text()
		}
	}
	return ""
}

func (f Field) text() string { return strings.TrimRight(string(f.Data), "\x00") }

func (f Field) number() (n uint32) {
	for _, b := range f.Data {
		n = n<<8 | uint32(b)
	}
	return n
}

const (
	header  = 8
	longest = 12500 // bytes of a message, with its header
	wide    = 20    // the protocol version from which tags and lengths have two bytes
)

// errWrong is that a message isn't as the guide has it.
var errWrong = errors.New("invalid message")

// encode gives the whole frame.
func (m Message) encode(version uint32) ([]byte, error) {
	l := known().byName[m.Name]
	if l == nil {
		return nil, fmt.Errorf("write %s: no such message", m.Name)
	}
	b := binary.BigEndian.AppendUint32(make([]byte, 4), l.number)
	for _, f := range l.fixed {
		if f.since > version {
			continue
		}
		for i := f.bytes - 1; i >= 0; i-- {
			b = append(b, byte(m.Numbers[f.name]>>(8*i)))
		}
	}
	for _, f := range m.Floating {
		if version >= wide {
			b = binary.BigEndian.AppendUint16(b, f.Tag)
			b = binary.BigEndian.AppendUint16(b, uint16(len(f.Data)))
		} else {
			b = append(b, byte(f.Tag), byte(len(f.Data)))
		}
		b = append(b, f.Data...)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-header))
	return b, nil
}

// readMessage reads one frame.
func readMessage(r io.Reader, version uint32) (Message, error) {
	var head [header]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return Message{}, err
	}
	n, kind := binary.BigEndian.Uint32(head[:]), binary.BigEndian.Uint32(head[4:])
	if n > longest-header {
		return Message{}, fmt.Errorf("%w: type %d with %d bytes", errWrong, kind, n)
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return Message{}, err
	}
	return decode(kind, body, version)
}

// decode reads a message's body as its version has it: no byte too many, none too few.
func decode(kind uint32, body []byte, version uint32) (Message, error) {
	l := known().byNumber[kind]
	if l == nil || l.since > version {
		return Message{}, fmt.Errorf("%w: type %d is not in version %d", errWrong, kind, version)
	}
	m := Message{Name: l.name, Numbers: map[string]uint32{}}
	for _, f := range l.fixed {
		if f.since > version {
			continue
		}
		if len(body) < f.bytes {
			return m, fmt.Errorf("%w: %s ends before %s", errWrong, l.name, f.name)
		}
		m.Numbers[f.name] = Field{Data: body[:f.bytes]}.number()
		body = body[f.bytes:]
	}
	size := 1
	if version >= wide {
		size = 2
	}
	for len(body) > 0 {
		if len(body) < 2*size {
			return m, fmt.Errorf("%w: %s has %x after its last field", errWrong, l.name, body)
		}
		tag, length := Field{Data: body[:size]}.number(), int(Field{Data: body[size : 2*size]}.number())
		if body = body[2*size:]; len(body) < length {
			return m, fmt.Errorf("%w: %s ends within field %d, which has %d bytes", errWrong, l.name, tag, length)
		}
		m.Floating = append(m.Floating, Field{uint16(tag), body[:length]})
		body = body[length:]
	}
	return m, nil
}
