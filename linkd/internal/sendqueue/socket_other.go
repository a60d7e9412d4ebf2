//go:build !linux

package sendqueue

import "net"

func ofSocket(*net.TCPConn) Length { return nil }

func isWindowClosed(*net.TCPConn) bool { return false }
