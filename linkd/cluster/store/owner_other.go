//go:build !unix

package store

// Writable cannot tell on this system.
func Writable(string) error { return nil }
