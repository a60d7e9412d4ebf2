package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A large Raft snapshot takes seconds of CPU time, which a busy host cannot spare. It therefore pauses while
// the node applies entries late. Its pauses are bounded, so that an overloaded node still compacts its log.
const (
	// pacedBytes are written between two looks at the lag. They take a few milliseconds.
	pacedBytes = 512 << 10
	// yieldingLag is the lag from which the snapshot pauses.
	yieldingLag = 30 * time.Millisecond
	// snapshotPause is the length of one pause. It leaves a lagging node 5 MiB/s.
	snapshotPause = 100 * time.Millisecond
	// maxSnapshotPauses ends the pacing of one snapshot after a minute, because it keeps an old state in memory.
	maxSnapshotPauses = 600
)

// PaceSnapshots makes this node's Raft snapshots yield while it lags. lag returns how late the last entry was applied.
func (n *Node) PaceSnapshots(lag func() time.Duration) { n.lag.Store(&lag) }

func (n *Node) paced(sink raft.SnapshotSink) raft.SnapshotSink {
	lag := n.lag.Load()
	if lag == nil {
		return sink
	}
	return &pacedSink{SnapshotSink: sink, running: n.ctx, lag: *lag}
}

type pacedSink struct {
	raft.SnapshotSink
	running context.Context // no pause outlasts it
	lag     func() time.Duration
	written int // since the last look at the lag
	pauses  int
}

func (s *pacedSink) Write(p []byte) (int, error) {
	if s.written >= pacedBytes {
		s.written = 0
		s.yield()
	}
	s.written += len(p)
	return s.SnapshotSink.Write(p)
}

func (s *pacedSink) yield() {
	if s.pauses < maxSnapshotPauses && s.lag() >= yieldingLag {
		s.pauses++
		clock.Sleep(s.running, snapshotPause)
	}
}
