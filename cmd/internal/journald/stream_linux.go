package journald

import (
	"fmt"
	"os"
	"syscall"
)

// streamID writes a file's device and inode as JOURNAL_STREAM does.
func streamID(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
