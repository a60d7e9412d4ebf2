package group

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/replica"
)

type fakeApplier struct {
	log           atomic.Pointer[replica.Volume]
	snapshotBytes uint64
	lag           time.Duration
}

func (r *fakeApplier) Unsaved() (replica.Volume, uint64) { return *r.log.Load(), r.snapshotBytes }

func (r *fakeApplier) ApplyLoad() (lag, cost time.Duration) { return r.lag, 0 }

func TestDueSnapshotIsTakenOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r fakeApplier
		var taken atomic.Int64
		r.log.Store(new(replica.Volume))
		go takeSnapshots(t.Context(), &r, func() { r.log.Store(new(replica.Volume)); taken.Add(1) })
		for want, commands := range []uint64{snapshotCommands - 1, snapshotCommands} {
			r.log.Store(&replica.Volume{Commands: commands})
			time.Sleep(5 * snapshotCheck)
			if taken.Load() != int64(want) {
				t.Errorf("%d Raft snapshots with %d unsaved commands, want %d", taken.Load(), commands, want)
			}
		}
	})
}

func TestSnapshotAwaitsTheEndOfARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r fakeApplier
		var taken atomic.Int64
		r.log.Store(new(replica.Volume))
		go takeSnapshots(t.Context(), &r, func() { r.log.Store(new(replica.Volume)); taken.Add(1) })
		for second := range uint64(100) {
			r.log.Store(&replica.Volume{Restored: second * snapshotRestored})
			time.Sleep(time.Second)
		}
		during := taken.Load()
		time.Sleep(2*snapshotCheck + restorePause)
		if during != 0 || taken.Load() != 1 {
			t.Errorf("%d Raft snapshots during the restore and %d in all, want 0 and 1", during, taken.Load())
		}
	})
}

func TestSnapshotIsDueByTheSizeOfTheLogOrTheCostOfItsReplay(t *testing.T) {
	const office, centre = 24_000_000, 480_000_000 // bytes of the last snapshot
	type log = replica.Volume
	for name, c := range map[string]struct {
		size uint64
		log  log
		lag  time.Duration
		want bool
	}{
		"many small entries":       {office, log{Entries: 10 * snapshotEntries, Bytes: office - 1}, 0, false},
		"few large entries":        {office, log{Entries: snapshotEntries - 1, Bytes: 2 * office}, 0, false},
		"outgrown":                 {office, log{Entries: snapshotEntries, Bytes: office}, 0, true},
		"outgrown, catching up":    {office, log{Entries: snapshotEntries, Bytes: office}, snapshotLag, true},
		"long replay":              {office, log{Commands: 303_000}, 0, true},
		"long replay, catching up": {office, log{Commands: 303_000}, snapshotLag, false},
		"large state":              {centre, log{Commands: 359_999}, 0, false},
		"large state, long replay": {centre, log{Commands: 360_000}, 0, true},
		"small restore":            {centre, log{Restored: snapshotRestored - 1}, 0, false},
		"restore":                  {centre, log{Restored: snapshotRestored}, 0, true},
		"restore, catching up":     {centre, log{Restored: snapshotRestored}, snapshotLag, false},
	} {
		r := fakeApplier{snapshotBytes: c.size, lag: c.lag}
		r.log.Store(&c.log)
		if got := snapshotDue(&r, c.log); got != c.want {
			t.Errorf("%s: due is %t, want %t", name, got, c.want)
		}
	}
}
