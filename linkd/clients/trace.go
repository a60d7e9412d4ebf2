package clients

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/trace"
)

// traceOutput has the trace keep what was written to Out: as it is up to from, and behind that an event,
// by what the feed calls it. nil: there is none, and all is kept. Events of a protocol that can't write
// them anew are kept as they are, too.
func (c *Conn) traceOutput(from int, event *fsm.Record, hearers []Hearer) {
	if c.Trace == nil || event != nil && c.Trace.Protocol.Event == nil {
		return
	}
	if (from > c.kept || event == nil) && len(c.told) > 0 {
		c.Trace.Told(c.Session.Edition, c.told)
		c.told = c.told[:0]
	}
	if from > c.kept {
		c.Trace.Said(c.Out[c.kept:from])
	}
	c.kept = len(c.Out)
	if event == nil || len(c.Out) == from {
		return
	}
	for _, h := range hearers {
		c.told = trace.AppendTold(c.told, trace.Told{At: fsm.PositionOf(event.Position), Monitor: h.Monitor.Xref, State: h.State})
	}
}
