package group

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type fakeApplier struct {
	unsaved, lag                  atomic.Int64
	entries, bytes, snapshotBytes uint64
}

func (r *fakeApplier) UnsavedLog() (entries, bytes uint64) { return r.entries, r.bytes }

func (r *fakeApplier) SnapshotBytes() uint64 { return r.snapshotBytes }

func (r *fakeApplier) Unsaved() uint64 { return uint64(r.unsaved.Load()) }

func (r *fakeApplier) ApplyLoad() (lag, cost time.Duration) { return time.Duration(r.lag.Load()), 0 }

func TestSnapshotFollowsManyCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r fakeApplier
		var taken atomic.Int64
		go takeSnapshots(t.Context(), &r, func() { r.unsaved.Store(0); taken.Add(1) })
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

func TestSnapshotWaitsUntilTheLogHasOutgrownTheLast(t *testing.T) {
	const size = 23 << 20
	for name, c := range map[string]struct {
		entries, bytes uint64
		lag            time.Duration
		want           bool
	}{
		"many small entries":    {entries: 10 * snapshotEntries, bytes: size - 1},
		"few large entries":     {entries: snapshotEntries - 1, bytes: 2 * size},
		"outgrown":              {entries: snapshotEntries, bytes: size, want: true},
		"outgrown, catching up": {entries: snapshotEntries, bytes: size, lag: snapshotLag, want: true},
	} {
		r := fakeApplier{entries: c.entries, bytes: c.bytes, snapshotBytes: size}
		r.lag.Store(int64(c.lag))
		if got := snapshotDue(&r); got != c.want {
			t.Errorf("%s: due is %t, want %t", name, got, c.want)
		}
	}
}
