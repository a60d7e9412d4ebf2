package appserver

import (
	"bytes"
	"slices"
	"sync"

	"github.com/holdline/holdline/linkd/apps/appevent"
)

// merger lets the streams of several switches share one response. Their order among each other is
// that of their arrival, so each event's ID for resuming has the place of every switch.
type merger struct {
	mu     sync.Mutex // also guards the response
	places [][]byte   // by part; nil before its first event, unless it has resumed
}

// join makes a stream a part of the merger.
func (m *merger) join(t *stream) {
	t.merger, t.part = m, len(m.places)
	if m.places = append(m.places, nil); t.sent != (appevent.Cursor{}) {
		m.places[t.part] = []byte(t.sent.String())
	}
}

// relabel returns a part's frames with the places of all parts as their IDs. The caller holds mu.
func (m *merger) relabel(part int, frames []byte) (out []byte) {
	if len(m.places) <= 1 {
		return frames
	}
	for line := range bytes.Lines(frames) {
		if id, ok := bytes.CutPrefix(line, []byte("id: ")); ok {
			m.places[part] = bytes.TrimSuffix(id, []byte("\n"))
			known := slices.DeleteFunc(slices.Clone(m.places), func(place []byte) bool { return place == nil })
			line = slices.Concat([]byte("id: "), bytes.Join(known, []byte(appevent.CursorSeparator)), []byte("\n"))
		}
		out = append(out, line...)
	}
	return out
}
