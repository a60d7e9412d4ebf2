//go:build !linux

package raftnet

import "net"

// retransmitEvenly cannot change TCP's backoff on this system.
func retransmitEvenly(*net.TCPConn) {}
