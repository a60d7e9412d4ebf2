package store

import "golang.org/x/sys/unix"

// Room is the free space and the size of the disk under a directory, in bytes.
func Room(dir string) (free, size uint64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, err
	}
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize), nil
}

// Inodes returns how many files the disk under a directory can still have, and how many in all. Both are 0 if its
// file system has no fixed number.
func Inodes(dir string) (free, total uint64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, err
	}
	return s.Ffree, s.Files, nil
}
