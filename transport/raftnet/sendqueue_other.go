//go:build !linux

package raftnet

import (
	"net"
	"time"
)

// sendQueue cannot inspect TCP on this system.
func sendQueue(net.Conn) (lastAck time.Duration, queued bool) { return 0, false }
