package raftnet

import (
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// slowestLine is the rate, in bytes per second, at which a request is assumed to travel where TCP
// cannot report its progress, as behind a proxy.
const slowestLine = 16_000

// patientConn is the TCP connection of a dialled Raft stream. Raft gives each request a fixed time
// whatever its size, so on a slow line the same large request would time out for ever. Here a
// deadline is extended while the request is still travelling. This is done below TLS, which does
// not survive a write timeout.
type patientConn struct {
	net.Conn
	timeout    atomic.Int64 // of the last deadline that was set, in ns; not positive: no extension
	unanswered atomic.Int64 // bytes written since the last response or extension
}

func (c *patientConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if n > 0 {
			c.unanswered.Store(0)
		}
		if n > 0 || !c.extend(err) {
			return n, err
		}
	}
}

func (c *patientConn) Write(b []byte) (sent int, err error) {
	for {
		n, err := c.Conn.Write(b[sent:])
		c.unanswered.Add(int64(n))
		if sent += n; !c.extend(err) {
			return sent, err
		}
	}
}

// extend moves both deadlines if err is a timeout that came too early, and reports whether it did.
func (c *patientConn) extend(err error) bool {
	timeout := time.Duration(c.timeout.Load())
	if timeout <= 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	var more time.Duration
	if lastAck, queued := sendQueue(c.Conn); queued {
		more = timeout - lastAck
	} else {
		more = time.Duration(c.unanswered.Swap(0)) * (time.Second / slowestLine)
	}
	return more > 0 && c.Conn.SetDeadline(time.Now().Add(more)) == nil
}

func (c *patientConn) SetDeadline(t time.Time) error {
	c.timeout.Store(int64(time.Until(t)))
	return c.Conn.SetDeadline(t)
}

func (c *patientConn) SetReadDeadline(t time.Time) error {
	c.timeout.Store(int64(time.Until(t)))
	return c.Conn.SetReadDeadline(t)
}

func (c *patientConn) SetWriteDeadline(t time.Time) error {
	c.timeout.Store(int64(time.Until(t)))
	return c.Conn.SetWriteDeadline(t)
}

// transferring reports whether a connection has data to send, and its peer has acknowledged some
// within the given time.
func (c *conn) transferring(within time.Duration) bool {
	lastAck, queued := sendQueue(c.raw)
	return queued && lastAck < within
}
