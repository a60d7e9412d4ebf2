package group

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Timing is how fast silence is noticed. The lease is below the heartbeat, so that a partitioned
// leader soon stops serving. Safety depends on neither: see "The lease" in ../node/DESIGN.md.
type Timing struct {
	Heartbeat, Election, Lease time.Duration
	Commit                     time.Duration // idle push of the commit index
	RPC                        time.Duration // time limit of a Raft call
}

// Timings are the profiles for silent loss: a crashed process is noticed sooner (package
// crash), so that only a host that is gone waits for these. Standard, the default, is calm:
// virtual machines stand still for some 0.4 s now and then, and a leader that goes on
// after that is better than another one. A route request, which waits for 3 s, is still
// answered after the loss of a host.
var timings = map[string]Timing{
	"lan":      {150 * time.Millisecond, 150 * time.Millisecond, 75 * time.Millisecond, 25 * time.Millisecond, time.Second},
	"standard": {time.Second, 1500 * time.Millisecond, 750 * time.Millisecond, 50 * time.Millisecond, 2 * time.Second},
	"metro":    {1500 * time.Millisecond, 1500 * time.Millisecond, 750 * time.Millisecond, 50 * time.Millisecond, 2 * time.Second},
	"wan":      {2500 * time.Millisecond, 2500 * time.Millisecond, 1200 * time.Millisecond, 100 * time.Millisecond, 10 * time.Second},
}

// TimingProfile finds a profile: lan, standard, metro or wan.
func TimingProfile(name string) (Timing, error) {
	t, ok := timings[name]
	if !ok {
		return Timing{}, fmt.Errorf("timing profile %q: use lan, standard, metro or wan", name)
	}
	return t, nil
}

// Patience is how long a node may take to show that it lives: half a lease, and
// not so long that it would be felt.
func (t Timing) Patience() time.Duration { return min(t.Lease/2, 250*time.Millisecond) }

// Absence is how long a leader may be silent if its host is silent too, apart from one round trip. It
// outlasts a virtual machine's pause of 0.4 s and the time between two messages. A heartbeat timeout
// under a second is not shortened.
func (t Timing) Absence() time.Duration {
	if t.Heartbeat < time.Second {
		return t.Heartbeat
	}
	return t.Heartbeat * 55 / 100
}

// Isolation is how long a node may be without the cluster before it doesn't count as its part.
func (t Timing) Isolation() time.Duration { return max(2*time.Second, 3*t.Election) }

// bears tells whether a leader may stand still for so long and go on: when it wakes, its
// last answers are as old, and up to a fifth of the lease more. If its host stands still too, its
// followers count from its last message.
func (t Timing) bears(stall time.Duration) bool {
	return stall < min(t.Lease*4/5, t.Absence()-2*t.Commit)
}

// Advice is for a cluster that elected another leader though this one lives.
func (t Timing) Advice(stall time.Duration) string {
	if t.bears(stall) {
		return "this host did not stall for that long: check the network"
	}
	for _, name := range []string{"metro", "wan"} {
		if timings[name].bears(stall) {
			return fmt.Sprintf("this host stalled; timing = %q tolerates such a stall", name)
		}
	}
	return "this host stalled for longer than any timing profile tolerates: check its load and its hypervisor"
}

// raftConfig is the configuration that measurements settled: see DESIGN.md.
func raftConfig(id string, t Timing) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(id)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = t.Heartbeat, t.Election, t.Lease, t.Commit
	c.MaxAppendEntries = 64
	c.SnapshotInterval, c.SnapshotThreshold, c.TrailingLogs = snapshotCheck, snapshotCommands, 10240 // takeSnapshots comes first
	c.ShutdownOnRemove = false                                                                       // the node says why it stops
	c.NoLegacyTelemetry = true
	return c
}
