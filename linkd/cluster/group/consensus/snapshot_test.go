package consensus

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// heldSnapshots is a state machine whose snapshots are written once release is closed.
type heldSnapshots struct {
	raft.FSM
	release chan struct{}
}

func (h heldSnapshots) Snapshot() (raft.FSMSnapshot, error)  { return h, nil }
func (h heldSnapshots) Persist(sink raft.SnapshotSink) error { <-h.release; return sink.Close() }
func (heldSnapshots) Release()                               {}

// hashicorp/raft#248.
func TestOwnSnapshotDoesNotReplaceAnInstalledOne(t *testing.T) {
	withFollower(t, func(f *scripted) {
		held := heldSnapshots{release: make(chan struct{})}
		f.state.FSM = held
		f.accepts(request(2, 1, 1, 9, 10))
		synctest.Wait()
		own := f.Raft().Snapshot()
		synctest.Wait()
		f.installs(2, 500)
		close(held.release)
		if err := own.Error(); err == nil {
			f.t.Error("the older snapshot was completed")
		}
		if last := f.Raft().LastIndex(); last != 500 {
			f.t.Errorf("after acknowledging a snapshot up to 500, the node votes with last index %d", last)
		}
		f.accepts(request(2, 500, 2, 1, 501))
		synctest.Wait()
		if err := errors.Join(f.Raft().Snapshot().Error(), f.snapshot(2, 600, strings.NewReader("snapshot"))); err != nil {
			f.t.Errorf("the next snapshots: %v", err)
		}
	})
}

func TestReplacedMemberReceivesNoSnapshot(t *testing.T) {
	withFollower(t, func(f *scripted) {
		err := transport{f.wire, f.Node}.InstallSnapshot("l", "l/lost-disk", new(raft.InstallSnapshotRequest), new(raft.InstallSnapshotResponse), strings.NewReader(""))
		if err == nil || !strings.Contains(err.Error(), "no longer a member") {
			f.t.Errorf("the transfer returned %v", err)
		}
	})
}
