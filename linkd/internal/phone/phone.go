package phone

import (
	"hash/fnv"
	"regexp"
	"strings"
)

const (
	// minSignificant is the number of digits from which a number is public. Shorter ones are extensions.
	minSignificant = 7
	// maxPrefix is the most that precedes a national number: an outside line, 011 and a country code.
	maxPrefix = 8
	// minInternational is the length from which a number without + may begin with its country code.
	minInternational = 11
)

// twoDigitCodes are E.164's country codes of two digits. 1 and 7 have one, and all others three.
const twoDigitCodes = " 20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 53 54 55 56 57 58 60 61 62 63 64 65 66 81 82 84 86 90 91 92 93 94 95 98 "

// Same reports whether two numbers are equal but for punctuation and a dialling prefix, as +49 30 1234567,
// 030 1234567 and 90301234567 are. Extensions and names must be equal.
func Same(a, b string) bool {
	if a == b {
		return a != ""
	}
	x, y := digits(a), digits(b)
	switch {
	case x == "" || y == "":
		return false
	case x == y:
		return true
	case x[0] == '+' && y[0] == '+':
		return false
	}
	return dials(x, y) || dials(y, x)
}

var (
	address   = regexp.MustCompile(`^([-+ ./()0]*[1-9][-+ ./()0-9]*|tel:.+|.+@.+)$`)
	anonymous = regexp.MustCompile(`(?i)^(sips?:)?(anonymous|unknown|unavailable|restricted)@`)
)

// Identifies reports whether an external caller is a number or a SIP address of its own. Switches report
// a caller without one by a word such as anonymous, by zeros or by the trunk's name, which callers share.
func Identifies(caller string) bool {
	return address.MatchString(caller) && !anonymous.MatchString(caller)
}

// Tail returns the end that numbers share if they are the Same, without punctuation.
func Tail(number string) string {
	if d := digits(number); d != "" {
		return d[max(len(d)-minSignificant, 0):]
	}
	return number
}

// Key is a hash of the Tail.
func Key(number string) uint32 {
	h := fnv.New32a()
	h.Write([]byte(Tail(number)))
	return h.Sum32()
}

// digits returns a number without punctuation, tel: and the (0) of a letterhead, or "" if it has anything else.
func digits(number string) string {
	d := strings.Map(func(r rune) rune {
		if strings.ContainsRune(" -./()", r) {
			return -1
		}
		return r
	}, strings.Replace(strings.TrimPrefix(number, "tel:"), "(0)", "", 1))
	if rest := strings.TrimPrefix(d, "+"); rest == "" || strings.Trim(rest, "0123456789") != "" {
		return ""
	}
	return d
}

// otherCountry matches a prefix that ends in a country code, which may follow an international access code.
var otherCountry = regexp.MustCompile(`^[2-7]\d+$|(00|011)[1-9]\d*$`)

// dials reports whether dialled is number behind a prefix.
func dials(dialled, number string) bool {
	prefixOf := func(significant string) (string, bool) {
		prefix, ok := strings.CutSuffix(dialled, significant)
		return prefix, ok && len(significant) >= minSignificant && len(prefix) <= maxPrefix
	}
	if _, ok := prefixOf(strings.TrimLeft(number, "0")); ok {
		return true
	}
	code, national := split(international(number))
	prefix, ok := prefixOf(national)
	return ok && (strings.HasSuffix(prefix, code) || !strings.HasPrefix(prefix, "+") && !otherCountry.MatchString(prefix))
}

// international returns the digits of a number from its country code on, or "" if it has none.
func international(number string) string {
	if rest, ok := strings.CutPrefix(number, "+"); ok {
		return rest
	}
	rest, hasAccess := strings.CutPrefix(number, "00")
	if !hasAccess {
		rest, hasAccess = strings.CutPrefix(number, "011")
	}
	if len(rest) < minInternational || rest[0] == '0' || rest[0] == '9' && !hasAccess { // 9 is an outside line
		return ""
	}
	return rest
}

// split separates the country code of an international number.
func split(number string) (code, national string) {
	n := 3
	switch {
	case len(number) < n:
		return "", ""
	case number[0] == '1' || number[0] == '7':
		n = 1
	case strings.Contains(twoDigitCodes, " "+number[:2]+" "):
		n = 2
	}
	return number[:n], number[n:]
}
