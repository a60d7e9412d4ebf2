package group

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/clock"
)

// Raft takes a snapshot after a number of entries, but the time of a restart depends on the number of
// commands. An entry of a busy cluster holds hundreds.
const (
	snapshotEntries  = 8192
	snapshotCommands = 200_000
	snapshotCheck    = 15 * time.Second // up to twice that, so that nodes seldom write theirs together
)

// snapshotLag is the lag from which a node needs its CPU time to catch up, and leaves snapshots to Raft's rule.
const snapshotLag = 2 * time.Second

// applier is the part of a replica that decides on a snapshot.
type applier interface {
	Unsaved() uint64
	ApplyLoad() (lag, cost time.Duration)
}

// snapshotByCommands calls take whenever snapshotCommands are unsaved, until ctx ends.
func snapshotByCommands(ctx context.Context, r applier, take func()) {
	for {
		if clock.Sleep(ctx, snapshotCheck+rand.N(snapshotCheck)); ctx.Err() != nil {
			return
		}
		if lag, _ := r.ApplyLoad(); r.Unsaved() >= snapshotCommands && lag < snapshotLag {
			take()
		}
	}
}
