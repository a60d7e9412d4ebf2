package dialling

import (
	"strings"
	"unicode"
)

// PlainNumber removes the tel: scheme, its parameters, the visual separators and the typography from a number.
// Any other text is returned as it is.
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

// digitsOf returns the keys that dial a typed number; empty for any other text.
func digitsOf(typed string) string {
	number := without(typed, " ")
	if len(number) > 4 && strings.EqualFold(number[:4], "tel:") {
		number, _, _ = strings.Cut(number[4:], ";")
		number = strings.ReplaceAll(number, "%23", "#")
	}
	if strings.HasPrefix(strings.TrimPrefix(number, "("), "+") {
		number = strings.Replace(number, "(0)", "", 1) // the national prefix, as in +44 (0)20
	}
	number = without(number, "().-/")
	if strings.Trim(number, "0123456789*#+") != "" {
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
