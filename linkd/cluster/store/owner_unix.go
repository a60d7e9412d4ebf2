//go:build unix

package store

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Owner returns the user and group that own a directory's data, or the directory if it has none.
// sole reports that it has data, and no file of another user.
func Owner(dir string) (uid, gid int, sole bool, err error) {
	info, err := os.Stat(filepath.Join(dir, fileName))
	if sole = err == nil; !sole {
		if info, err = os.Stat(dir); err != nil {
			return 0, 0, false, err
		}
	}
	owner := info.Sys().(*syscall.Stat_t)
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." || name == "lost+found" || name == condemnation {
			return nil
		}
		if info, err := e.Info(); err == nil && info.Sys().(*syscall.Stat_t).Uid != owner.Uid {
			sole = false
		}
		return nil
	})
	return int(owner.Uid), int(owner.Gid), sole, nil
}

// Writable fails unless this process may read and write a file or directory.
func Writable(path string) error {
	if err := unix.Access(path, unix.R_OK|unix.W_OK); err != nil {
		return &fs.PathError{Op: "write", Path: path, Err: err}
	}
	return nil
}
