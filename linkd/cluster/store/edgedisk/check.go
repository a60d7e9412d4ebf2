package edgedisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/holdline/holdline/linkd/cluster/store"
)

const (
	// timeLimit is below the time after which a running node's disk counts as stalled.
	timeLimit = 2 * time.Second
	// minRoom is one segment of the Raft log. With less, the edge would exit again.
	minRoom  = 64 << 20
	testFile = "write-test"
)

var errStalled = fmt.Errorf("the disk has not responded within %s", timeLimit)

// Check returns why the disk under a data directory cannot be used, or nil. It leaves mistakes in the
// configuration, such as a missing permission, to store.Open.
func Check(dir string) error {
	err := Timed(func() error { return tryWrite(dir) })
	if IsFault(err) {
		return err
	}
	return nil
}

// IsFault reports whether an error means that a disk is full, stalled or broken.
func IsFault(err error) bool {
	faults := []error{errStalled, syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS}
	return slices.ContainsFunc(faults, func(fault error) bool { return errors.Is(err, fault) })
}

// Timed runs a disk operation, and fails if it stalls. The operation then continues, because the kernel
// cannot cancel it.
func Timed(operation func() error) error {
	select {
	case err := <-begin(operation):
		return err
	case <-time.After(timeLimit):
		return errStalled
	}
}

func begin(operation func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- operation() }()
	return result
}

func tryWrite(dir string) error {
	free, _, err := store.Room(dir)
	if err == nil && free < minRoom {
		return fmt.Errorf("%d MiB are free: %w", free>>20, syscall.ENOSPC)
	}
	f, err := os.OpenFile(filepath.Join(dir, testFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(testFile)
	return errors.Join(err, f.Sync(), f.Close())
}
