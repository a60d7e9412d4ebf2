package dialling

import "strings"

// PlainNumber removes the tel: scheme, its parameters and the visual separators from a number.
// Any other text is returned as it is.
func PlainNumber(s string) string {
	number := s
	if len(s) > 4 && strings.EqualFold(s[:4], "tel:") {
		number, _, _ = strings.Cut(s[4:], ";")
		number = strings.ReplaceAll(number, "%23", "#")
	}
	if strings.HasPrefix(number, "+") {
		number = strings.Replace(number, "(0)", "", 1) // the national prefix, as in +44 (0)20
	}
	number = strings.Map(func(r rune) rune {
		if strings.ContainsRune(" \u00a0().-/", r) {
			return -1
		}
		return r
	}, number)
	if number == "" || strings.Trim(number, "0123456789*#+") != "" {
		return s
	}
	return number
}
