package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// acknowledgedFile holds a log index and its CRC-32, as 8 and 4 bytes in network order.
const acknowledgedFile = "acknowledged"

// acknowledged records, outside the log, how far the log is known to be durable.
//
// Both log stores take a corrupt last write for one that was torn by power loss, and drop
// it silently; raft-wal also drops everything behind a corrupt frame header. A torn write
// was never acknowledged, but a corrupt one was, and a node that has forgotten it must not
// vote. This record tells the two apart.
//
// It is written after the log's sync and is not synced itself, so it costs no disk wait.
// After a process crash it is exact. After power loss it may lag, but is never too high.
type acknowledged struct {
	raft.LogStore
	file *os.File

	mu    sync.Mutex
	index uint64
	floor uint64 // of the newest snapshot stored since the start
}

// openAcknowledged reads the record of a directory; fresh says that its data is new.
func openAcknowledged(dir string, fresh bool, logs raft.LogStore) (*acknowledged, error) {
	file, err := os.OpenFile(filepath.Join(dir, acknowledgedFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	a := &acknowledged{LogStore: logs, file: file}
	var b [12]byte
	if _, err := file.ReadAt(b[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, file.Close())
	}
	if !fresh && binary.BigEndian.Uint32(b[8:]) == crc32.ChecksumIEEE(b[:8]) {
		a.index = binary.BigEndian.Uint64(b[:])
		return a, nil
	}
	if err := errors.Join(a.write(0), file.Sync()); err != nil {
		return nil, errors.Join(damaged(err), file.Close())
	}
	return a, nil
}

// last is the recorded index, or zero for a store without a record.
func (a *acknowledged) last() uint64 {
	if a == nil {
		return 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.index
}

// covered records a durable snapshot, which Raft acknowledges as it does entries.
func (a *acknowledged) covered(index uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.floor = max(a.floor, index)
	return a.writeLocked(a.index)
}

func (a *acknowledged) write(index uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.writeLocked(index)
}

// rewrite stores the record again and syncs it, which needs no free space.
func (a *acknowledged) rewrite() error {
	a.mu.Lock()
	err := a.writeLocked(a.index)
	a.mu.Unlock()
	if injected, ok := a.LogStore.(injectedDisk); ok {
		err = errors.Join(err, injected.Sync())
	}
	return errors.Join(err, a.file.Sync())
}

func (a *acknowledged) writeLocked(index uint64) error {
	index = max(index, a.floor)
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 12), index)
	if _, err := a.file.WriteAt(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)), 0); err != nil {
		return fmt.Errorf("record the last log index: %w", err)
	}
	a.index = index
	return nil
}

func (a *acknowledged) StoreLog(l *raft.Log) error { return a.StoreLogs([]*raft.Log{l}) }

func (a *acknowledged) StoreLogs(logs []*raft.Log) error {
	if err := a.LogStore.StoreLogs(logs); err != nil || len(logs) == 0 {
		return err
	}
	return a.write(logs[len(logs)-1].Index)
}

// DeleteRange lowers the record durably before the end of the log is removed.
func (a *acknowledged) DeleteRange(from, to uint64) error {
	last, err := a.LastIndex()
	if err != nil {
		return err
	}
	if to >= last && last >= a.last() && from <= last { // a record beyond the log is evidence, and stays
		if err := errors.Join(a.write(max(from, 1)-1), a.file.Sync()); err != nil {
			return err
		}
	}
	return a.LogStore.DeleteRange(from, to)
}

func (a *acknowledged) Close() error { return errors.Join(a.file.Sync(), a.file.Close()) }
