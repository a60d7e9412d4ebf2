//go:build !linux

package process

// ResetSockets is left to the end of the process.
func ResetSockets() {}
