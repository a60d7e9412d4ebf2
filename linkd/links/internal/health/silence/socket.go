package silence

import (
	"crypto/tls"
	"net"

	"github.com/holdline/holdline/linkd/internal/sendqueue"
)

// Socket is the driver's end of a connection.
type Socket struct {
	// Conn is the result of the link's Dial, with or without TLS.
	Conn net.Conn
	// Instance identifies the switch's process; empty: the protocol does not.
	Instance string
	// Behind reports whether a response may be waiting behind messages that the driver is still handling.
	Behind func() bool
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
