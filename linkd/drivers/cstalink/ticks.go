package cstalink

import (
	"io"
	"net"
	"sync/atomic"
	"time"
)

// Waking for an event costs a standby more than handling it, and no client waits for that copy. So a
// standby reads at fixed times, which all links of a node share.

const (
	// readTick is the time between two such reads. It is also how late a standby may date an event.
	readTick = 50 * time.Millisecond
	// tickBytes is how much may arrive within a tick before the connection is read without pauses. It is
	// well below a socket's buffer, so the switch never waits for a standby.
	tickBytes = 32 << 10
	// blockedRead is the time from which a read has certainly waited for its data.
	blockedRead = time.Millisecond
)

// tickedReader reads a connection, and pauses until the next tick while nothing on it is urgent.
type tickedReader struct {
	from io.Reader
	// expectsResponse reports whether a request is outstanding.
	expectsResponse func() bool
	closed          <-chan struct{}

	enabled atomic.Bool
	wake    chan struct{} // one slot: a pause may no longer be allowed

	// The reading goroutine owns the rest.

	// deferred is true if the last read ended with an event that was only buffered.
	deferred bool
	// drained is true if the last read left nothing older behind.
	drained bool
	// received counts the bytes that were read in the tick that ends at tickEnd.
	received int
	tickEnd  time.Time
}

func (r *tickedReader) Read(b []byte) (int, error) {
	if r.deferred && r.drained && r.received < tickBytes {
		r.pause()
	}
	r.deferred = false
	began := time.Now()
	n, err := r.from.Read(b)
	now := time.Now()
	// A socket returns all that it has, but TLS only one record.
	_, isSocket := r.from.(*net.TCPConn)
	r.drained = isSocket && n < len(b) || now.Sub(began) >= blockedRead
	if !now.Before(r.tickEnd) {
		r.received = 0
		r.tickEnd = now.Add(readTick - time.Duration(now.UnixNano())%readTick) // keeps the monotonic reading
	}
	r.received += n
	return n, err
}

func (r *tickedReader) pause() {
	for r.enabled.Load() && !r.expectsResponse() {
		select {
		case <-r.wake:
		case <-time.After(time.Until(r.tickEnd)):
			return
		case <-r.closed:
			return
		}
	}
}

// reconsider ends a pause that is no longer allowed.
func (r *tickedReader) reconsider() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// ReadOnTicks allows the connection to read events up to 50 ms late while its sink only buffers them.
// Turning that off takes effect at once. Responses are never delayed.
func (c *Conn) ReadOnTicks(on bool) {
	c.reader.enabled.Store(on)
	c.reader.reconsider()
}
