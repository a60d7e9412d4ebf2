package group

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type fakeApplier struct{ unsaved, lag atomic.Int64 }

func (r *fakeApplier) Unsaved() uint64 { return uint64(r.unsaved.Load()) }

func (r *fakeApplier) ApplyLoad() (lag, cost time.Duration) { return time.Duration(r.lag.Load()), 0 }

func TestSnapshotFollowsManyCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r fakeApplier
		var taken atomic.Int64
		go snapshotByCommands(t.Context(), &r, func() { r.unsaved.Store(0); taken.Add(1) })
		for _, c := range []struct {
			unsaved int64
			lag     time.Duration
			want    int64
		}{{snapshotCommands - 1, 0, 0}, {snapshotCommands, snapshotLag, 0}, {snapshotCommands, 0, 1}} {
			r.lag.Store(int64(c.lag))
			r.unsaved.Store(c.unsaved)
			if time.Sleep(3 * snapshotCheck); taken.Load() != c.want {
				t.Errorf("%d Raft snapshots with %d unsaved commands and a lag of %v, want %d", taken.Load(), c.unsaved, c.lag, c.want)
			}
		}
	})
}
