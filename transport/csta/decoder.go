package csta

import (
	"strings"

	"github.com/holdline/holdline/transport/markup"
)

// Decode reads one message with a Decoder of its own.
func Decode(body []byte) (Message, Info, error) { return new(Decoder).Decode(body) }

// Decoder reads one message after the other, on one goroutine, and uses its
// working memory again. The zero Decoder is ready.
type Decoder struct {
	coder coder
	scan  scanner
	info  Info
	media bool // it also reads the messages of mediaCatalogue
}

// Decode reads one message. It keeps nothing of body, but the message's strings
// share one copy of it: clone (strings.Clone) what is kept for long.
//
// A root element that isn't known gives an *UnknownMessage and no error. The
// error is a *SyntaxError; even then Info holds what was seen so far.
func (d *Decoder) Decode(body []byte) (Message, Info, error) {
	if len(body) > MaxBody {
		return nil, Info{}, &SyntaxError{Offset: MaxBody, Reason: "the message is too long"}
	}
	d.coder, d.info = coder{scan: &d.scan, info: &d.info}, Info{}
	text, converted := Text(body)
	if converted {
		d.info.Leniencies |= LenientEncoding
	}
	d.scan.Begin(text, MaxElements)
	d.scan.longest = 0
	m := d.message()
	info := d.info
	d.scan.Src, d.info = "", Info{} // the caller's alone
	if err := d.scan.Err; err != nil {
		return nil, info, err
	}
	return m, info, nil
}

// LongestText returns the length in bytes of the longest text in the message that was decoded last. Unknown
// elements and raw private data are not decoded, and do not count.
func (d *Decoder) LongestText() int { return d.scan.longest }

// message reads the document. What it returns counts only if the scanner notes
// no error.
func (d *Decoder) message() Message {
	c, s := &d.coder, &d.scan
	if s.Prolog(); s.Err != nil {
		return nil
	}
	root := s.LocalName()
	if root == "TransferredEvent" { // the spelling that one would expect
		root = "TransferedEvent"
		d.info.Leniencies |= LenientSpelling
	}
	m := New(root)
	if made := mediaCatalogue[root]; m == nil && d.media && made != nil {
		m = made()
	}
	if m == nil {
		m = &UnknownMessage{Root: strings.Clone(root)}
	}
	d.namespaces(m)
	if _, unknown := m.(*UnknownMessage); unknown {
		s.Skip()
	} else {
		c.children(m)
	}
	s.Epilog()
	if status, ok := m.(*SystemStatus); ok && status.SystemStatus == "" && s.Err == nil {
		d.info.Leniencies |= LenientEmpty
	}
	return m
}

// namespaces notes the root element's name and namespaces.
func (d *Decoder) namespaces(m Message) {
	info, s := &d.info, &d.scan
	info.Root = s.LocalName()
	if len(s.Name()) > len(s.LocalName()) {
		info.Prefix = s.Name()[:len(s.Name())-len(s.LocalName())-1]
	}
	own := false
	if e := plainEdition(s.Attrs()); e != 0 && info.Prefix == "" {
		info.Namespace, info.Edition, own = namespaceIn(s.Attrs()), e, true
	} else {
		d.declarations(s.Attrs())
		_, own = ParseEdition(info.Namespace)
	}
	if isSession(m) {
		own = info.Namespace == AppSessionNS
	}
	if !own {
		info.Leniencies |= LenientNamespace
	}
}

// plainEdition returns the edition whose namespace attrs declares, if that is
// all that there is, and written as most peers do; 0 otherwise.
func plainEdition(attrs string) Edition {
	if digit := len(declares + cstaNS); len(attrs) == digit+len("3"+declared) {
		if e := Edition(attrs[digit] - '0'); attrs == e.declaration() {
			return e
		}
	}
	return 0
}

// declarations notes what the root element's attributes declare.
func (d *Decoder) declarations(attrs string) {
	info, bound := &d.info, false
	for attrs != "" {
		var key, value string
		key, value, attrs = markup.CutAttribute(attrs)
		if key != "xmlns" && !strings.HasPrefix(key, "xmlns:") {
			continue
		}
		value = d.scan.Unescape(value)
		if key == declaration(info.Prefix) {
			info.Namespace, bound = value, true
		}
		if e, ok := ParseEdition(value); ok && (info.Edition == 0 || info.Namespace == value) {
			info.Edition = e
		}
	}
	if info.Prefix != "" && !bound {
		info.Leniencies |= LenientPrefix
	}
}
