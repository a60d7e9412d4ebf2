package consensus

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// zeroSnapshot writes so many times pacedBytes.
type zeroSnapshot int

func (z zeroSnapshot) Persist(sink raft.SnapshotSink) error {
	part := make([]byte, pacedBytes/8)
	for range 8 * z {
		if _, err := sink.Write(part); err != nil {
			return err
		}
	}
	return nil
}

func (zeroSnapshot) Release() {}

func TestSnapshotYieldsWhileTheNodeLags(t *testing.T) {
	const always = time.Hour
	for name, c := range map[string]struct {
		size                   zeroSnapshot
		lagsFor, runsFor, want time.Duration
	}{
		"current node":    {size: 2000, runsFor: always},
		"small state":     {size: 1, lagsFor: always, runsFor: always},
		"node catches up": {size: 2000, lagsFor: 3 * time.Second, runsFor: always, want: 3 * time.Second},
		"overloaded node": {size: 2000, lagsFor: always, runsFor: always, want: time.Minute},
		"node stops":      {size: 2000, lagsFor: always, runsFor: 1050 * time.Millisecond, want: 1050 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithTimeout(t.Context(), c.runsFor)
			defer stop()
			began := time.Now()
			n := &Node{ctx: ctx, completing: make(chan struct{}, 1)}
			n.PaceSnapshots(func() time.Duration { return c.lagsFor - time.Since(began) })
			s := &ownSnapshot{FSMSnapshot: c.size, n: n}
			err := s.Persist(new(raft.DiscardSnapshotSink))
			if took := time.Since(began); err != nil || took != c.want {
				t.Errorf("%s: the snapshot took %s with error %v, want %s", name, took, err, c.want)
			}
		})
	}
}

func TestSupersededSnapshotEndsAfterItsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{ctx: t.Context(), completing: make(chan struct{}, 1)}
		n.PaceSnapshots(func() time.Duration { return time.Hour })
		time.AfterFunc(snapshotPause/2, func() { n.installed.Add(1) })
		began := time.Now()
		s := &ownSnapshot{FSMSnapshot: zeroSnapshot(2000), n: n}
		err := s.Persist(new(raft.DiscardSnapshotSink))
		if took := time.Since(began); !errors.Is(err, errSuperseded) || took != snapshotPause {
			t.Errorf("the snapshot took %s with error %v, want errSuperseded after %s", took, err, snapshotPause)
		}
	})
}
