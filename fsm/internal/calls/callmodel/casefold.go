package callmodel

import "strings"

// laterLetters are the ranges of the letters that Unicode has paired with another case since version 15.
var laterLetters = []struct{ first, last rune }{
	{0x019B, 0x019B}, {0x0264, 0x0264}, {0x0390, 0x0390}, {0x03B0, 0x03B0}, {0x1C89, 0x1C8A},
	{0x1FD3, 0x1FD3}, {0x1FE3, 0x1FE3}, {0xA7CB, 0xA7CF}, {0xA7D2, 0xA7D5}, {0xA7DA, 0xA7DC},
	{0xFB05, 0xFB06}, {0x10D50, 0x10D85}, {0x16EA0, 0x16ED3},
}

// equalFold is [strings.EqualFold] with the letters of Unicode 15. Go's own tables grow with its releases,
// and a log must give the same state in every build.
func equalFold(a, b string) bool {
	if a == b { // the usual case, which must not allocate
		return true
	}
	return strings.EqualFold(a, b) && strings.Map(keepLaterLetter, a) == strings.Map(keepLaterLetter, b)
}

func keepLaterLetter(r rune) rune {
	for _, letters := range laterLetters {
		if letters.first <= r && r <= letters.last {
			return r
		}
	}
	return -1
}
