package store

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// snapshots are taken over in settled terms only, see votes. They remember why the last snapshot could not be written. Raft only logs it, and
// goes on with a log that grows until the disk is full.
type snapshots struct {
	raft.SnapshotStore
	settle func() error
	dog    *watchdog
	acked  *acknowledged // nil in memory
	dir    string        // empty: they are in memory

	mu  sync.Mutex
	err error
}

func (s *snapshots) note(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
}

// ReadSnapshot is the name of the call that opens a snapshot, for OnFailed.
const ReadSnapshot = "OpenSnapshot"

// Open implements raft.SnapshotStore. Raft would retry a corrupt snapshot without end, and
// the follower that needs it would wait.
func (s *snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, data, err := s.SnapshotStore.Open(id)
	if s.dir != "" && isCorruption(err) {
		err = s.dog.note(ReadSnapshot, err)
	}
	return meta, data, err
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	if err := s.settle(); err != nil {
		return nil, err
	}
	sink, err := s.SnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		s.note(err)
		return nil, err
	}
	noted := &notedSink{SnapshotSink: sink, of: s, index: index}
	if s.dir != "" {
		noted.file, err = os.OpenFile(filepath.Join(s.dir, "snapshots", sink.ID()+".tmp", "state.bin"), os.O_WRONLY, 0)
		if err != nil {
			s.note(err)
			return nil, errors.Join(err, sink.Cancel())
		}
	}
	return noted, nil
}

// syncEvery is how many octets of a snapshot are written at most before they are synced. Raft
// syncs the whole at its end, and a file system may have the log wait for all of it: 64 MB held
// up each commit for 80 ms on a fast disk.
const syncEvery = 512 << 10

type notedSink struct {
	raft.SnapshotSink
	of       *snapshots
	index    uint64
	file     *os.File // the sink's, once more
	unsynced int
}

// Write implements raft.SnapshotSink.
func (s *notedSink) Write(b []byte) (int, error) {
	n, err := s.SnapshotSink.Write(b)
	if s.unsynced += n; err == nil && s.file != nil && s.unsynced >= syncEvery {
		s.unsynced = 0
		err = s.file.Sync()
	}
	if err != nil {
		s.of.note(err)
	}
	return n, err
}

// Close implements raft.SnapshotSink.
func (s *notedSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil && s.of.acked != nil {
		err = s.of.acked.covered(s.index)
	}
	s.of.note(err)
	_ = s.file.Close() // synced
	return err
}

// Cancel implements raft.SnapshotSink.
func (s *notedSink) Cancel() error {
	err := s.SnapshotSink.Cancel()
	if err != nil && s.file != nil { // Raft leaves the file then, and has it open
		err = errors.Join(err, s.file.Truncate(0), os.RemoveAll(filepath.Dir(s.file.Name())))
	}
	_ = s.file.Close()
	return err
}

// Unsaved says why the last snapshot of the state could not be written; nil if it was.
func (s *Store) Unsaved() error {
	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	if s.snaps.err == nil {
		return nil
	}
	return fmt.Errorf("write a Raft snapshot: %w", s.snaps.err)
}
