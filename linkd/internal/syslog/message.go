package syslog

import (
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Facilities and severities (RFC 5424, 6.2.1).
const (
	Daemon = 3
	Local0 = 16 // and so on to Local0+7

	Alert  = 1
	Error  = 3
	Notice = 5
)

// Message is one message (RFC 5424, 6). Host, App, Proc and ID may be empty; what they can't
// have is left out.
type Message struct {
	Facility, Severity int
	Time               time.Time
	Host               string
	App                string // which program
	Proc               string // another one tells of a discontinuity
	ID                 string // the type of message
	Data               []Element
	Text               string
}

// Element is structured data (RFC 5424, 6.3): its ID and its parameters, names and values in
// turn. ID and names are the program's own: they are not looked at.
type Element struct {
	ID     string
	Params []string
}

// String is the message as it is sent.
func (m Message) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "<%d>1 %s %s %s %s %s ", m.Facility*8+m.Severity, m.Time.Format("2006-01-02T15:04:05.999999Z07:00"),
		header(m.Host, 255), header(m.App, 48), header(m.Proc, 128), header(m.ID, 32))
	for _, e := range m.Data {
		b.WriteString("[" + e.ID)
		for i := 0; i+1 < len(e.Params); i += 2 {
			fmt.Fprintf(&b, ` %s="%s"`, e.Params[i], escaped.Replace(plain(e.Params[i+1])))
		}
		b.WriteByte(']')
	}
	if len(m.Data) == 0 {
		b.WriteByte('-')
	}
	if m.Text != "" {
		b.WriteByte(' ')
		if strings.ContainsFunc(m.Text, func(r rune) bool { return r > unicode.MaxASCII }) {
			b.WriteRune('\uFEFF') // says that it is UTF-8 (6.4)
		}
		b.WriteString(plain(m.Text))
	}
	return b.String()
}

var escaped = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `]`, `\]`)

// header writes a field of the header: printable ASCII without space, "-" if there is none.
func header(s string, limit int) string {
	s = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return -1
		}
		return r
	}, s)
	if s == "" {
		return "-"
	}
	return s[:min(len(s), limit)]
}

// plain has spaces for control characters: receivers write a message as a line.
func plain(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
}
