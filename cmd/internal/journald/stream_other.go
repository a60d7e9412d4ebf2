//go:build !linux

package journald

import "os"

func streamID(*os.File) string { return "" }
