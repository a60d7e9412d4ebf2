package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/migrate"
)

// LogStore names what holds the Raft log. The vote is in bbolt in any case.
type LogStore string

const (
	// WAL is hashicorp/raft-wal: segment files that are only appended to, one
	// sync a write. The default.
	WAL LogStore = "wal"
	// Bolt is hashicorp/raft-boltdb: one file that never shrinks, two syncs a
	// write.
	Bolt LogStore = "bolt"
)

const (
	walDir = "wal"
	// moveBatch is how many octets of entries go into one write while a log is
	// moved into segment files.
	moveBatch = 1 << 20
)

// openLogs opens the log of a data directory in the store that is wanted. Where
// the other one holds it, it is moved first. While entries are in bbolt they are
// the log, so that a move which was cut short starts again: a move out of bbolt
// deletes them last, and a move into it is one transaction.
func openLogs(dir string, bolt *raftboltdb.BoltStore, opts Options) (_ raft.LogStore, _ io.Closer, err error) {
	want, log := opts.Logs, opts.Logger
	at := filepath.Join(dir, walDir)
	last, err := bolt.LastIndex()
	if err != nil {
		return nil, nil, fmt.Errorf("read the Raft log in %s: %w", fileName, err)
	}
	inBolt := last > 0
	if inBolt {
		if err := removeAll(dir, at); err != nil {
			return nil, nil, err
		}
	}
	if _, err := os.Stat(at); want == Bolt && errors.Is(err, os.ErrNotExist) {
		return bolt, io.NopCloser(nil), nil
	}
	files, err := openWAL(dir, at, opts)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			files.Close()
		}
	}()
	switch {
	case want == Bolt:
		log.Info("moving the Raft log", "from", at, "to", fileName)
		// All of it in one batch: one transaction.
		if err := move(bolt, files, math.MaxInt); err != nil {
			return nil, nil, fmt.Errorf("move the Raft log from %s to %s: %w", at, fileName, err)
		}
		if err := files.Close(); err != nil {
			return nil, nil, fmt.Errorf("close the Raft log in %s: %w", at, err)
		}
		return bolt, io.NopCloser(nil), removeAll(dir, at)
	case inBolt:
		log.Info("moving the Raft log", "from", fileName, "to", at)
		if err := move(files, bolt, moveBatch); err != nil {
			return nil, nil, fmt.Errorf("move the Raft log from %s to %s: %w", fileName, at, err)
		}
		if err := bolt.DeleteRange(0, last); err != nil {
			return nil, nil, fmt.Errorf("delete the Raft log in %s after moving it to %s: %w", fileName, at, err)
		}
	}
	return files, files, nil
}

// segments is a log in segment files. raft-wal itself still reads entries of its last segment that are deleted: a
// node that joins would be brought the log from its beginning, entry by entry, instead of a snapshot.
type segments struct{ *wal.WAL }

func (s segments) GetLog(index uint64, log *raft.Log) error {
	if first, err := s.FirstIndex(); err != nil || index < first {
		return cmp.Or(err, raft.ErrLogNotFound)
	}
	return s.WAL.GetLog(index, log)
}

func openWAL(dir, at string, opts Options) (segments, error) {
	if err := os.Mkdir(at, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return segments{}, err
	}
	if err := syncDir(dir); err != nil { // the new name must survive a loss of power
		return segments{}, err
	}
	if err := mendTail(at); err != nil {
		return segments{}, unopened(at, err)
	}
	w, err := wal.Open(at, wal.WithLogger(opts.Logger.Named("wal")), wal.WithSegmentSize(opts.SegmentBytes))
	if err != nil {
		return segments{}, unopened(at, err)
	}
	return segments{w}, nil
}

func unopened(at string, err error) error {
	return fmt.Errorf("open the Raft log in %s: %w", at, damaged(err))
}

// move copies a log that may be empty.
func move(to, from raft.LogStore, batch int) error {
	last, err := from.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	return migrate.CopyLogs(context.Background(), to, from, batch, nil)
}

func removeAll(dir, at string) error {
	if err := os.RemoveAll(at); err != nil {
		return err
	}
	return syncDir(dir)
}
