package raftnet

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBothEndsRetransmitEvenly(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dial := func() (net.Conn, error) { return net.Dial("tcp", l.Addr().String()) }
	for i, open := range []func() (net.Conn, error){dial, l.Accept} {
		c, err := open()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		keepOpen(c)
		raw, err := c.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		var linear int
		_ = raw.Control(func(fd uintptr) {
			linear, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_THIN_LINEAR_TIMEOUTS)
		})
		if linear != 1 {
			t.Errorf("end %d backs off exponentially: %v", i, err)
		}
	}
}
