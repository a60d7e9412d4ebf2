package markup

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Limits on one document. What the protocols' peers send stays far below them.
const (
	MaxDepth      = 32      // open elements
	MaxAttributes = 32      // attributes of one element
	MaxText       = 1 << 20 // octets of one element's text, which may fill a message of any protocol
)

// SyntaxError is a document that is not well-formed enough to be read, or that
// goes beyond a limit.
type SyntaxError struct {
	Offset int    // octets from the start of the document
	Reason string // what is wrong there
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("xml at offset %d: %s", e.Offset, e.Reason) }

// ByteOrderMark may stand before a document.
const ByteOrderMark = "\xef\xbb\xbf"

// Scanner walks over the tags of a document. It never copies: names, attributes
// and plain text are parts of Src. Each method does nothing once Err is set.
type Scanner struct {
	Src string
	Pos int
	Err *SyntaxError

	// The start tag that was read last, by positions in Src: strings would
	// cost a write barrier each while the garbage collector runs.
	Tag   Tag
	local uint32 // start of the name without prefix
	Empty bool   // closed by "/>"

	Open     [MaxDepth]Tag // elements whose content is being read
	Depth    int
	Elements int // that were read
	most     int // that may be
}

// Tag is a start tag: where its name starts and ends and where its attributes,
// which follow the name, end.
type Tag struct{ start, name, attrs uint32 }

// Bare tells whether a tag has nothing but a name.
func (t Tag) Bare() bool { return t.attrs == t.name }

func (s *Scanner) nameOf(t Tag) string { return s.Src[t.start:t.name] }

// AttrsOf is what stands between the name and the end of a tag.
func (s *Scanner) AttrsOf(t Tag) string { return s.Src[t.name:t.attrs] }

// Name is the qualified name of the start tag that was read last.
func (s *Scanner) Name() string { return s.nameOf(s.Tag) }

// LocalName is Name without its prefix.
func (s *Scanner) LocalName() string { return s.Src[s.local:s.Tag.name] }

// Attrs is AttrsOf the start tag that was read last.
func (s *Scanner) Attrs() string { return s.AttrsOf(s.Tag) }

// Fail notes the first error. Who reads on checks Err, in every loop.
func (s *Scanner) Fail(reason string) {
	if s.Err == nil {
		s.Err = &SyntaxError{Offset: s.Pos, Reason: reason}
	}
}

// Begin starts a document of at most so many elements. What is open is
// overwritten as it is needed.
func (s *Scanner) Begin(src string, most int) {
	s.Src, s.Pos, s.Err, s.Depth, s.Elements, s.most = src, 0, nil, 0, 0, most
	s.Tag, s.local, s.Empty = Tag{}, 0, false
}

// Prolog skips what may stand before the root element.
func (s *Scanner) Prolog() {
	s.Src = strings.TrimPrefix(s.Src, ByteOrderMark)
	for s.Err == nil {
		s.space()
		switch rest := s.Src[s.Pos:]; {
		case strings.HasPrefix(rest, "<?"):
			s.past("?>", "unterminated processing instruction")
		case strings.HasPrefix(rest, "<!--"):
			s.comment()
		case strings.HasPrefix(rest, "<!"):
			s.Fail("document type declarations are not allowed")
		case strings.HasPrefix(rest, "<"):
			s.startTag()
			return
		default:
			s.Fail("a tag is expected")
		}
	}
}

// Epilog checks that nothing but comments and white space follows the root.
func (s *Scanner) Epilog() {
	for s.Err == nil {
		s.space()
		switch rest := s.Src[s.Pos:]; {
		case rest == "":
			return
		case strings.HasPrefix(rest, "<!--"):
			s.comment()
		case strings.HasPrefix(rest, "<?"):
			s.past("?>", "unterminated processing instruction")
		case strings.Trim(rest, "\x00") == "":
			return // padding of senders that count a C string's terminator
		default:
			s.Fail("unexpected data after the root element")
		}
	}
}

// Enter starts the content of the start tag that was read last. It reports
// false if there is none, because the tag was an empty one.
func (s *Scanner) Enter() bool {
	if s.Empty || s.Err != nil {
		return false
	}
	if s.Depth == MaxDepth {
		s.Fail("elements are nested too deeply")
		return false
	}
	s.Open[s.Depth] = s.Tag
	s.Depth++
	return true
}

// Next moves to the next start tag in the open element's content. It reports
// false after the element's end tag, which it takes.
func (s *Scanner) Next() bool {
	for s.Err == nil {
		if s.at(0) != '<' {
			i := strings.IndexByte(s.Src[s.Pos:], '<')
			if i < 0 {
				s.Fail("an element has no end tag")
				break
			}
			s.Pos += i
		}
		switch s.at(1) {
		case '/':
			s.EndTag()
			return false
		case '!':
			if strings.HasPrefix(s.Src[s.Pos:], "<![CDATA[") {
				s.past("]]>", "unterminated CDATA section")
			} else {
				s.comment()
			}
		case '?':
			s.past("?>", "unterminated processing instruction")
		default:
			s.startTag()
			return s.Err == nil
		}
	}
	return false
}

// Skip passes over the content of the start tag that was read last.
func (s *Scanner) Skip() {
	if !s.Enter() {
		return
	}
	for outer := s.Depth - 1; s.Depth > outer && s.Err == nil; {
		if s.Next() {
			s.Enter()
		}
	}
}

// HoldsElement reports whether the first thing in the content of the start tag
// that was read last is an element.
func (s *Scanner) HoldsElement() bool {
	ahead := *s
	return ahead.Enter() && TrimSpace(ahead.Src[ahead.Pos:ahead.Pos+max(0, strings.IndexByte(ahead.Src[ahead.Pos:], '<'))]) == "" && ahead.Next()
}

func (s *Scanner) startTag() {
	if s.Elements++; s.Elements > s.most {
		s.Fail("the document has too many elements")
		return
	}
	src, start := s.Src, s.Pos+1
	i, colon := AfterLetters(src, start), -1
	if i > start && i < len(src) && src[i] == '>' { // by far the most frequent
		s.Tag = Tag{uint32(start), uint32(i), uint32(i)}
		s.local, s.Empty, s.Pos = uint32(start), false, i+1
		return
	}
	for i < len(src) && isName(src[i]) {
		if src[i] == ':' && colon < 0 {
			colon = i
		}
		i++
	}
	if i == start || colon == start || colon == i-1 || !isNameStart(src[start]) {
		s.Fail("a tag has no name")
		return
	}
	s.Tag = Tag{uint32(start), uint32(i), uint32(i)}
	s.local = uint32(start)
	if colon >= 0 {
		s.local = uint32(colon + 1)
	}
	s.endOfStartTag(i)
}

// endOfStartTag checks the attributes from i on and finds the end of the tag.
func (s *Scanner) endOfStartTag(i int) {
	for n := 0; ; n++ {
		blank := i
		for i < len(s.Src) && IsSpace(s.Src[i]) {
			i++
		}
		if i >= len(s.Src) {
			break
		}
		switch s.Src[i] {
		case '>':
			s.Tag.attrs, s.Empty, s.Pos = uint32(i), false, i+1
			return
		case '/':
			if i+1 < len(s.Src) && s.Src[i+1] == '>' {
				s.Tag.attrs, s.Empty, s.Pos = uint32(i), true, i+2
				return
			}
			s.Fail("a tag has a stray '/'")
			return
		}
		if n == MaxAttributes {
			s.Fail("an element has too many attributes")
			return
		}
		if i == blank {
			s.Fail("white space is expected before an attribute")
			return
		}
		if i = attributeEnd(s.Src, i); i < 0 {
			s.Fail("an attribute is malformed")
			return
		}
	}
	s.Fail("unterminated tag")
}

// attributeEnd returns the position behind the attribute that starts at i, -1
// if it is malformed.
func attributeEnd(src string, i int) int {
	start := i
	for i < len(src) && isName(src[i]) {
		i++
	}
	if i == start || !isNameStart(src[start]) {
		return -1
	}
	for i < len(src) && IsSpace(src[i]) {
		i++
	}
	if i >= len(src) || src[i] != '=' {
		return -1
	}
	for i++; i < len(src) && IsSpace(src[i]); i++ {
	}
	if i >= len(src) || src[i] != '"' && src[i] != '\'' {
		return -1
	}
	end := strings.IndexByte(src[i+1:], src[i])
	if end < 0 || strings.IndexByte(src[i+1:i+1+end], '<') >= 0 {
		return -1
	}
	return i + 1 + end + 1
}

// EndTag takes the end tag at the position; it has to be the open element's.
func (s *Scanner) EndTag() {
	if s.Err != nil {
		return
	}
	want := s.nameOf(s.Open[s.Depth-1])
	rest := s.Src[s.Pos+2:]
	if !strings.HasPrefix(rest, want) {
		s.Fail("an end tag does not match its start tag")
		return
	}
	i := len(want)
	for i < len(rest) && IsSpace(rest[i]) {
		i++
	}
	if i >= len(rest) || rest[i] != '>' {
		s.Fail("an end tag does not match its start tag")
		return
	}
	s.Pos += 2 + i + 1
	s.Depth--
}

func (s *Scanner) comment() {
	if !strings.HasPrefix(s.Src[s.Pos:], "<!--") {
		s.Fail("unexpected declaration inside the document")
		return
	}
	s.Pos += len("<!--")
	s.past("-->", "unterminated comment")
}

// past moves behind the next occurrence of mark.
func (s *Scanner) past(mark, otherwise string) {
	i := strings.Index(s.Src[s.Pos:], mark)
	if i < 0 {
		s.Fail(otherwise)
		return
	}
	s.Pos += i + len(mark)
}

func (s *Scanner) space() {
	for s.Pos < len(s.Src) && IsSpace(s.Src[s.Pos]) {
		s.Pos++
	}
}

func (s *Scanner) at(i int) byte {
	if s.Pos+i < len(s.Src) {
		return s.Src[s.Pos+i]
	}
	return 0
}

// UTF8 returns a document as UTF-8 and whether it was not: then it is read as
// ISO 8859-1, which is what switches send that don't send UTF-8.
func UTF8(doc []byte) (string, bool) {
	if utf8.Valid(doc) {
		return string(doc), false
	}
	var b strings.Builder
	b.Grow(len(doc) + len(doc)/8)
	for _, c := range doc {
		b.WriteRune(rune(c))
	}
	return b.String(), true
}
