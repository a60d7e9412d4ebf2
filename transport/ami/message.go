package ami

import (
	"strconv"
	"strings"
	"time"
)

// Header is one line of a message.
type Header struct{ Key, Value string }

// Message is an event or a response, as Asterisk wrote it. Its strings are parts of one: who
// keeps one of them for long clones it.
type Message struct{ Headers []Header }

// Event is the event's name; empty if the message is a response. OriginateResponse has a header
// Response as well, so that only the first one counts.
func (m *Message) Event() string { return m.first("Event") }

// Response is Success, Error or Goodbye; empty if the message is an event.
func (m *Message) Response() string { return m.first("Response") }

func (m *Message) first(key string) string {
	if len(m.Headers) > 0 && (m.Headers[0].Key == key || strings.EqualFold(m.Headers[0].Key, key)) {
		return m.Headers[0].Value
	}
	return ""
}

// Get is the value of the first header of that name, whatever its case: Asterisk writes
// DestUniqueId and DestUniqueid. Empty if there is none, or if it says that it isn't known.
func (m *Message) Get(key string) string {
	for _, h := range m.Headers {
		if mayEqual(h.Key, key) && (h.Key == key || strings.EqualFold(h.Key, key)) {
			if h.Value == unknown {
				return ""
			}
			return h.Value
		}
	}
	return ""
}

// mayEqual is a quick test for two ASCII names, by their length and their middle letter in either case.
func mayEqual(a, b string) bool {
	const lowerCase = 0x20
	return len(a) == len(b) && (a == "" || a[len(a)/2]|lowerCase == b[len(a)/2]|lowerCase)
}

// unknown stands where Asterisk has no value for a header of a channel.
const unknown = "<unknown>"

// Int is Get as a number; 0 if it is none.
func (m *Message) Int(key string) int {
	n, err := strconv.Atoi(m.Get(key))
	if err != nil {
		return 0
	}
	return n
}

// Time is when Asterisk made the event, to the microsecond; zero without timestampevents. Two
// events never have the same text.
func (m *Message) Time() time.Time {
	seconds, micros, ok := strings.Cut(m.Get("Timestamp"), ".")
	s, err := strconv.ParseInt(seconds, 10, 64)
	if !ok || err != nil || len(micros) != 6 {
		return time.Time{}
	}
	us, err := strconv.ParseInt(micros, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(s, us*1000)
}
