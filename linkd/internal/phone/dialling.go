package phone

import (
	"regexp"
	"strings"
	"unicode"
)

// PlainNumber removes the tel: scheme, its parameters, the visual separators and the typography from a number.
// Any other text, and an ambiguous number, is returned as it is.
func PlainNumber(s string) string {
	if number := digitsOf(retype(s)); number != "" {
		return number
	}
	return s
}

// AsTyped returns a pasted number as a person would type it: with ASCII hyphens and spaces, and without invisible
// characters. Any other text is returned as it is.
func AsTyped(s string) string {
	if typed := retype(s); digitsOf(typed) != "" {
		return typed
	}
	return s
}

// retype keeps a line end or a tab within the text, because it may separate two numbers.
func retype(s string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r): // direction marks, zero-width spaces and soft hyphens
			return -1
		case unicode.Is(unicode.Zs, r):
			return ' '
		case unicode.Is(unicode.Dash, r), r == '\u2043': // the latter is the hyphen bullet
			return '-'
		}
		return r
	}, s))
}

// IsAmbiguous reports whether a text has a slash behind a complete number, as in 555-0123 / 0124. It then names
// two numbers, and must not be dialled. An earlier slash ends an area code, as in 030 / 1234567.
func IsAmbiguous(s string) bool { return hasSecondNumber(keysAndSlashes(retype(s))) }

// The fewest digits that complete a number, without and with a national or international prefix.
const (
	localDigits    = 7
	prefixedDigits = 10
)

var (
	// exceedsAreaCode matches a first part that is longer than 033203, or than 49 33203 behind an international prefix.
	exceedsAreaCode = regexp.MustCompile(`^((\+|00|011)\d{8}|0[2-9]\d{5}|01[02-9]\d{4})`).MatchString
	// endsInAlternative matches one or two digits that replace the last of a longer group. No subscriber number is as short.
	endsInAlternative = regexp.MustCompile(`\d{4}/\d{1,2}$`).MatchString
)

func hasSecondNumber(number string) bool {
	before, _, found := strings.CutLast(number, "/")
	if !found {
		return false
	}
	return isComplete(before) || exceedsAreaCode(number) || endsInAlternative(number)
}

func isComplete(number string) bool {
	digits := len(without(number, "*#+/"))
	if strings.HasPrefix(number, "0") || strings.HasPrefix(number, "+") {
		return digits >= prefixedDigits
	}
	return digits >= localDigits
}

// digitsOf returns the keys that dial a typed number; empty for any other text.
func digitsOf(typed string) string {
	number := keysAndSlashes(typed)
	if hasSecondNumber(number) {
		return ""
	}
	return without(number, "/")
}

// keysAndSlashes removes all other formatting from a typed number. It returns "" for any other text.
func keysAndSlashes(typed string) string {
	number := without(typed, " ")
	if len(number) > 4 && strings.EqualFold(number[:4], "tel:") {
		number, _, _ = strings.Cut(number[4:], ";")
		number = strings.ReplaceAll(number, "%23", "#")
	}
	if strings.HasPrefix(strings.TrimPrefix(number, "("), "+") {
		number = strings.Replace(number, "(0)", "", 1) // the national prefix, as in +44 (0)20
	}
	number = without(number, "().-")
	if strings.Trim(number, "0123456789*#+/") != "" {
		return ""
	}
	return number
}

func without(s, characters string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(characters, r) {
			return -1
		}
		return r
	}, s)
}
