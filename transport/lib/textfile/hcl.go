package textfile

import (
	"regexp"
	"unicode/utf8"
)

// hclToken matches a comment as its group. It also matches the texts in which a comment cannot begin: a
// quoted string, and the rest of the file from a heredoc on.
var hclToken = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|(?s:<<.*)|(#.*|//.*|(?s:/\*.*?\*/))`)

// CheckHCL returns a LineError if a decoded HCL text has invalid UTF-8 outside its comments.
func CheckHCL(text []byte) error {
	if utf8.Valid(text) {
		return nil
	}
	from := 0
	for _, token := range hclToken.FindAllSubmatchIndex(text, -1) {
		if isComment := token[2] >= 0; !isComment {
			continue
		}
		if err := checkUTF8(text, from, token[0]); err != nil {
			return err
		}
		from = token[1]
	}
	return checkUTF8(text, from, len(text))
}

func checkUTF8(text []byte, from, to int) error {
	for from < to {
		r, size := utf8.DecodeRune(text[from:to])
		if r == utf8.RuneError && size == 1 {
			return errorAt(text, from, ErrNotUTF8)
		}
		from += size
	}
	return nil
}
