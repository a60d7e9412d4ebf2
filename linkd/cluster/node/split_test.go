package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
)

// splitBrain recovers n3 while n1 and n2 continue with e1.
func (v *virtual) splitBrain() {
	v.kill("n3")
	others := []string{"n1", "n2", "e1"}
	for _, id := range others {
		v.net.Cut(id, "n3")
	}
	has, err := ReadRemains(v.stores["n3"])
	if err == nil {
		err = v.open("n3").Recover(has)
	}
	if err != nil {
		v.t.Fatal(err)
	}
	v.kill("n3")
	v.restart("n3")
	v.register("n3")
	for _, id := range others {
		v.net.Heal(id, "n3")
	}
	v.await(time.Minute, "n3 reports the split", func() bool { return v.nodes["n3"].Rival() != "" })
}

// requestRejoin does what linkd rejoin and the daemon do to a running node.
func (v *virtual) requestRejoin(id string) {
	v.t.Helper()
	v.rejoins.Store(id, true)
	v.await(time.Minute, id+" may leave", func() bool { return len(v.ceded[id]) > 0 })
	v.origin = v.nodes[id].Origin()
	v.kill(id)
	v.setAside(id)
	v.rejoins.Delete(id)
	if id == "e1" {
		v.start(v.openEdge(true))
	} else {
		v.restart(id)
	}
	v.origin = Origin{}
	v.register(id)
}

func (v *virtual) wantGeneration(id string, want uint64) {
	v.t.Helper()
	if got := v.nodes[id].Replica().View().Generation(); got != want {
		v.t.Errorf("%s is in generation %d, want %d", id, got, want)
	}
}

func TestRejoinEndsASplitBrainEitherWay(t *testing.T) {
	for generation, leaving := range [][]string{{"n3"}, {"e1", "n1", "n2"}} {
		withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
			v.splitBrain()
			report := v.nodes["n3"].SplitReport()
			if !strings.Contains(report, "the recovered cluster of n3 has run since") || !strings.Contains(report, "served no client; the cluster of e1, n1, n2") {
				t.Errorf("report: %s", report)
			}
			for _, id := range leaving {
				v.requestRejoin(id)
				v.wantGeneration(id, uint64(generation))
			}
			v.await(time.Minute, "three vote", func() bool { return len(v.votes()) == 3 })
		})
	}
}

func TestRecoveredNodeRestartsDuringASplitBrain(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		v.kill("n3")
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := v.open("n3").Start(ctx); err != nil {
			t.Fatal(err)
		}
		v.register("n3")
		v.wantGeneration("n3", 1)
		v.await(time.Minute, "n3 reports the split", func() bool { return v.nodes["n3"].Rival() != "" })
	})
}

func TestRejectedOnlyVoterCanBeRecoveredAgain(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		v.kill("n3")
		// A restored cluster has another ID, and rejects any generation.
		if err := v.stores["n3"].SetLineage(store.Lineage{Cluster: "another", Generation: 1}); err != nil {
			t.Fatal(err)
		}
		v.staysOut("n3", "no longer belongs")
		has, err := ReadRemains(v.stores["n3"])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := v.open("n3").Survey(t.Context(), has); err == nil {
			t.Error("a recovery is allowed while the other cluster runs")
		}
		for _, id := range []string{"n1", "n2", "n3"} {
			v.kill(id)
		}
		v.staysOut("n3", "rejected this node's data earlier")

		n := v.open("n3")
		if _, err := n.Survey(t.Context(), has); err != nil {
			t.Fatal(err)
		}
		if err := n.Recover(has); err != nil {
			t.Fatal(err)
		}
		v.kill("n3")
		v.restart("n3")
		v.register("n3")
		v.wantGeneration("n3", 2)
	})
}

func TestStoppedVoterPostponesARejoinThatNeedsItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		for _, id := range []string{"n1", "n2", "n3"} {
			v.kill(id)
		}
		v.rejoins.Store("n1", true)
		v.staysOut("n1", "once the other nodes have a quorum")

		v.restart("n2")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := v.open("n1").Start(ctx); err != nil {
			t.Fatal(err)
		}
		v.register("n1")
		if len(v.ceded["n1"]) > 0 {
			t.Error("n1 has left a cluster of two")
		}
		v.restart("n3")
		v.requestRejoin("n1")
	})
}

// restartEdgeOn gives e1 another store, and returns the error of its start.
func (v *virtual) restartEdgeOn(s *store.Store) error {
	v.kill("e1")
	v.stores["e1"] = s
	ctx, cancel := context.WithTimeout(v.t.Context(), 10*time.Second)
	defer cancel()
	return v.openEdge(true).Start(ctx)
}

func (v *virtual) restartEdgeInMemory() error {
	previous := v.stores["e1"]
	v.t.Cleanup(func() { _ = previous.Close() })
	v.lineage = previous.Lineage()
	return v.restartEdgeOn(edgedisk.Memory(store.Options{}))
}

func TestEdgeInMemoryKeepsItsSideOfASplit(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		for generation := range uint64(2) {
			if err := v.restartEdgeInMemory(); err != nil {
				t.Fatal(err)
			}
			v.register("e1")
			v.wantGeneration("e1", generation)
			v.requestRejoin("e1")
		}
	})
}

func TestEdgeInMemoryWaitsForItsRecoveredCluster(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		v.requestRejoin("e1")
		time.Sleep(2 * inspectEvery)
		v.kill("n3")
		if err := v.restartEdgeInMemory(); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("it has not waited: %v", err)
		}

		v.kill("e1")
		v.restart("n3")
		v.register("n3")
		v.requestRejoin("n3") // the operator keeps the original cluster
		v.start(v.openEdge(true))
		// With entries, its first confirmation must not claim the generation of its former data.
		v.await(time.Second, "e1 has entries", func() bool { return !v.stores["e1"].Blank() })
		v.register("e1")
		v.wantGeneration("e1", 0)
	})
}

func TestUnconfirmedEdgeInMemoryStaysWithItsRecoveredCluster(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		v.requestRejoin("e1")
		time.Sleep(2 * inspectEvery)
		if err := v.restartEdgeInMemory(); err != nil {
			t.Fatal(err)
		}
		v.await(time.Second, "e1 has entries", func() bool { return !v.stores["e1"].Blank() })
		v.kill("n3")
		time.Sleep(5 * inspectEvery)
		if e1 := v.nodes["e1"]; e1.DataRejected() {
			t.Fatalf("the original cluster has rejected it: %s", e1.Outside())
		}

		v.restart("n3")
		v.register("n3", "e1")
		v.wantGeneration("e1", 1)
	})
}

// Both clusters would admit an empty store, and the original one would then refuse its lineage for ever.
func TestEmptyEdgeInMemoryAsksOnlyItsChosenCluster(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		v.splitBrain()
		v.requestRejoin("e1")
		time.Sleep(2 * inspectEvery)
		v.mu.Lock()
		v.refuses["n3 e1"] = true // which delays its entries
		v.mu.Unlock()
		if err := v.restartEdgeInMemory(); err != nil {
			t.Fatal(err)
		}
		v.kill("n3")
		time.Sleep(5 * inspectEvery)
		e1 := v.nodes["e1"]
		if slices.ContainsFunc(v.settle().KnownMembers(), e1.isThisDisk) {
			t.Error("the original cluster has admitted it too")
		}
	})
}

func TestEdgeDiscardsTheDataFromBeforeItsRunInMemory(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		disk := v.stores["e1"]
		if err := v.restartEdgeInMemory(); err != nil {
			t.Fatal(err)
		}
		defer v.stores["e1"].Close()
		if err := v.restartEdgeOn(disk); err == nil || len(v.ceded["e1"]) == 0 {
			t.Errorf("it keeps its old data: %s", v.nodes["e1"].Outside())
		}
	})
}

func TestRemovedEdgeDoesNotReturnFromMemory(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		if err := v.settle().Members().Remove(t.Context(), "e1", false); err != nil {
			t.Fatal(err)
		}
		if err := v.restartEdgeInMemory(); err == nil || !strings.Contains(err.Error(), "only a member") {
			t.Errorf("want a start that fails, so that the next one tests the disk again; got %v", err)
		}
	})
}

func TestStartingVoterKnowsItsEdges(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		id := v.settle().o.ID
		v.kill(id)
		if !v.open(id).isMember("e1") {
			t.Error("the edge is refused until Raft runs")
		}
	})
}
