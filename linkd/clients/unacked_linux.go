package clients

import (
	"net"

	"golang.org/x/sys/unix"
)

// unackedOfTCP gives a function that asks TCP how many of the octets written to a
// connection the peer hasn't acknowledged. They die with this process's socket,
// so their events count as not delivered.
func unackedOfTCP(nc net.Conn) func() (int, bool) {
	nc, _ = socketOf(nc) // TLS has a little more to write, which counts as not arrived
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return func() (int, bool) { return 0, true }
	}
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
