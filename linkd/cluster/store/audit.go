package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// audit checks at start that the snapshots and the log together hold a complete history,
// before Raft votes with it. It discards entries that the newest snapshot makes obsolete
// if they are corrupt or conflict with it, and fails with ErrDamaged for any other defect.
func audit(dir string, logs raft.LogStore, snaps raft.SnapshotStore, log hclog.Logger) error {
	base, corrupt, err := usableSnapshot(snaps)
	if err != nil {
		return err
	}
	first, err := logs.FirstIndex()
	if err != nil {
		return damaged(err)
	}
	last, err := logs.LastIndex()
	if err != nil {
		return damaged(err)
	}
	for _, bad := range corrupt {
		if bad.Index > base.Index && (last < bad.Index || first > base.Index+1) {
			return damaged(fmt.Errorf("snapshot %s is corrupt, and the Raft log cannot replace it", bad.ID))
		}
		// Raft would try to send it to followers, again and again.
		log.Warn("discarding a corrupt Raft snapshot that the log replaces", "id", bad.ID)
		if err := os.RemoveAll(filepath.Join(dir, "snapshots", bad.ID)); err != nil {
			return err
		}
	}
	if last == 0 {
		return nil
	}
	if first > last { // raft-wal has dropped a segment's entries from a corrupt one that was compacted
		return damaged(fmt.Errorf("the Raft log starts at entry %d and ends at entry %d", first, last))
	}
	// Raft stores a received snapshot first and empties the log afterwards. After a crash
	// in between, the next append would leave a gap, or follow entries of another history.
	var l raft.Log
	if last < base.Index || first <= base.Index && readEntry(logs, base.Index, &l) == nil && l.Term != base.Term {
		log.Info("discarding a Raft log that predates the installed snapshot", "last", last, "snapshot", base.Index)
		return logs.DeleteRange(first, last)
	}
	for index := last; index >= max(first, 1); index-- {
		err := readEntry(logs, index, &l)
		switch {
		case err == nil:
		case index > base.Index:
			return fmt.Errorf("%w: read log entry %d: %w", ErrDamaged, index, err) // a bad sector, too
		case errors.Is(err, raft.ErrLogNotFound): // earlier releases left a gap in bbolt
			log.Info("discarding a Raft log that predates the installed snapshot", "last", index, "snapshot", base.Index)
			return logs.DeleteRange(first, index)
		default:
			log.Warn("discarding corrupt Raft log entries that a snapshot covers", "through", index, "error", err)
			return logs.DeleteRange(first, index)
		}
	}
	return nil
}

// usableSnapshot returns the newest snapshot that passes its checksum, or a zero one, and
// the newer ones that do not.
func usableSnapshot(snaps raft.SnapshotStore) (base raft.SnapshotMeta, corrupt []*raft.SnapshotMeta, err error) {
	all, err := snaps.List()
	if err != nil {
		return base, nil, fmt.Errorf("list the Raft snapshots: %w", err)
	}
	for i, meta := range all {
		// The metadata has no checksum, but its term and index are also in its name.
		if !strings.HasPrefix(meta.ID, fmt.Sprintf("%d-%d-", meta.Term, meta.Index)) {
			return base, nil, damaged(fmt.Errorf("the Raft snapshot %s claims term %d and index %d", meta.ID, meta.Term, meta.Index))
		}
		_, data, err := snaps.Open(meta.ID)
		if err == nil {
			return *meta, all[:i], data.Close()
		}
		if !isCorruption(err) && !errors.Is(err, os.ErrNotExist) {
			return base, nil, fmt.Errorf("open Raft snapshot %s: %w", meta.ID, err)
		}
	}
	return base, all, nil
}

// isCorruption tells bad content or a bad sector from a refusal by the system, such as a
// missing permission.
func isCorruption(err error) bool {
	var errno syscall.Errno
	return err != nil && (!errors.As(err, &errno) || errno == syscall.EIO)
}
