//go:build !linux

package ivr

import (
	"net"
	"time"
)

// giveUpAfter leaves it to TCP how long a silent connection lasts.
func giveUpAfter(net.Conn, time.Duration) {}
