package group

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/clock"
)

// A Raft snapshot costs as many bytes as the state has, however little has changed. So one is taken when
// the log has outgrown the last, or when a restart would replay too many commands.
const (
	// snapshotEntries is the least number of entries between two snapshots that the log's size causes.
	snapshotEntries = 8192
	// snapshotCommands bounds the time of a restart. An entry of a busy cluster holds hundreds of commands.
	snapshotCommands = 200_000
	snapshotCheck    = 15 * time.Second // up to twice that, so that nodes seldom write theirs together
)

// snapshotLag is the lag from which a node needs its CPU time to catch up, and bounds only the log's size.
const snapshotLag = 2 * time.Second

// applier is the part of a replica that decides on a snapshot.
type applier interface {
	Unsaved() uint64
	UnsavedLog() (entries, bytes uint64)
	SnapshotBytes() uint64
	ApplyLoad() (lag, cost time.Duration)
}

// takeSnapshots calls take whenever a snapshot is due, until ctx ends.
func takeSnapshots(ctx context.Context, r applier, take func()) {
	for {
		clock.Sleep(ctx, snapshotCheck+rand.N(snapshotCheck))
		if ctx.Err() != nil {
			return
		}
		if snapshotDue(r) {
			take()
		}
	}
}

func snapshotDue(r applier) bool {
	entries, bytes := r.UnsavedLog()
	if entries >= snapshotEntries && bytes >= r.SnapshotBytes() {
		return true
	}
	lag, _ := r.ApplyLoad()
	return r.Unsaved() >= snapshotCommands && lag < snapshotLag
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
