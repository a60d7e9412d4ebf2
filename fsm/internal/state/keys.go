package state

import (
	"strconv"
	"strings"
)

const Sep = "\x00"

// MaxName bounds the length of a name or a device ID, in bytes.
const MaxName = 256

// ValidName reports whether a string can name an object. It must not contain NUL, which separates
// the parts of a key.
func ValidName(s string) bool {
	return s != "" && len(s) <= MaxName && !strings.Contains(s, Sep)
}

func DeviceKey(sw, id string) string { return sw + Sep + id }

// NoteKey is the key of a switch's note. With an empty key it is the prefix of all of them.
func NoteKey(sw, key string) string { return sw + Sep + key }

func Decimal(id uint64) string { return strconv.FormatUint(id, 10) }

// idDigits is the length of an IDKey.
const idDigits = 20

// IDKey formats an ID so that strings sort as IDs do.
func IDKey(id uint64) string { return string(padded(nil, id, idDigits)) }

// padded appends a zero-padded number. It avoids fmt, because Apply builds keys for each event.
func padded(b []byte, n uint64, width int) []byte {
	var digits [20]byte
	text := strconv.AppendUint(digits[:0], n, 10)
	for range width - len(text) {
		b = append(b, '0')
	}
	return append(b, text...)
}
