package config

import (
	"bytes"
	"fmt"
	"regexp"
)

// The HCL library needs about a hundred times a text's size in memory, recurses without a
// limit and cannot be cancelled. This file finds statement boundaries in one linear pass, so
// that the library receives one small statement at a time (syntax.go).

// statement is the extent of one setting or block, as byte offsets.
type statement struct {
	start, end  int
	open, close int // the braces of a block; 0 if there is none
}

// outline splits a text into statements and counts its blocks.
type outline struct {
	src                 []byte
	dns, ranges, others int
}

// limitError is a limit that is exceeded at a byte offset.
type limitError struct {
	offset int
	text   string
}

var heredocStart = regexp.MustCompile(`^<<-?([\pL_][\pL\pN_-]*)\n`)

// next returns the first statement in src[from:to]. Its start is to if there is none.
func (o *outline) next(from, to int) (statement, *limitError) {
	src := o.src[:to]
	s := statement{start: skipBlank(src, from), end: to}
	var nesting [MaxNesting]byte // the opening character of each level
	depth, word, setting := 0, s.start, false
	for i := s.start; i < to; i++ {
		c, quoted := src[i], depth > 0 && nesting[depth-1] == '"'
		switch {
		case quoted && c == '\\':
			i++
			continue
		case quoted && (c == '"' || c == '\n'):
			depth--
			continue
		case quoted && (c == '$' || c == '%') && i+1 < to && src[i+1] == '{' && src[i-1] != c:
			i++
		case quoted:
			continue
		case c == '\n' && depth == 0:
			s.end = i + 1
			return s, nil
		case c == '\n':
			word = skipBlank(src, i)
			i = word - 1
			continue
		case c == '#' || c == '/':
			i = max(i, skipComment(src, i)-1)
			continue
		case c == '<':
			i = max(i, skipHeredoc(src, i)-1)
			continue
		case c == '=':
			setting = setting || depth == 0
			continue
		case c == '}' || c == ']' || c == ')':
			if depth = max(depth-1, 0); depth == 0 && s.open != 0 && s.close == 0 {
				s.close = i
			}
			continue
		case c == '{':
			if depth == 0 && !setting && s.open == 0 {
				s.open = i
			}
			if text := o.count(src[word:i]); text != "" {
				return s, &limitError{word, text}
			}
		case c != '"' && c != '[' && c != '(':
			continue
		}
		if depth == MaxNesting {
			return s, &limitError{i, fmt.Sprintf("blocks and brackets are nested deeper than the limit of %d levels: check for a missing closing bracket", MaxNesting)}
		}
		nesting[depth] = c
		depth++
	}
	return s, nil
}

// count counts a block by its header, and describes the limit that it exceeds, if any.
func (o *outline) count(header []byte) string {
	switch {
	case bytes.HasPrefix(header, []byte("dn_range")):
		o.ranges++
	case bytes.HasPrefix(header, []byte("dn")):
		o.dns++
	default:
		o.others++
	}
	switch {
	case o.dns+o.ranges > MaxDNs:
		return fmt.Sprintf("the file has more DNs than the limit of %d", MaxDNs)
	case o.others > maxOtherBlocks:
		return fmt.Sprintf("the file has more blocks than the limit of %d, not counting DNs", maxOtherBlocks)
	}
	return ""
}

// skipBlank returns the offset of the first byte that is neither white space nor in a comment.
func skipBlank(src []byte, i int) int {
	for i < len(src) {
		if c := src[i]; c == ' ' || c == '\t' || c == '\n' {
			i++
		} else if end := skipComment(src, i); end > i && end <= len(src) {
			i = end
		} else {
			break
		}
	}
	return i
}

// skipComment returns the end of the comment at i, excluding a final newline, or i.
func skipComment(src []byte, i int) int {
	switch rest := src[i:]; {
	case rest[0] == '#' || bytes.HasPrefix(rest, []byte("//")):
		if n := bytes.IndexByte(rest, '\n'); n >= 0 {
			return i + n
		}
		return len(src)
	case bytes.HasPrefix(rest, []byte("/*")):
		if n := bytes.Index(rest[2:], []byte("*/")); n >= 0 {
			return i + n + 4
		}
		return len(src) + 1 // unterminated: left for the parser to report
	}
	return i
}

// skipHeredoc returns the end of the heredoc at i, excluding a final newline, or i.
func skipHeredoc(src []byte, i int) int {
	if !bytes.HasPrefix(src[i:], []byte("<<")) || bytes.HasPrefix(src[i:], []byte("<<<")) {
		return i
	}
	start := heredocStart.FindSubmatch(src[i:min(len(src), i+128)])
	if start == nil {
		return i
	}
	end := i + len(start[0])
	for line := range bytes.Lines(src[end:]) {
		if bytes.Equal(bytes.TrimSpace(line), start[1]) {
			return end + len(bytes.TrimSuffix(line, []byte("\n")))
		}
		end += len(line)
	}
	return len(src)
}
