package store

import (
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
)

// verifiedLogs adds a checksum to each entry that it stores, and verifies each entry that
// it returns, from the disk or from the cache.
type verifiedLogs struct {
	raft.LogStore
	dog *watchdog
}

// IsMonotonic has Raft empty the log when it installs a snapshot, whatever the store. Raft
// would otherwise keep entries that conflict with the snapshot (hashicorp/raft#697).
func (verifiedLogs) IsMonotonic() bool { return true }

func (v verifiedLogs) StoreLog(l *raft.Log) error { return v.StoreLogs([]*raft.Log{l}) }

func (v verifiedLogs) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		checksum.Seal(l)
	}
	return v.LogStore.StoreLogs(logs)
}

func (v verifiedLogs) GetLog(index uint64, l *raft.Log) error {
	err := readEntry(v.LogStore, index, l)
	if errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	return v.dog.note(Read, err) // Raft would panic
}

// readEntry reads and verifies one entry. Both log stores can panic on corrupt bytes.
func readEntry(logs raft.LogStore, index uint64, l *raft.Log) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("decode log entry %d: %v", index, p)
		}
	}()
	*l = raft.Log{}
	if err := logs.GetLog(index, l); err != nil {
		return err
	}
	if l.Index != index {
		return fmt.Errorf("log entry %d claims index %d: %w", index, l.Index, checksum.ErrMismatch)
	}
	return checksum.Verify(l)
}
