//go:build !linux

package process

// HugePages does nothing on this system.
func HugePages() error { return nil }
