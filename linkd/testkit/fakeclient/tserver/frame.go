package tserver

import (
	"bytes"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

// element is one XML element, read without any schema.
type element struct {
	XMLName  xml.Name
	Text     string     `xml:",chardata"`
	Children []*element `xml:",any"`
	body     []byte     // of the whole message, in its root
}

func (e *element) name() string { return e.XMLName.Local }
func (e *element) text() string { return strings.TrimSpace(e.Text) }

// at follows child names; a missing one gives an empty element.
func (e *element) at(names ...string) *element {
	for _, n := range names {
		found := &element{}
		for _, c := range e.Children {
			if c.name() == n {
				found = c
				break
			}
		}
		e = found
	}
	return e
}

func parse(body []byte) (*element, error) {
	root, d := &element{body: body}, xml.NewDecoder(bytes.NewReader(body))
	err := d.Decode(root)
	if err == nil && len(bytes.TrimSpace(body[d.InputOffset():])) > 0 {
		err = errors.New("unexpected data after the root element")
	}
	if err != nil {
		return nil, fmt.Errorf("parse %q: %w", body, err)
	}
	return root, nil
}

// readFrame reads one frame of ECMA-323 Annex J, J.2, and the message in it.
func readFrame(r io.Reader) (invoke string, message *element, err error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", nil, err
	}
	if head[0] != 0 || head[1] != 0 {
		return "", nil, fmt.Errorf("invalid format indicator %x", head[:2])
	}
	n := int(binary.BigEndian.Uint16(head[2:4])) - len(head)
	if n < 0 || n > 32767-len(head) {
		return "", nil, fmt.Errorf("invalid frame length of %d bytes", n+len(head))
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return "", nil, err
	}
	message, err = parse(body)
	return string(head[4:]), message, err
}

func frame(invoke, body string) []byte {
	b := binary.BigEndian.AppendUint16([]byte{0, 0}, uint16(8+len(body)))
	return append(append(b, invoke...), body...)
}
