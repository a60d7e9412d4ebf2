package esl

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"
	"time"
)

// Event has the decoded headers of an event or of a channel's dump.
type Event map[string]string

// Body is the key of an event's body.
const Body = "_body"

// maxValue is the length at which a value or a body is cut.
const maxValue = 1 << 10

// Headers is a set of header names. Each is its own value, so that all events share the strings.
type Headers map[string]string

// NewHeaders returns the set of some names and of those that this package interprets.
func NewHeaders(names ...string) Headers {
	set := make(Headers)
	for _, name := range append([]string{"Event-Name", "Event-Subclass", "Core-UUID", "Event-Sequence", "Event-Date-Timestamp", fenceHeader, tagsHeader, jobHeader}, names...) {
		set[name] = name
	}
	return set
}

// Parse reads an event in the plain format, and keeps only the headers of the set. Most events carry
// every channel variable, secrets included.
func (h Headers) Parse(text []byte) Event {
	e := make(Event)
	for len(text) > 0 {
		var line []byte
		if line, text, _ = bytes.Cut(text, []byte("\n")); len(line) == 0 {
			break
		}
		name, value, _ := bytes.Cut(line, []byte(": "))
		if key, ok := h[string(name)]; ok && string(value) != "_undef_" {
			if key != tagsHeader {
				value = value[:min(len(value), 3*maxValue)]
			}
			e[key] = unescape(value)
		}
	}
	if h[Body] != "" && len(text) > 0 {
		e[Body] = string(text[:min(len(text), maxValue)])
	}
	return e
}

// unescape decodes percent-encoding, and keeps a percent sign that starts no escape.
func unescape(value []byte) string {
	plain := make([]byte, 0, len(value))
	for i := 0; i < len(value); i++ {
		b := [1]byte{value[i]}
		if value[i] == '%' && i+2 < len(value) {
			if _, err := hex.Decode(b[:], value[i+1:i+3]); err == nil {
				i += 2
			}
		}
		plain = append(plain, b[0])
	}
	return string(plain)
}

// Name returns the subclass of a custom event, and the name of any other.
func (e Event) Name() string { return cmp.Or(e["Event-Subclass"], e["Event-Name"]) }

// ID identifies the event on every connection and across restarts of the server.
func (e Event) ID() string { return e["Core-UUID"] + "/" + e["Event-Sequence"] }

// Sequence returns the event's number. It orders the events of one channel, which can arrive in
// another order.
func (e Event) Sequence() int64 {
	n, _ := strconv.ParseInt(e["Event-Sequence"], 10, 64) // a missing number is the lowest
	return n
}

// Time returns when the server made the event, by a coarse clock; zero if it has no timestamp.
func (e Event) Time() time.Time {
	micros, err := strconv.ParseInt(e["Event-Date-Timestamp"], 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMicro(micros)
}

// Interest selects the events with a name, as [Event.Name] has it. If Header is set, it selects only
// those in which that header has one of Values.
type Interest struct {
	Name, Header string
	Values       []string
}

func (i Interest) matches(e Event) bool {
	return e.Name() == i.Name && (i.Header == "" || slices.Contains(i.Values, e[i.Header]))
}
