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

func isWindowClosed(tcp *net.TCPConn) (closed bool) {
	queued, known := ofSocket(tcp)()
	raw, err := tcp.SyscallConn()
	if !known || err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // it fails only for a closed socket
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		closed = err == nil && int(info.Snd_wnd) < queued && hasResponded(info)
	})
	return closed
}

// hasResponded reports whether the peer has acknowledged the last segment and the last window probe, even if it has
// taken no byte of them.
func hasResponded(info *unix.TCPInfo) bool {
	return info.Probes == 0 && info.Last_ack_recv <= info.Last_data_sent
}
