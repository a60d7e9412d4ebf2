package trace

import (
	"strings"

	"github.com/holdline/holdline/transport/markup"
)

// Elements says what the values of an XML protocol are, by their elements' names. An
// element that isn't here is what it stands in, if that hides it; else it is Text.
type Elements map[string]Element

// Element is what one element holds.
type Element struct {
	Kind  Kind
	Label string // also of devices that stand in it and have none
}

// mostElements of one message are read.
const mostElements = 1 << 16

// Read reads one document.
func (es Elements) Read(doc []byte) Message {
	text, _ := markup.UTF8(doc)
	r := reader{es: es}
	r.Begin(text, mostElements)
	r.Prolog()
	m := Message{Name: r.LocalName()}
	r.content("", Element{})
	if r.Err != nil {
		return Message{Name: "unreadable"}
	}
	m.Fields = r.found
	return m
}

type reader struct {
	markup.Scanner
	es    Elements
	found []Field
}

// of is what the element holds whose start tag was read last.
func (r *reader) of(outer Element) Element {
	own, known := r.es[r.LocalName()]
	if outer.Kind.harmless() {
		return own
	}
	if !known {
		own.Kind = outer.Kind
	}
	if own.Label == "" && own.Kind == Device {
		own.Label = outer.Label
	}
	return own
}

// content reads the content of the start tag that was read last.
func (r *reader) content(path string, own Element) {
	if typ := r.Attribute(r.Attrs(), "type"); isWord(typ) {
		r.add(Field{strings.TrimPrefix(path+".type", "."), "", Plain, typ[strings.LastIndexByte(typ, ':')+1:]})
	}
	if own.Kind == Data || own.Kind == Secret {
		r.add(Field{path, own.Label, own.Kind, r.MixedText(func(bool) { r.Enter() })})
		return
	}
	if !r.Enter() {
		return
	}
	var text strings.Builder
	leaf := true
	for r.Err == nil {
		piece, run := r.Piece()
		switch piece {
		case markup.Text:
			text.WriteString(r.Unescape(run))
			continue
		case markup.CDATA:
			text.WriteString(run)
			continue
		case markup.Start:
			leaf = false
			name, inner := r.LocalName(), r.of(own)
			if r.Empty && isWord(name) { // its presence is all that it says
				r.add(Field{path, inner.Label, Plain, name})
				continue
			}
			r.content(strings.TrimPrefix(path+"."+name, "."), inner)
			continue
		}
		break
	}
	value := strings.TrimSpace(text.String())
	if value == "true" || value == "false" {
		own.Kind = Plain
	}
	if leaf || value != "" {
		r.add(Field{path, own.Label, own.Kind, value})
	}
}

func (r *reader) add(f Field) {
	if r.Err == nil {
		r.found = append(r.found, f)
	}
}

// isWord tells whether a name of the protocol's can't hide a number.
func isWord(s string) bool {
	return s != "" && strings.Trim(strings.ToLower(s), "abcdefghijklmnopqrstuvwxyz:-_") == ""
}
