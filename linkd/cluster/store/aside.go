package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	bbolterrors "go.etcd.io/bbolt/errors"
)

// Data that a node can't go on with are set aside, never deleted: nobody knows yet whether
// they are the last that there are.

const (
	asidePrefix  = "aside-"
	condemnation = "set-aside-at-next-start"
)

// ErrDamaged: the data can't be read, though the disk answers.
var ErrDamaged = errors.New("the data is damaged")

// damaged adds what to do, and ErrDamaged unless it is the system that refuses.
func damaged(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w (free disk space)", err)
	}
	if errors.As(err, new(syscall.Errno)) || errors.Is(err, bbolterrors.ErrTimeout) { // another program has it locked
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// Condemn notes why a directory's data are not to be gone on with.
func Condemn(dir, why string) error {
	note, err := os.CreateTemp(dir, condemnation+".*")
	if err != nil {
		return withOwnerRemedy(dir, err)
	}
	defer os.Remove(note.Name())
	_, err = note.WriteString(why + "\n")
	// The node may run as another user, and an earlier note may be another user's.
	if err := errors.Join(err, note.Chmod(0o644), note.Sync(), note.Close()); err != nil {
		return err
	}
	if err := os.Rename(note.Name(), filepath.Join(dir, condemnation)); err != nil {
		return err
	}
	return syncDir(dir)
}

// Pardon undoes Condemn.
func Pardon(dir string) error {
	if err := os.Remove(filepath.Join(dir, condemnation)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// Condemned tells why; empty: they are fine.
func Condemned(dir string) string {
	why, err := os.ReadFile(filepath.Join(dir, condemnation))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(why))
}

// SetAside moves all data in a directory into a new one in it, and tells which. What is
// opened there next is an empty disk that joins a cluster, and forms none.
func SetAside(dir string) (_ string, err error) {
	lock, err := lockDir(dir)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	to, err := newAsideDir(dir, time.Now())
	if err != nil {
		return "", err
	}
	for _, name := range []string{fileName, walDir, "snapshots", acknowledgedFile, condemnation} { // without its votes a disk is blank, whatever else is left
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(to, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("set the data in %s aside: %w", dir, err)
		}
	}
	return to, errors.Join(syncDir(to), syncDir(dir))
}

func asideDirs(dir string) []string {
	all, _ := filepath.Glob(filepath.Join(dir, asidePrefix+"*"))
	return all
}

// LastAside is when data were last set aside in a directory; zero: never. A renamed directory does not count.
func LastAside(dir string) (last time.Time) {
	for _, name := range asideDirs(dir) {
		if at, err := time.Parse("20060102-150405", strings.TrimPrefix(filepath.Base(name), asidePrefix)); err == nil && at.After(last) {
			last = at
		}
	}
	return last
}

// newAsideDir creates a directory that is named after the first unused second from at.
func newAsideDir(dir string, at time.Time) (string, error) {
	for ; ; at = at.Add(time.Second) {
		to := filepath.Join(dir, asidePrefix+at.UTC().Format("20060102-150405"))
		if err := os.Mkdir(to, 0o700); !errors.Is(err, os.ErrExist) {
			return to, err
		}
	}
}
