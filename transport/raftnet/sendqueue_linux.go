package raftnet

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// sendQueue reports whether TCP holds data that the peer has yet to acknowledge, and the age of
// the peer's last acknowledgement. queued is false if that is unknown.
func sendQueue(c net.Conn) (lastAck time.Duration, queued bool) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return 0, false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Control(func(fd uintptr) { // fails on a closed connection, which queues nothing
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			lastAck, queued = time.Duration(info.Last_ack_recv)*time.Millisecond, info.Unacked > 0 || info.Notsent_bytes > 0
		}
	})
	return lastAck, queued
}
