package store

import (
	"errors"

	"github.com/hashicorp/raft"
)

// injectedDisk is a result of Options.Disk that also delays the syncs outside the log.
type injectedDisk interface{ Sync() error }

// withInjectedSyncs makes a vote wait for the injected disk, if logs is one.
func withInjectedSyncs(stable raft.StableStore, logs raft.LogStore) raft.StableStore {
	if disk, ok := logs.(injectedDisk); ok {
		return injectedVotes{stable, disk}
	}
	return stable
}

type injectedVotes struct {
	raft.StableStore
	disk injectedDisk
}

// Set syncs twice for a vote, as bbolt does: for its pages, and for its meta page.
func (v injectedVotes) Set(key, value []byte) error {
	if string(key) == keyBallot {
		if err := errors.Join(v.disk.Sync(), v.disk.Sync()); err != nil {
			return err
		}
	}
	return v.StableStore.Set(key, value)
}
