package markup

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Piece is a part of an element's content.
type Piece uint8

const (
	End   Piece = iota // the element's end tag was taken; or there is an error
	Text               // octets up to the next tag, references not resolved
	CDATA              // a CDATA section
	Start              // a start tag was read: Enter or Skip its content
)

// Piece reads the next part of the open element's content. Comments and processing
// instructions are passed over.
func (s *Scanner) Piece() (Piece, string) {
	for s.Err == nil {
		rest := s.Src[s.Pos:]
		i := strings.IndexByte(rest, '<')
		switch {
		case i < 0:
			s.Fail("an element has no end tag")
		case i > 0:
			s.Pos += i
			return Text, rest[:i]
		case strings.HasPrefix(rest, "</"):
			s.EndTag()
			return End, ""
		case strings.HasPrefix(rest, cdata):
			s.past("]]>", "unterminated CDATA section")
			if s.Err == nil {
				return CDATA, s.Chars(rest[len(cdata) : s.Pos-(len(s.Src)-len(rest))-len("]]>")])
			}
		case strings.HasPrefix(rest, "<!"):
			s.comment()
		case strings.HasPrefix(rest, "<?"):
			s.past("?>", "unterminated processing instruction")
		default:
			if s.startTag(); s.Err == nil {
				return Start, ""
			}
		}
	}
	return End, ""
}

const cdata = "<![CDATA["

// PlainText reads the content of the start tag that was read last if there is
// nothing in it to be resolved, as in nearly all messages. If there is, nothing
// is read.
func (s *Scanner) PlainText() (string, bool) {
	if s.Empty || s.Err != nil || s.Depth == MaxDepth {
		return "", false
	}
	src, start := s.Src, s.Pos
	end := afterPlain(src, start)
	name := s.Name()
	after := end + len("</") + len(name)
	if after >= len(src) || end-start > MaxText ||
		src[end] != '<' || src[end+1] != '/' || src[end+2:after] != name || src[after] != '>' {
		return "", false
	}
	s.Pos = after + 1
	return TrimSpace(src[start:end]), true
}

// MixedText reads the content of the start tag that was read last as text: without
// white space at either end, with references resolved, CDATA taken in and comments
// left out. Each element inside is given to nested, which enters or skips it and is
// told whether text came before it.
func (s *Scanner) MixedText(nested func(after bool)) string {
	if !s.Enter() {
		return ""
	}
	var b strings.Builder
	kept := 0 // length of b without trailing white space
	outer := s.Depth - 1
	for s.Err == nil {
		switch piece, run := s.Piece(); piece {
		case End:
			if s.Depth == outer && s.Err == nil {
				return b.String()[:kept]
			}
		case Text: // trimmed first: a reference to a space is meant
			if b.Len() == 0 {
				run = strings.TrimLeft(run, blanks)
			}
			if word := strings.TrimRight(run, blanks); word != "" {
				b.WriteString(s.Unescape(word))
				kept = b.Len()
				run = run[len(word):]
			}
			b.WriteString(s.Chars(run))
		case CDATA:
			b.WriteString(run)
			kept = b.Len()
		case Start:
			nested(kept > 0)
		}
		if b.Len() > MaxText {
			s.Fail("text content is too long")
		}
	}
	return ""
}

const blanks = " \t\r\n"

// TrimSpace takes off the white space at both ends.
func TrimSpace(s string) string {
	for s != "" && IsSpace(s[0]) {
		s = s[1:]
	}
	for s != "" && IsSpace(s[len(s)-1]) {
		s = s[:len(s)-1]
	}
	return s
}

// Chars checks that text holds only characters that XML allows, and normalises
// line ends.
func (s *Scanner) Chars(text string) string {
	for i := 0; i < len(text); i++ {
		if c := text[i]; c < ' ' {
			if c == '\r' {
				return s.Chars(strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n"))
			}
			if c != '\n' && c != '\t' {
				s.Fail("a character is not allowed in XML")
				return ""
			}
		} else if c == 0xEF && i+2 < len(text) && text[i+1] == 0xBF && text[i+2] >= 0xBE {
			s.Fail("a character is not allowed in XML") // U+FFFE, U+FFFF
			return ""
		}
	}
	return text
}

// Unescape resolves the predefined entities and numeric references. There are
// no others without a document type, and that is not accepted.
func (s *Scanner) Unescape(text string) string {
	if afterPlain(text, 0) == len(text) {
		return text
	}
	text = s.Chars(text)
	amp := strings.IndexByte(text, '&')
	if amp < 0 {
		return text
	}
	var b strings.Builder
	b.Grow(len(text))
	for amp >= 0 {
		b.WriteString(text[:amp])
		text = text[amp+1:]
		// The longest reference that names a character is "#x10FFFF".
		semi := strings.IndexByte(text[:min(len(text), 12)], ';')
		if semi < 0 {
			s.Fail("unterminated character reference")
			return ""
		}
		r, ok := reference(text[:semi])
		if !ok {
			s.Fail("invalid character reference")
			return ""
		}
		b.WriteRune(r)
		text = text[semi+1:]
		amp = strings.IndexByte(text, '&')
	}
	b.WriteString(text)
	return b.String()
}

// reference returns the character that &name; stands for.
func reference(name string) (rune, bool) {
	switch name {
	case "lt":
		return '<', true
	case "gt":
		return '>', true
	case "amp":
		return '&', true
	case "quot":
		return '"', true
	case "apos":
		return '\'', true
	}
	digits, ok := strings.CutPrefix(name, "#")
	if !ok {
		return 0, false
	}
	base := 10
	if hex, ok := strings.CutPrefix(digits, "x"); ok {
		digits, base = hex, 16
	}
	n, err := strconv.ParseUint(digits, base, 32)
	return rune(n), err == nil && n <= utf8.MaxRune && IsChar(rune(n))
}

// Attribute finds an attribute by its local name in what stands inside a start
// tag after the element's name.
func (s *Scanner) Attribute(attrs, name string) string {
	for attrs != "" {
		var key, raw string
		if key, raw, attrs = CutAttribute(attrs); key == name {
			return s.Unescape(raw)
		}
		if _, local, ok := strings.Cut(key, ":"); ok && local == name && !strings.HasPrefix(key, "xmlns:") {
			return s.Unescape(raw)
		}
	}
	return ""
}

// CutAttribute splits the first attribute off; key is "" if there is none. The
// scanner has checked the form of attrs; the value's references are not resolved.
func CutAttribute(attrs string) (key, value, rest string) {
	eq := strings.IndexByte(attrs, '=')
	if eq < 0 {
		return "", "", ""
	}
	key = TrimSpace(attrs[:eq])
	attrs = attrs[eq+1:]
	for attrs != "" && IsSpace(attrs[0]) {
		attrs = attrs[1:]
	}
	if attrs == "" {
		return "", "", ""
	}
	end := strings.IndexByte(attrs[1:], attrs[0])
	if end < 0 {
		return "", "", ""
	}
	return key, attrs[1 : 1+end], attrs[end+2:]
}
