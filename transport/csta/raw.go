package csta

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/markup"
)

// raw is a child whose content is passed through. "" is absent.
func (c *coder) raw(name string, v *RawXML) {
	if *v != "" || c.may(name) {
		c.rawNow(name, v)
	}
}

func (c *coder) rawNow(name string, v *RawXML) {
	if c.writing {
		c.start(name)
		c.writeRaw(name, *v)
		c.end(name)
		return
	}
	if !c.waits(name) {
		return
	}
	if content, ok := c.scan.verbatim(); ok {
		*v = RawXML(content)
	} else {
		r := newRawCopier(c.scan, make([]byte, 0, 256))
		r.content(c.scan.Depth + 1)
		*v = RawXML(r.out)
	}
	c.advance()
}

// writeRaw writes content that came from anywhere: it is read again, so that
// what is sent is well-formed and in ASCII.
func (c *coder) writeRaw(name string, v RawXML) {
	if end, _, ok := verbatim(string(v), 0, 1, 1); ok && end == len(v) {
		c.put(string(v))
		return
	}
	var s scanner
	s.Begin(string("<x>"+v+"</x>"), MaxElements)
	s.Prolog()
	r := newRawCopier(&s, c.bytes())
	r.content(1)
	s.Epilog()
	if s.Err != nil {
		if c.err == nil {
			c.err = &RawError{Message: c.root, Element: name, Err: s.Err}
		}
		return
	}
	c.output = outputAfter(r.out)
}

// RawError is a RawXML that can't be sent.
type RawError struct {
	Message string // the message's element
	Element string // the child that holds the raw content
	Err     *SyntaxError
}

func (e *RawError) Error() string {
	return "csta " + e.Message + ": the raw content of " + e.Element + " is not well-formed: " + e.Err.Reason
}

func (e *RawError) Unwrap() error { return e.Err }

// rawCopier copies elements in one form: ASCII, no comments, no white space
// between tags, with each prefix declared inside the copy. A prefix that is
// declared nowhere is dropped.
type rawCopier struct {
	scan  *scanner
	out   []byte
	limit int // of out: declarations that are put in could make it long
}

func newRawCopier(s *scanner, out []byte) *rawCopier {
	return &rawCopier{scan: s, out: out, limit: len(out) + MaxFrame}
}

// content copies the content of the start tag that was read last. Elements
// below depth outer of the scanner's stack are part of the copy.
func (r *rawCopier) content(outer int) {
	s := r.scan
	if !s.Enter() {
		return
	}
	end := s.Depth - 1
	for s.Err == nil {
		switch piece, run := s.Piece(); piece {
		case markup.End:
			if s.Depth == end {
				return
			}
		case markup.Text:
			r.text(run)
		case markup.CDATA:
			r.out = appendText(r.out, run)
		case markup.Start:
			r.element(outer)
		}
	}
}

func (r *rawCopier) text(run string) {
	if markup.TrimSpace(run) != "" {
		r.out = appendText(r.out, r.scan.Unescape(run))
	}
}

// element copies the element whose start tag was read last. One whose name is
// not plain ASCII is left out.
func (r *rawCopier) element(outer int) {
	s := r.scan
	attrs := s.Attrs()
	prefix, local := splitName(s.Name())
	if len(r.out) > r.limit {
		s.Fail("private content is too long")
	}
	if local == "" {
		s.Skip()
		return
	}
	uri, inside := r.binding(prefix, attrs, outer)
	if prefix != "" && uri == "" {
		prefix = ""
	}
	name := local
	if prefix != "" {
		name = prefix + ":" + local
	}
	r.out = append(append(r.out, '<'), name...)
	var seen [MaxAttributes + 2]string
	keys := seen[:0]
	write := func(key, value string) {
		if slices.Contains(keys, key) {
			return
		}
		keys = append(keys, key)
		r.out = append(append(append(r.out, ' '), key...), `="`...)
		r.out = append(appendText(r.out, value), '"')
	}
	if uri != "" && !inside {
		write(declaration(prefix), uri)
	}
	for rest := attrs; rest != ""; {
		var key, value string
		if key, value, rest = markup.CutAttribute(rest); key == "" {
			continue
		}
		value = s.Unescape(value)
		switch prefix, local := splitName(key); {
		case local == "":
		case prefix == "" || prefix == "xmlns" && value != "" || prefix == "xml":
			write(key, value)
		case prefix != "xmlns":
			uri, inside := r.binding(prefix, attrs, outer)
			if uri == "" {
				continue
			}
			if !inside {
				write(declaration(prefix), uri)
			}
			write(key, value)
		}
	}
	if s.Empty {
		r.out = append(r.out, "/>"...)
		return
	}
	r.out = append(r.out, '>')
	r.content(outer)
	r.out = append(append(append(r.out, "</"...), name...), '>')
}

// binding returns the namespace that a prefix stands for, "" if it stands for
// none, and whether the copy itself declares it. The message's own default
// namespace counts as none.
func (r *rawCopier) binding(prefix, attrs string, outer int) (uri string, inside bool) {
	s, key := r.scan, declaration(prefix)
	if uri, ok := lookUp(attrs, key); ok {
		return s.Unescape(uri), true
	}
	for i := s.Depth - 1; i >= 0; i-- {
		if i == 0 && prefix == "" {
			break
		}
		if uri, ok := lookUp(s.AttrsOf(s.Open[i]), key); ok {
			return s.Unescape(uri), i >= outer
		}
	}
	return "", false
}

func declaration(prefix string) string {
	if prefix == "" {
		return "xmlns"
	}
	return "xmlns:" + prefix
}

func lookUp(attrs, name string) (string, bool) {
	for attrs != "" {
		var key, value string
		if key, value, attrs = markup.CutAttribute(attrs); key == name {
			return value, true
		}
	}
	return "", false
}

// splitName splits a qualified name. local is "" if it is not a plain ASCII
// name with at most one prefix.
func splitName(name string) (prefix, local string) {
	local = name
	if before, after, ok := strings.Cut(name, ":"); ok {
		prefix, local = before, after
		if prefix == "" {
			return "", ""
		}
	}
	if local == "" || local[0] < 'A' {
		return "", ""
	}
	for i := 0; i < len(name); i++ {
		if name[i] >= 0x80 {
			return "", ""
		}
	}
	if strings.IndexByte(local, ':') >= 0 {
		return "", ""
	}
	return prefix, local
}
