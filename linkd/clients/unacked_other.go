//go:build !linux

package clients

import "net"

// unackedOfTCP gives a function that can't tell: what is written counts as
// delivered.
func unackedOfTCP(net.Conn) func() (int, bool) { return func() (int, bool) { return 0, true } }
