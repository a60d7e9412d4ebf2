package csta

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"

	"github.com/holdline/holdline/transport/markup"
)

// Text returns a frame's body in UTF-8, and whether it was in another encoding. A byte order
// mark or the XML declaration names the encoding. A body that has neither and is not valid
// UTF-8 is read as ISO 8859-1.
func Text(body []byte) (text string, converted bool) {
	if e := encodingOf(body); e != nil {
		if out, err := e.NewDecoder().Bytes(body); err == nil && utf8.Valid(out) {
			return string(out), !bytes.Equal(out, body)
		}
	}
	return markup.UTF8(body)
}

// wide returns the encoding of a body in UTF-16, nil for any other.
func wide(body []byte) encoding.Encoding {
	switch string(body[:min(len(body), 2)]) {
	case "\xff\xfe", "<\x00":
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case "\xfe\xff", "\x00<":
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	return nil
}

// maxDeclaration bounds the search for the end of the XML declaration.
const maxDeclaration = 128

// encodingOf returns the encoding of a body; nil: UTF-8, or unknown.
func encodingOf(body []byte) encoding.Encoding {
	if bytes.HasPrefix(body, []byte(Declaration)) {
		return nil
	}
	if e := wide(body); e != nil || !bytes.HasPrefix(body, []byte("<?xml")) {
		return e
	}
	attrs, _, _ := strings.Cut(string(body[len("<?xml"):min(len(body), maxDeclaration)]), "?>")
	for attrs != "" {
		var key, name string
		key, name, attrs = markup.CutAttribute(attrs)
		// A declaration that can be read as ASCII is not in UTF-16, although .NET programs often say so.
		if name = strings.ToLower(name); key != "encoding" || strings.HasPrefix(name, "utf") || strings.Contains(name, "ascii") {
			continue
		}
		if e, err := ianaindex.IANA.Encoding(name); err == nil && e != nil {
			return e
		}
		e, _ := htmlindex.Get(name) // knows spellings like cp1251
		return e
	}
	return nil
}
