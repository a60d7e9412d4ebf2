package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"
)

// Contents is what Inspect finds in a data directory.
type Contents struct {
	Running bool   // a process has it open
	Used    bool   // its node has been in a cluster
	Node    string // that it belongs to; empty: none, or unknown
	Joined  bool   // a leader has admitted its node
	Edge    bool   // its node is an edge
}

// Inspect looks at a data directory without changing it. It fails if this process could not open
// the directory. One that does not exist is unused.
func Inspect(dir string) (c Contents, err error) {
	if info, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return c, nil
	} else if err != nil {
		return c, err
	} else if !info.IsDir() {
		return c, fmt.Errorf("%s is not a directory", dir)
	}
	segments, _ := filepath.Glob(filepath.Join(dir, walDir, "*"))
	for _, name := range []string{".", "lock", fileName, acknowledgedFile, "snapshots", walDir} {
		segments = append(segments, filepath.Join(dir, name))
	}
	for _, path := range segments {
		if err := Writable(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return c, withOwnerRemedy(dir, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, fileName)); err == nil {
		c = inspectVotes(filepath.Join(dir, fileName))
	}
	c.Used = c.Used || len(asideDirs(dir)) > 0
	return c, nil
}

// inspectVotes counts a damaged file as used: its node starts, and rejoins.
func inspectVotes(path string) (c Contents) {
	c.Used = true
	defer func() { _ = recover() }() // bbolt panics on a corrupt page
	bolt, err := openReadOnly(path)
	if err != nil {
		c.Running = errors.Is(err, bbolterrors.ErrTimeout)
		return c
	}
	defer bolt.Close()
	node, _ := bolt.Get([]byte(keyNode))
	role, _ := bolt.Get([]byte(keyRole))
	verdict, _ := bolt.Get([]byte(keyVerdict))
	_, err = bolt.Get([]byte("CurrentTerm"))
	return Contents{Used: !errors.Is(err, raftboltdb.ErrKeyNotFound), Node: string(node), Joined: len(verdict) > 0, Edge: string(role) == roleEdge}
}

func openReadOnly(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: time.Millisecond}})
}

func withOwnerRemedy(dir string, err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run this as the owner of %s or with sudo; everything in it must belong to the user that runs linkd (chown -R)", err, dir)
	}
	return err
}
