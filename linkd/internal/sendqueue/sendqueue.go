package sendqueue

import "net"

// Length returns the number of unacknowledged bytes. known is false once the socket is closed.
type Length func() (bytes int, known bool)

// Of returns nil unless the connection is a TCP socket on Linux, or a simulated one that counts for itself.
func Of(nc net.Conn) Length {
	switch c := nc.(type) {
	case interface{ Unacknowledged() int }:
		return func() (int, bool) { return c.Unacknowledged(), true }
	case *net.TCPConn:
		return ofSocket(c)
	}
	return nil
}

// IsWindowClosed reports whether the written bytes wait only because the peer's receive window is full. The
// peer's TCP then responds, so the connection is intact. It is false unless nc is a TCP socket on Linux.
func IsWindowClosed(nc net.Conn) bool {
	tcp, ok := nc.(*net.TCPConn)
	return ok && isWindowClosed(tcp)
}
