//go:build !unix

package process

import (
	"io"
	"os"
)

// ActAsOwner does nothing on this system.
func ActAsOwner(string, bool, io.Writer) error { return nil }

// FileOwner knows no owner on this system.
func FileOwner(os.FileInfo) (uid, gid int, known bool) { return 0, 0, false }
