// Package loopback reserves loopback ports that a test or a drill opens later, opens again, or
// needs to stay closed.
//
// A port found by listening on port 0 and closing it can go to any other socket in between.
// Reserved ports are below the range that systems assign, and each is locked by a listener on the
// next port, so this package never gives one out twice, even across processes.
package loopback
