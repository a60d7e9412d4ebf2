package store

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// audit checks at start that the snapshots and the log together hold a complete history,
// before Raft votes with it. It discards entries that the newest snapshot makes obsolete
// if they are corrupt or conflict with it, and fails with ErrDamaged for any other defect.
func audit(logs raft.LogStore, snaps raft.SnapshotStore, log hclog.Logger) error {
	base, newest, err := usableSnapshot(snaps)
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
	if base.Index < newest && (last < newest || first > base.Index+1) {
		return damaged(fmt.Errorf("the snapshot at entry %d is corrupt, and the log does not replace it", newest))
	}
	if last == 0 {
		return nil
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
			return damaged(fmt.Errorf("read log entry %d: %w", index, err))
		default:
			log.Warn("discarding corrupt Raft log entries that a snapshot covers", "through", index, "error", err)
			return logs.DeleteRange(first, index)
		}
	}
	return nil
}

// usableSnapshot returns the snapshot that Raft will start from, which is the newest one
// that passes its checksum, and the index of the newest one. Both are zero without any.
func usableSnapshot(snaps raft.SnapshotStore) (base raft.SnapshotMeta, newest uint64, err error) {
	all, err := snaps.List()
	if err != nil {
		return base, 0, fmt.Errorf("list the snapshots: %w", err)
	}
	var failure error
	for _, meta := range all {
		// The metadata has no checksum, but its term and index are also in its name.
		if !strings.HasPrefix(meta.ID, fmt.Sprintf("%d-%d-", meta.Term, meta.Index)) {
			return base, 0, damaged(fmt.Errorf("snapshot %s claims term %d and index %d", meta.ID, meta.Term, meta.Index))
		}
		_, data, err := snaps.Open(meta.ID)
		if err == nil {
			return *meta, all[0].Index, data.Close()
		}
		failure = cmp.Or(failure, damaged(fmt.Errorf("open snapshot %s: %w", meta.ID, err)))
	}
	if failure == nil {
		return base, 0, nil
	}
	return base, 0, failure
}
