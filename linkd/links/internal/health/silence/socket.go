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
	// Started is by the switch's own clock.
	Started time.Time
}

// startPrecision is how far two readings of one start time can differ.
const startPrecision = 2 * time.Second

// replaces reports whether the process is known to be another than an earlier one.
func (i Instance) replaces(earlier Instance) bool {
	if i.Started.IsZero() || earlier.Started.IsZero() {
		return i.ID != "" && i.ID != earlier.ID
	}
	return i.Started.Sub(earlier.Started).Abs() > startPrecision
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
