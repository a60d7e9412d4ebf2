package clients

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// Answers and events that go out together are kept in their order, each once.
func TestKeep(t *testing.T) {
	ring := trace.New(1 << 20)
	c := &Conn{Trace: ring.Client(&trace.Protocol{Event: func(*fsm.Record, trace.Told, uint32) []byte { return nil }}, "pbx", "192.0.2.1:7")}
	c.Session.Edition = 6
	event := func(index uint64) {
		from := len(c.Out)
		c.Out = append(c.Out, "event"...)
		c.traceOutput(from, &fsmpb.Record{Position: &fsmpb.Position{Index: index, Offset: 2}}, []Hearer{{&Monitor{Xref: 7}, fsmpb.ConnectionState_HOLD}, {&Monitor{Xref: 300}, 0}})
	}
	flush := func() {
		c.traceOutput(len(c.Out), nil, nil)
		c.Out, c.batch.trace.recorded = c.Out[:0], 0
	}
	c.Out = append(c.Out, "answer 1"...)
	event(1)
	event(1 << 40)
	c.Out = append(c.Out, "answer 2"...)
	event(3)
	flush()
	c.traceOutput(0, &fsmpb.Record{}, nil) // which nobody hears
	c.Out = append(c.Out, "answer 3"...)
	flush()
	flush()
	var got []string
	ring.After(trace.Place{}, time.Time{}, func(r trace.Record) bool {
		if !r.Events {
			got = append(got, string(r.Octets))
			return true
		}
		r.Told(func(e trace.Told, edition uint32) {
			got = append(got, fmt.Sprintf("%v for %d %s %d", e.At, e.Monitor, e.State, edition))
		})
		return true
	})
	want := []string{
		"answer 1", "1.2 for 7 HOLD 6", "1.2 for 300 NULL 6", "1099511627776.2 for 7 HOLD 6", "1099511627776.2 for 300 NULL 6",
		"answer 2", "3.2 for 7 HOLD 6", "3.2 for 300 NULL 6", "answer 3",
	}
	if !slices.Equal(got, want) {
		t.Errorf("kept %q, want %q", got, want)
	}
}
