package cstaber

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Package csta holds identifiers as text, whereas BER has bytes. The mapping loses nothing in
// either direction:
//
//	a decimal number       4 bytes, big-endian; 8 if it needs more than 32 bits
//	other printable text   the text, and zero bytes that keep its length from being 4 or 8
//	0x and hex digits      any other bytes

func idText(b string) string {
	if n, ok := idNumber(b); ok {
		return strconv.FormatUint(n, 10)
	}
	if text := strings.TrimRight(b, "\x00"); len(text) < len(b) && isPrintable(text) && string(appendID(nil, text)) == b {
		return text
	}
	return hexText(b)
}

func idNumber(b string) (n uint64, ok bool) {
	if len(b) != 4 && len(b) != 8 {
		return 0, false
	}
	for i := range len(b) {
		n = n<<8 | uint64(b[i])
	}
	return n, len(b) == 4 || n > math.MaxUint32
}

func appendID(dst []byte, text string) []byte {
	if n, ok := decimal(text); ok {
		return appendIDNumber(dst, n)
	}
	if b, ok := hexBytes(text); ok || text == "" {
		return append(dst, b...)
	}
	dst = append(append(dst, text...), 0)
	if len(text) == 3 || len(text) == 7 {
		dst = append(dst, 0)
	}
	return dst
}

func appendIDNumber(dst []byte, n uint64) []byte {
	if n > math.MaxUint32 {
		return binary.BigEndian.AppendUint64(dst, n)
	}
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}

// decimal reads a number without sign or leading zeros.
func decimal(text string) (uint64, bool) {
	if text == "" || text[0] > '9' || text[0] <= '0' && text != "0" {
		return 0, false
	}
	var n uint64
	for i := range len(text) {
		digit := uint64(text[i] - '0')
		if digit > 9 || i >= 19 && n > (math.MaxUint64-digit)/10 {
			return 0, false
		}
		n = n*10 + digit
	}
	return n, true
}

func hexText(b string) string {
	if b == "" {
		return ""
	}
	return "0x" + hex.EncodeToString([]byte(b))
}

func hexBytes(text string) ([]byte, bool) {
	digits, ok := strings.CutPrefix(text, "0x")
	if !ok || digits == "" {
		return nil, false
	}
	b, err := hex.DecodeString(digits)
	if err != nil {
		return nil, false
	}
	return b, true
}

// isPrintable reports whether text survives as the content of an XML element.
func isPrintable(s string) bool {
	return s != "" && utf8.ValidString(s) && strings.TrimSpace(s) == s && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// labelText gives an OCTET STRING as text: itself if it is text, else in hex.
func labelText(b string) string {
	if _, ambiguous := hexBytes(b); isPrintable(b) && !ambiguous {
		return b
	}
	return hexText(b)
}

func labelBytes(text string) string {
	if b, ok := hexBytes(text); ok {
		return string(b)
	}
	return text
}

// ia5Text reads an IA5String. Text that is not UTF-8 is taken for ISO 8859-1.
func ia5Text(b string) string {
	if utf8.ValidString(b) {
		return b
	}
	text := make([]rune, len(b))
	for i := range len(b) {
		text[i] = rune(b[i])
	}
	return string(text)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// ia5Bytes replaces the characters that an IA5String lacks.
func ia5Bytes(text string) string {
	if isASCII(text) {
		return text
	}
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return '?'
		}
		return r
	}, text)
}
