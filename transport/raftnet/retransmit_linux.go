package raftnet

import (
	"net"

	"golang.org/x/sys/unix"
)

// retransmitEvenly keeps TCP from doubling the time between its first retransmissions, while few packets
// are in flight. After an outage of 0.7 s, a connection otherwise stays silent until 1.4 s.
func retransmitEvenly(c *net.TCPConn) {
	raw, err := c.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { // best effort: the connection also works without it
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_THIN_LINEAR_TIMEOUTS, 1)
	})
}
