package group

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A Raft snapshot costs as many bytes as the state has, however little has changed. So one is taken only when
// the log has outgrown the last, or when a restart would replay too much.
const (
	// snapshotEntries is the least number of entries between two snapshots that the log's size causes.
	snapshotEntries = 8192
	// snapshotCommands bounds the replay of a restart. An entry of a busy cluster holds hundreds of commands.
	snapshotCommands = 300_000
	// bytesPerCommand raises that bound by the snapshot's size. Reading 4,000 bytes of a snapshot takes about
	// as long as replaying a command, so the further commands take half as long as reading it.
	bytesPerCommand = 8000
	// snapshotRestored is the number of a backup's call records that are worth a snapshot.
	snapshotRestored = 10_000
	// restorePause is the time without further records after which a restore counts as finished.
	restorePause  = 2 * time.Second
	snapshotCheck = 15 * time.Second // up to twice that, so that nodes seldom write theirs together
)

// snapshotLag is the lag from which a node needs its CPU time to catch up, and bounds only the log's size.
const snapshotLag = 2 * time.Second

// applier is the part of a replica that decides on a snapshot.
type applier interface {
	Unsaved() (log replica.Volume, snapshotBytes uint64)
	ApplyLoad() (lag, cost time.Duration)
}

// takeSnapshots calls take whenever a snapshot is due, until ctx ends.
func takeSnapshots(ctx context.Context, r applier, take func()) {
	for {
		clock.Sleep(ctx, snapshotCheck-restorePause+rand.N(snapshotCheck))
		earlier, _ := r.Unsaved()
		clock.Sleep(ctx, restorePause)
		if ctx.Err() != nil {
			return
		}
		if snapshotDue(r, earlier) {
			take()
		}
	}
}

// snapshotDue decides on a snapshot. earlier is the unsaved log of restorePause ago.
func snapshotDue(r applier, earlier replica.Volume) bool {
	log, snapshotBytes := r.Unsaved()
	if log.Entries >= snapshotEntries && log.Bytes >= snapshotBytes {
		return true
	}
	if lag, _ := r.ApplyLoad(); lag >= snapshotLag {
		return false
	}
	if log.Commands >= snapshotCommands+snapshotBytes/bytesPerCommand {
		return true
	}
	return log.Restored >= snapshotRestored && log.Restored == earlier.Restored
}

// snapshot returns when a Raft snapshot is written. Until then it would still seem due.
func (g *Group) snapshot(ctx context.Context) {
	written := make(chan error, 1) // Raft logs a failure
	go func() { written <- g.raft.Snapshot().Error() }()
	select {
	case <-written:
	case <-ctx.Done():
	}
}
