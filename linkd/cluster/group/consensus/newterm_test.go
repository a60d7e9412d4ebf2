package consensus

import (
	"testing"
	"time"
)

func TestFirstCommitsOfATermTakeOneRoundTripEach(t *testing.T) {
	beforeElection(t, neverSpoil, func(t *testing.T, leader *Node, _ func() []string) {
		leader.EstimateRoundTrips(func(string) time.Duration { return roundTrip })
		<-leader.Raft().LeaderCh()
		// Each entry follows one that Raft has already passed to the transport.
		commit := func(what string) {
			time.Sleep(time.Millisecond)
			began := time.Now()
			err := leader.Raft().Barrier(0).Error()
			if trips := time.Since(began).Round(roundTrip) / roundTrip; err != nil || trips != 1 {
				t.Errorf("%s: error %v after %d round trips, want one", what, err, trips)
			}
		}
		commit("the barrier")
		leader.Apply([]byte("x"), 0)
		commit("the next commit")
	})
}

func TestFastHeartbeatOverridesAnEstimate(t *testing.T) {
	var p paces
	p.presume("f", roundTrip)
	p.heartbeat("f", roundTrip)
	if !p.of("f").distant {
		t.Error("a slow heartbeat has made the follower near")
	}
	p.heartbeat("f", time.Millisecond)
	p.presume("f", roundTrip)
	if p.of("f").distant {
		t.Error("the follower is distant after a fast heartbeat")
	}
}

// Raft can build its first append before it has stored the entry that begins its term.
func TestEmptyFirstAppendWaitsForTheBarrier(t *testing.T) {
	beforeElection(t, neverSpoil, func(t *testing.T, leader *Node, _ func() []string) {
		leader.EstimateRoundTrips(func(string) time.Duration { return roundTrip })
		leader.logs.(*slowLog).sync.Store(int64(time.Millisecond))
		<-leader.Raft().LeaderCh()
		began := time.Now()
		err := leader.Raft().Barrier(0).Error()
		if trips := time.Since(began).Round(roundTrip) / roundTrip; err != nil || trips != 1 {
			t.Errorf("the barrier: error %v after %d round trips, want one", err, trips)
		}
	})
}
