package config

import (
	"bytes"

	"github.com/zclconf/go-cty/cty"
)

// A large file is almost all dn blocks as export writes them, and the HCL library takes tens of
// microseconds for each. plainReader reads a block of that form, and leaves any other text to the library:
//
//	dn "1000" {
//	  display_name = "Ann"
//	  aliases      = ["4711", "4712"]
//	}
//
// Its strings are printable ASCII without escapes or template characters.
type plainReader struct {
	rest       []byte
	at         place
	valueBytes int // as reader.evaluate counts them
}

// plainBlock returns the block of a statement that begins at a place, or nil if it is not plain.
func plainBlock(text []byte, at place) (blk *block, valueBytes int) {
	p := plainReader{rest: text, at: at}
	if !p.take("dn ") {
		return nil, 0
	}
	labelAt := p.at
	number, ok := p.quoted()
	if !ok || !p.take(" {") || !p.newline() {
		return nil, 0
	}
	blk = &block{kind: "dn", at: at, labels: []label{{number, labelAt}}}
	for !p.take("}") {
		a, ok := p.attribute()
		if !ok || blk.attribute(a.name) != nil || len(blk.attributes) == maxSettings {
			return nil, 0
		}
		blk.attributes = append(blk.attributes, a)
	}
	if string(p.rest) != "\n" {
		return nil, 0
	}
	return blk, p.valueBytes
}

func (p *plainReader) skip(n int) {
	p.rest = p.rest[n:]
	p.at.column += int32(n)
}

// take skips a text if it comes next.
func (p *plainReader) take(text string) bool {
	found := bytes.HasPrefix(p.rest, []byte(text))
	if found {
		p.skip(len(text))
	}
	return found
}

func (p *plainReader) skipSpaces() {
	for p.take(" ") {
	}
}

// newline skips the end of a line, and the next one's indentation.
func (p *plainReader) newline() bool {
	if !p.take("\n") {
		return false
	}
	p.at = place{p.at.line + 1, 1}
	p.skipSpaces()
	return true
}

// span takes the bytes that pass a test.
func (p *plainReader) span(passes func(byte) bool) string {
	n := 0
	for n < len(p.rest) && passes(p.rest[n]) {
		n++
	}
	text := string(p.rest[:n])
	p.skip(n)
	return text
}

// isPlain reports whether a byte stands for itself in an HCL string.
func isPlain(c byte) bool {
	return ' ' <= c && c <= '~' && c != '"' && c != '\\' && c != '$' && c != '%'
}

func (p *plainReader) quoted() (text string, ok bool) {
	if !p.take(`"`) {
		return "", false
	}
	text = p.span(isPlain)
	return text, p.take(`"`)
}

func (p *plainReader) attribute() (a attribute, ok bool) {
	a.nameAt = p.at
	a.name = p.span(func(c byte) bool { return 'a' <= c && c <= 'z' || c == '_' })
	p.skipSpaces()
	if a.name == "" || !p.take("= ") {
		return a, false
	}
	a.at = p.at
	if p.take("[") {
		a.value, ok = p.list()
	} else {
		a.value, ok = p.text()
	}
	return a, ok && p.newline()
}

func (p *plainReader) text() (cty.Value, bool) {
	text, ok := p.quoted()
	p.valueBytes += elementBytes + len(text)
	return cty.StringVal(text), ok
}

// list reads one or more texts, and the closing bracket.
func (p *plainReader) list() (cty.Value, bool) {
	p.valueBytes += elementBytes + otherValueBytes
	var items []cty.Value
	for more := true; more; more = p.take(", ") {
		item, ok := p.text()
		if !ok {
			return cty.NilVal, false
		}
		items = append(items, item)
	}
	return cty.TupleVal(items), p.take("]")
}
