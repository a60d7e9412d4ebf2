package process

import (
	"syscall"
	"unsafe"
)

// unused is how many file numbers in a row that are not open end the search for sockets:
// the lowest free one is always given out first.
const unused = 1 << 13

// ResetSockets closes every listener of this process and resets its connections, whoever
// opened them: connecting a TCP socket to nothing does both. What was written and not
// sent is gone, so that no request reaches a switch behind a successor's.
func ResetSockets() {
	nothing := syscall.RawSockaddr{Family: syscall.AF_UNSPEC}
	for fd, closed := uintptr(3), 0; closed < unused; fd++ { // not the log, which may be a socket
		_, _, err := syscall.RawSyscall(syscall.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&nothing)), unsafe.Sizeof(nothing))
		if closed++; err != syscall.EBADF {
			closed = 0
		}
	}
}
