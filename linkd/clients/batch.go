package clients

import "github.com/holdline/holdline/fsm"

// batch describes Conn.Out, the output since the last Flush.
type batch struct {
	// offset counts the bytes of all earlier batches.
	offset uint64
	// marks tie places in the output to feed positions, in ascending order.
	marks []mark
	// events counts the batch's events, and responses its other messages that a replay would repeat.
	events, responses int
	// eventBytes is the size of those events.
	eventBytes int
	trace      outputTrace
}

func (b *batch) countEvents(n, size int) {
	b.events += n
	b.eventBytes += size
}

func (b *batch) countResponse() { b.responses++ }

// mark notes that the batch's first size bytes complete the records up to a position.
func (b *batch) mark(size int, at fsm.Position) {
	off := b.offset + uint64(size)
	if n := len(b.marks); n > 0 && b.marks[n-1].off == off {
		b.marks[n-1].at = at
	} else if size > 0 {
		b.marks = append(b.marks, mark{off, at})
	}
}

// next ends a batch of size bytes, and keeps its buffers for the next.
func (b *batch) next(size int) {
	b.offset += uint64(size)
	b.marks = b.marks[:0]
	b.events, b.responses, b.eventBytes, b.trace.recorded = 0, 0, 0, 0
}

// advance moves the session's position to the last record that was read, if the ledger allows it.
func (c *Conn) advance() bool { return c.ledger.Advance(c.feed.at, c.Leaving) }

// mark lets the last record that was read count as delivered once the output so far has arrived.
func (c *Conn) mark() {
	if c.advance() {
		c.batch.mark(len(c.Out), c.ledger.Position())
	}
}

// Flush passes Out to the writer.
func (c *Conn) Flush() {
	s, b := &c.Session, &c.batch
	c.advance()
	c.confirmations.reach(c.ledger.Position())
	s.joinProgress()
	c.traceOutput(len(c.Out), nil, nil)
	c.out.push(c.Out, b.marks, c.ledger.Position())
	if n := b.events + b.responses; n > 0 {
		c.Count.events.Add(float64(b.events))
		c.reportSent(n, b.responses == 0 && b.eventBytes == len(c.Out))
	}
	b.next(len(c.Out))
	c.Out = c.Out[:0]
	if cap(c.Out) > bufferKept {
		c.Out = nil
	}
}

// Alone gives the output of send a write of its own. Some clients expect one message per read during their
// handshake.
func (c *Conn) Alone(send func()) {
	c.Flush()
	c.out.cut()
	send()
	c.Flush()
	c.out.cut()
}

// unwritten returns the number of bytes of output that the socket has not accepted yet.
func (c *Conn) unwritten() int { return len(c.Out) + c.out.pending() }

// paused reports whether the feed must wait for the client to read.
func (c *Conn) paused() bool { return c.unwritten() > min(pauseAt, c.l.o.QueueBytes/2) }
