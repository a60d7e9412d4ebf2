package clients

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// outputTrace is how much of Conn.Out the trace has. Most events are traced as their feed positions, which
// is cheaper than a copy of their bytes.
type outputTrace struct {
	// recorded is the length of the start of Conn.Out that is in the trace or in events.
	recorded int
	// events are the encoded trace.Told at the end of that part, which the trace does not have yet.
	events []byte
}

// traceOutput traces Out. The bytes after from are one event, which is traced by its position if the protocol
// can encode it again. A nil event completes the trace of the batch.
func (c *Conn) traceOutput(from int, event *fsm.Record, hearers []Hearer) {
	if c.Trace == nil || event != nil && c.Trace.Protocol.Event == nil {
		return
	}
	t := &c.batch.trace
	if (from > t.recorded || event == nil) && len(t.events) > 0 {
		c.Trace.Told(c.Session.Edition, t.events)
		t.events = t.events[:0]
	}
	if from > t.recorded {
		c.Trace.Said(c.Out[t.recorded:from])
	}
	t.recorded = len(c.Out)
	if event == nil || len(c.Out) == from {
		return
	}
	for _, h := range hearers {
		t.events = trace.AppendTold(t.events, trace.Told{At: fsm.PositionOf(event.Position), Monitor: h.Monitor.Xref, State: h.State})
	}
}
