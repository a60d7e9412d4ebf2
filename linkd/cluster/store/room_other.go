//go:build !linux

package store

import "errors"

// Room isn't known here.
func Room(string) (free, size uint64, err error) { return 0, 0, errors.ErrUnsupported }

// Inodes isn't known here.
func Inodes(string) (free, total uint64, err error) { return 0, 0, errors.ErrUnsupported }
