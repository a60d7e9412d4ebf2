package consensus

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// distant is the least round trip that gets a pipeline. Nearer followers gain nothing, and their
	// entries are larger and cheaper without one. A busy node responds late too, so the shortest round
	// trip of many heartbeats counts.
	distant                      = 3 * time.Millisecond
	minRoundTrips, maxRoundTrips = 8, 128
	// maxSyncs is small, so that a change of the disk's speed shows after three appends.
	maxSyncs = 5
	// harmlessQueue is how long an append may wait behind others for a follower's disk.
	harmlessQueue = 2 * time.Millisecond
)

// pace is the speed of a follower's line and disk. The zero value means that neither is known.
type pace struct {
	// roundTrip is the shortest of the recent heartbeats, which need no disk.
	roundTrip time.Duration
	// sync is the median, and slowestSync the maximum, of the times in which the follower has stored
	// its last appends.
	sync, slowestSync time.Duration
	distant           bool
}

// window returns how many appends with entries may be in flight. Raft's follower syncs each one
// separately, so any more than keep its disk busy during a round trip would only queue there.
func (p pace) window() int {
	if p.sync <= 0 {
		return Window
	}
	return int(min(1+(p.roundTrip+harmlessQueue)/p.sync, Window))
}

// paces measures the followers. The measurements outlive a term.
type paces struct {
	mu  sync.Mutex
	all map[raft.ServerID]samples
}

// samples are one follower's recent measurements, oldest first, and their summary.
type samples struct {
	pace
	roundTrips, syncs []time.Duration
	// lastStored is when the follower last acknowledged entries.
	lastStored time.Time
}

func (p *paces) of(id raft.ServerID) pace {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.all[id].pace
}

// heartbeat notes the round trip of a heartbeat.
func (p *paces) heartbeat(id raft.ServerID, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all == nil {
		p.all = make(map[raft.ServerID]samples)
	}
	s := p.all[id]
	s.roundTrips = appendRecent(s.roundTrips, took, maxRoundTrips)
	s.roundTrip = slices.Min(s.roundTrips)
	s.distant = (s.distant || len(s.roundTrips) >= minRoundTrips) && s.roundTrip >= distant
	p.all[id] = s
}

// presume counts a follower as distant by an estimate of its round trip, until a heartbeat is faster.
func (p *paces) presume(id raft.ServerID, estimate time.Duration) {
	if estimate < distant {
		return
	}
	p.heartbeat(id, estimate)
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.all[id]
	s.distant = s.roundTrip >= distant
	p.all[id] = s
}

// stored notes that a follower has just acknowledged entries that were sent at the given time. The
// round trip and the wait behind the previous append do not count as the sync.
func (p *paces) stored(id raft.ServerID, sent time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, knowsRoundTrip := p.all[id]
	if !knowsRoundTrip {
		return
	}
	now := time.Now()
	took := min(now.Sub(sent)-s.roundTrip, now.Sub(s.lastStored))
	s.lastStored = now
	s.syncs = appendRecent(s.syncs, max(took, 0), maxSyncs)
	var buffer [maxSyncs]time.Duration
	sorted := append(buffer[:0], s.syncs...)
	slices.Sort(sorted)
	s.sync = sorted[len(sorted)/2]
	s.slowestSync = sorted[len(sorted)-1]
	p.all[id] = s
}

// appendRecent adds a sample, and keeps the given number of them.
func appendRecent(all []time.Duration, sample time.Duration, keep int) []time.Duration {
	if len(all) == keep {
		all = slices.Delete(all, 0, 1)
	}
	return append(all, sample)
}
