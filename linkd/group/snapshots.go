package group

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/clock"
)

// Raft takes a snapshot after a number of entries, but a restart takes its time by commands, and the
// entries of a busy cluster hold hundreds.
const (
	snapshotEntries  = 8192
	snapshotCommands = 200_000
	snapshotCheck    = 15 * time.Second // up to twice that, so that nodes seldom write theirs together
)

// snapshotByCommands calls take whenever unsaved is at least snapshotCommands, until ctx ends.
func snapshotByCommands(ctx context.Context, unsaved func() uint64, take func()) {
	for {
		if clock.Sleep(ctx, snapshotCheck+rand.N(snapshotCheck)); ctx.Err() != nil {
			return
		}
		if unsaved() >= snapshotCommands {
			take()
		}
	}
}
