package ivr

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// giveUpAfter has TCP end a connection whose far end has acknowledged nothing for so long: else a
// host that lost its power would keep its DNs in service for a quarter of an hour.
func giveUpAfter(c net.Conn, d time.Duration) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d.Milliseconds())) // multipath TCP has none
		})
	}
}
