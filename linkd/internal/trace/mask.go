package trace

import (
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Mask writes values down for somebody who may see numbers and what callers said, or not.
type Mask struct {
	Numbers bool // they were asked for
	// Own says what one of the switch's own devices is called; empty: it is none of them.
	Own func(device string) string
}

// Show writes a value.
func (m Mask) Show(f Field) string {
	switch {
	case f.Value == "" || f.Kind.harmless():
		return f.Value
	case f.Kind == Secret:
		return "(secret)"
	case f.Kind == Device:
		return m.Device(f.Value)
	case f.Kind == Data:
		return m.Data(octets(f.Value))
	case m.Numbers:
		return f.Value
	case f.Kind == Digits:
		return fmt.Sprintf("(%d digits)", utf8.RuneCountInString(f.Value))
	}
	return fmt.Sprintf("(%d characters)", utf8.RuneCountInString(f.Value))
}

// Device writes a device: of a number outside its end alone is shown.
func (m Mask) Device(id string) string {
	if own := m.Own(id); own != "" {
		return own
	}
	if id == "" || m.Numbers {
		return id
	}
	user, _, _ := strings.Cut(id, "@")
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, user)
	if len(digits) < 5 {
		return "•••" // its end would be most of it
	}
	return "•••" + digits[len(digits)-2:]
}

// Data writes what rides on a call: as text, if it is one.
func (m Mask) Data(b []byte) string {
	switch {
	case len(b) == 0:
		return ""
	case !m.Numbers:
		return fmt.Sprintf("(%d bytes)", len(b))
	case utf8.Valid(b) && strings.IndexFunc(string(b), func(r rune) bool { return !unicode.IsPrint(r) }) < 0:
		return string(b)
	}
	return hex.EncodeToString(b)
}

// octets reads what is written in hexadecimal digits; else it is what it is.
func octets(text string) []byte {
	if b, err := hex.DecodeString(text); err == nil {
		return b
	}
	return []byte(text)
}

func (k Kind) harmless() bool {
	return k == Plain || k == Call || k == Part || k == Monitor || k == Ref
}
