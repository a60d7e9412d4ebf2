package silence

import (
	"crypto/tls"
	"net"
	"time"

	"github.com/holdline/holdline/linkd/internal/sendqueue"
)

// Socket is the driver's end of a connection.
type Socket struct {
	// Conn is the result of the link's Dial, with or without TLS.
	Conn net.Conn
	// Instance identifies the switch's process.
	Instance Instance
	// Behind reports whether a response may be waiting behind messages that the driver is still handling.
	Behind func() bool
	// TakesProbes reports whether the switch is known to respond to probes. Otherwise only a request may
	// end a silence, once the probe has arrived.
	TakesProbes func() bool
}

// Instance identifies a process by whichever field its protocol has. Both are zero if it has neither.
type Instance struct {
	ID string
	// Started is by this node's clock. A slow response makes it too late.
	Started time.Time
}

// startPrecision is how far two readings of one start time usually differ at most.
const startPrecision = 2 * time.Second

// replaces reports whether the process is known to be another than one that last responded at some time.
func (i Instance) replaces(earlier Instance, heard time.Time) bool {
	if i.Started.IsZero() {
		return i.ID != "" && i.ID != earlier.ID
	}
	return i.Started.After(heard) && i.Started.Sub(earlier.Started) > startPrecision
}

// sendQueue is what TCP knows of the bytes that were written.
type sendQueue int

const (
	// invisible applies in a tunnel, and on other systems than Linux.
	invisible sendQueue = iota
	acknowledged
	unacknowledged
)

// transport returns the connection below TLS.
func (s Socket) transport() net.Conn {
	if secure, ok := s.Conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return s.Conn
}

// reachesPeer is false if TCP's segments get no response. A closed receive window is a response.
func (s Socket) reachesPeer() bool {
	return s.sendQueue() != unacknowledged || sendqueue.IsWindowClosed(s.transport())
}

func (s Socket) sendQueue() sendQueue {
	length := sendqueue.Of(s.transport())
	if length == nil {
		return invisible
	}
	if n, known := length(); known && n == 0 {
		return acknowledged
	}
	return unacknowledged
}
