package state

import (
	"strconv"
	"strings"
)

const Sep = "\x00"

// MaxName bounds the length of a name or a device ID, in bytes.
const MaxName = 256

// ValidName tells whether a text can name an object: the keys of the tables are
// joined with NUL.
func ValidName(s string) bool {
	return s != "" && len(s) <= MaxName && !strings.Contains(s, Sep)
}

func DeviceKey(sw, id string) string { return sw + Sep + id }

func Decimal(id uint64) string { return strconv.FormatUint(id, 10) }

// idDigits is the length of an idKey.
const idDigits = 20

// IDKey writes an ID so that texts sort as the IDs do.
func IDKey(id uint64) string { return string(padded(nil, id, idDigits)) }

// padded appends a number with zeros before it, up to a width: Apply writes keys
// for each event.
func padded(b []byte, n uint64, width int) []byte {
	var digits [20]byte
	text := strconv.AppendUint(digits[:0], n, 10)
	for range width - len(text) {
		b = append(b, '0')
	}
	return append(b, text...)
}
