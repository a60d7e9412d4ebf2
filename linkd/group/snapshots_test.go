package group

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSnapshotFollowsManyCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var unsaved, taken atomic.Uint64
		go snapshotByCommands(t.Context(), unsaved.Load, func() { unsaved.Store(0); taken.Add(1) })
		unsaved.Store(snapshotCommands - 1)
		if time.Sleep(time.Hour); taken.Load() != 0 {
			t.Error("a Raft snapshot was taken below the limit")
		}
		unsaved.Add(1)
		if time.Sleep(2*snapshotCheck + time.Second); taken.Load() != 1 {
			t.Errorf("%d Raft snapshots at the limit, want 1", taken.Load())
		}
	})
}
