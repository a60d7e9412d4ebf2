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
	// Sharers returns the Watches of all links that use the socket; nil: only one does.
	Sharers func() []*Watch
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

func (s Socket) sendQueue() sendQueue {
	nc := s.Conn
	if secure, ok := nc.(*tls.Conn); ok {
		nc = secure.NetConn()
	}
	length := sendqueue.Of(nc)
	if length == nil {
		return invisible
	}
	if n, known := length(); known && n == 0 {
		return acknowledged
	}
	return unacknowledged
}
