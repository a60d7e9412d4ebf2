package sendqueue

import (
	"net"

	"golang.org/x/sys/unix"
)

func ofSocket(tcp *net.TCPConn) Length {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return func() (int, bool) { return 0, false }
	}
	return func() (n int, known bool) {
		err := raw.Control(func(fd uintptr) {
			var err error
			n, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
			known = err == nil
		})
		return n, known && err == nil
	}
}
