package node

import (
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// slowBallots makes a vote take two of its host's syncs, as bbolt does.
type slowBallots struct {
	raft.StableStore
	host *host
}

func (b slowBallots) Set(key, value []byte) error {
	if string(key) == "Ballot" {
		time.Sleep(2 * time.Duration(b.host.writeTime.Load()))
	}
	return b.StableStore.Set(key, value)
}

func withSlowBallots(v *stalling) {
	for id, h := range v.hosts {
		v.stores[id].Close()
		stable := slowBallots{raft.NewInmemStore(), h}
		v.stores[id] = store.New(h, stable, raft.NewInmemSnapshotStore(), store.Options{Clock: clock.Monotonic()})
	}
}

// The vote takes longer than Raft's longest election timeout, and than a call between nodes.
const slowSync = 1600 * time.Millisecond

func TestElectionWaitsForASlowVote(t *testing.T) {
	failures := map[string]func(*stalling){
		"crash":   func(v *stalling) { v.kill("n1") },
		"silence": func(v *stalling) { v.net.Cut("n1", "n2"); v.net.Cut("n1", "n3") },
	}
	for name, fail := range failures {
		for _, slow := range [][]string{{"n2"}, {"n3"}, {"n2", "n3"}} {
			t.Run(fmt.Sprint(name, slow), func(t *testing.T) {
				withStalling(t, func(v *stalling) {
					term := v.nodes["n1"].Raft().CurrentTerm()
					for _, id := range slow {
						v.hosts[id].writeTime.Store(int64(slowSync))
					}
					v.writes("n1", 4*slowSync)
					fail(v)
					time.Sleep(40 * slowSync) // enough for a split vote or two
					led := v.nodes["n2"].Role().Leading() || v.nodes["n3"].Role().Leading()
					if !led {
						v.t.Errorf("no follower leads after %d elections", v.nodes["n2"].Raft().CurrentTerm()-term)
					}
				}, withSlowBallots)
			})
		}
	}
}

func TestLeadershipIsTransferredToASlowDisk(t *testing.T) {
	for _, slow := range []string{"n2", "n3"} {
		withStalling(t, func(v *stalling) {
			v.hosts[slow].writeTime.Store(int64(slowSync))
			v.writes("n1", 10*time.Second)
			if err := v.nodes["n1"].Transfer(v.t.Context(), slow); err != nil {
				v.t.Fatal(err)
			}
			time.Sleep(6 * slowSync)
			if !v.nodes[slow].Role().Leading() {
				v.t.Errorf("%s leads, want %s", v.nodes["n1"].Role().Leader(), slow)
			}
		}, withSlowBallots)
	}
}

func TestCandidateWhoseDiskStallsDoesNotHoldBackAQuorum(t *testing.T) {
	withStalling(t, func(v *stalling) {
		v.hosts["n3"].onLine.Store("entering candidate state", func() { v.hosts["n3"].writeTime.Store(int64(10 * time.Second)) })
		_ = v.nodes["n1"].Transfer(v.t.Context(), "n3") // its result depends on who is asked for a vote first
		time.Sleep(metro.Heartbeat / 2)
		if v.nodes["n1"].Consensus().ElectionPostponed() {
			v.t.Error("n1 waits for the vote of a candidate whose disk was fast until now")
		}
		v.hosts["n3"].writeTime.Store(0)
	}, withSlowBallots)
}

func TestElectionTimeoutIsLongerOnlyWhileTheDiskIsSlow(t *testing.T) {
	withStalling(t, func(v *stalling) {
		for _, sync := range []time.Duration{slowSync, 0} {
			v.hosts["n2"].writeTime.Store(int64(sync))
			v.writes("n1", 3*slowSync)
			got := v.nodes["n2"].Raft().ReloadableConfig().ElectionTimeout.Truncate(100 * time.Millisecond)
			if want := metro.Election + 2*sync; got != want {
				v.t.Errorf("with syncs of %s, the election timeout is %s, want %s", sync, got, want)
			}
		}
	})
}
