//go:build !unix

package process

import "io"

// ActAsOwner does nothing on this system.
func ActAsOwner(string, bool, io.Writer) error { return nil }
