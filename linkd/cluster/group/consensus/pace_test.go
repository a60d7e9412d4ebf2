package consensus

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// slowLog is a log whose syncs take a time that can change.
type slowLog struct {
	monotonicLog
	sync atomic.Int64
}

func (l *slowLog) StoreLogs(logs []*raft.Log) error {
	time.Sleep(time.Duration(l.sync.Load()))
	return l.monotonicLog.StoreLogs(logs)
}

// nearWire is a transport without a pipeline, as Raft uses it for a near follower without clients.
type nearWire struct{ *raft.InmemTransport }

func (nearWire) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// learner is a leader that commits alone, and a follower without a vote whose disk can be slowed.
type learner struct {
	leader, follower *Node
	disk             *slowLog
}

func withLearner(t *testing.T, far bool, test func(*testing.T, learner)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		_, lw := raft.NewInmemTransportWithTimeout("l", 2*time.Second)
		_, fw := raft.NewInmemTransport("f")
		lw.Connect("f", fw)
		var wire raft.Transport = nearWire{lw}
		if far {
			wire = farWire{lw, func() (bool, bool) { return false, false }}
		}
		members := raft.Configuration{Servers: []raft.Server{{ID: "l", Address: "l"}, {ID: "f", Address: "f", Suffrage: raft.Nonvoter}}}
		start := func(id raft.ServerID, wire raft.Transport) (*Node, *slowLog) {
			c, snaps := raft.DefaultConfig(), raft.NewInmemSnapshotStore()
			logs := &slowLog{monotonicLog: monotonicLog{raft.NewInmemStore()}}
			c.LocalID, c.Logger, c.SnapshotInterval = id, hclog.NewNullLogger(), time.Hour
			if err := raft.BootstrapCluster(c, logs, logs, snaps, wire, members); err != nil {
				t.Fatal(err)
			}
			n, err := Start(c, new(journal), logs, logs, snaps, wire)
			if err != nil {
				t.Fatal(err)
			}
			return n, logs
		}
		var l learner
		l.follower, l.disk = start("f", fw)
		defer l.follower.Shutdown()
		l.leader, _ = start("l", wire)
		defer l.leader.Shutdown()
		time.Sleep(10 * time.Second)
		test(t, l)
	})
}

// entryEvery gives more entries per second than Raft puts into one append.
const entryEvery = 5 * time.Millisecond

// write commits entries for a time, and returns the longest that the follower was behind in applying them.
func (l learner) write(t *testing.T, length time.Duration) (worst time.Duration) {
	for i := range length / entryEvery {
		if err := l.leader.Apply(fmt.Append(nil, i), 0).Error(); err != nil {
			t.Fatal(err)
		}
		l.leader.Committed()
		time.Sleep(entryEvery)
		behind := l.leader.Raft().LastIndex() - l.follower.Raft().AppliedIndex()
		worst = max(worst, time.Duration(behind)*entryEvery)
	}
	return worst
}

func TestFollowerIsAtMostTwoSyncsBehind(t *testing.T) {
	for _, far := range []bool{false, true} {
		for _, sync := range []time.Duration{10 * time.Millisecond, 40 * time.Millisecond, time.Second} {
			t.Run(fmt.Sprint("far ", far, " sync ", sync), func(t *testing.T) {
				withLearner(t, far, func(t *testing.T, l learner) {
					l.write(t, time.Second)
					l.disk.sync.Store(int64(sync))
					l.write(t, 2*time.Second+6*sync) // the window shrinks, and the queue is discarded
					limit := 2*sync + 2*roundTrip
					if worst := l.write(t, 5*time.Second); worst > limit {
						t.Errorf("the follower was %s behind, want %s at most", worst, limit)
					}
					if lag := l.leader.Lag("f"); lag < sync || lag > limit {
						t.Errorf("the leader reports a lag of %s, want %s to %s", lag, sync, limit)
					}
				})
			})
		}
	}
}

func TestWindowWidensWhenTheDiskRecovers(t *testing.T) {
	withLearner(t, true, func(t *testing.T, l learner) {
		l.disk.sync.Store(int64(100 * time.Millisecond))
		l.write(t, 2*time.Second)
		l.disk.sync.Store(int64(time.Millisecond))
		l.write(t, time.Second)
		if worst := l.write(t, time.Second); worst > roundTrip/2+entryEvery {
			t.Errorf("the follower was %s behind, want half a round trip", worst)
		}
	})
}

func TestLagGrowsWhileAFollowerOnlyRespondsToHeartbeats(t *testing.T) {
	withLearner(t, false, func(t *testing.T, l learner) {
		if lag := l.leader.Lag("f"); lag != 0 {
			t.Errorf("an idle follower has a lag of %s", lag)
		}
		l.disk.sync.Store(int64(20 * time.Second))
		l.write(t, entryEvery)
		time.Sleep(10 * time.Second)
		if lag := l.leader.Lag("f"); lag < 10*time.Second || l.leader.Advancing("f") {
			t.Errorf("after 10 s without progress, the lag is %s and Advancing is %t", lag, l.leader.Advancing("f"))
		}
	})
}
