package csta

import "github.com/holdline/holdline/transport/markup"

// Limits on one message. The largest answer that fits into a frame stays far
// below them.
const (
	MaxDepth      = markup.MaxDepth      // open elements
	MaxElements   = 8192                 // elements in a message
	MaxAttributes = markup.MaxAttributes // attributes of one element
)

// SyntaxError is a body that is not well-formed enough to be read, or that
// goes beyond a limit.
type SyntaxError = markup.SyntaxError

// scanner reads a message's tags and its peers' way with texts.
type scanner struct {
	markup.Scanner
	longest int // length of the longest text that was read
}

// text reads the content of the start tag that was read last as text: without
// white space at either end, with references resolved, CDATA taken in and
// comments left out. If an element stands in it, the text is that element's:
// peers wrap identifiers. wrapped is the innermost such element's name, and
// attrs are the attributes that belong to the text.
func (s *scanner) text() (value, attrs, wrapped string) {
	if value, ok := s.PlainText(); ok {
		s.longest = max(s.longest, len(value))
		return value, s.Attrs(), ""
	}
	attrs = s.Attrs()
	value = s.MixedText(func(after bool) {
		if after { // an element after the text is not part of it
			s.Skip()
			return
		}
		attrs, wrapped = s.Attrs(), s.LocalName()
		s.Enter()
	})
	s.longest = max(s.longest, len(value))
	return value, attrs, wrapped
}
