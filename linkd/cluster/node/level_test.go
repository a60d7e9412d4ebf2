package node

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/store"
)

const outdatedLevel = fsm.OldestLevel - 1

// stoppedOldCluster leaves the data directories of three voters and any edges, all at outdatedLevel.
// Nodes that are opened later support fsm.MaxLevel.
func stoppedOldCluster(t *testing.T, edges ...string) *virtual {
	v := newVirtualAt(t, outdatedLevel, 3, nil)
	lead := v.elected()
	record := func(n *Node) {
		put := &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n.Self()}}}
		if _, err := lead.Log().Propose(t.Context(), put); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range v.nodes {
		record(n)
	}
	v.edges = make(map[string]bool)
	for _, id := range edges {
		v.edges[id], v.stores[id] = true, store.Memory(store.Options{})
		edge := v.open(id)
		record(edge)
		v.start(edge)
	}
	time.Sleep(time.Second)
	for id := range v.nodes {
		v.kill(id)
	}
	v.level = fsm.MaxLevel
	return v
}

func (v *virtual) elected() (lead *Node) {
	v.t.Helper()
	v.await(time.Minute, "an election", func() bool {
		for _, n := range v.nodes {
			if n.Elected() {
				lead = n
			}
		}
		return lead != nil
	})
	return lead
}

// boot starts nodes together, and registers each in the background, as the daemon does.
func (v *virtual) boot(ctx context.Context, ids ...string) {
	for _, id := range ids {
		n := v.open(id)
		go func() {
			v.start(n)
			_ = n.Register(ctx) // it fails only when ctx ends
		}()
	}
}

// expectBlockedBy checks that no node serves for a minute, and that the nodes know why.
func (v *virtual) expectBlockedBy(id string) {
	v.t.Helper()
	time.Sleep(time.Minute)
	for _, n := range v.nodes {
		state := n.Replica().View()
		if outdated := group.Outdated(state); state.Level() != outdatedLevel || !slices.Equal(outdated, []string{id}) {
			v.t.Fatalf("%s is at level %d with the outdated members %q, want %d and %s", n.o.ID, state.Level(), outdated, outdatedLevel, id)
		}
		if n.Role().Live() || n.Role().Leading() || n.o.ID != id && !n.AwaitsUpgrade() {
			v.t.Fatalf("%s: live %v, leading %v, awaits the upgrade %v", n.o.ID, n.Role().Live(), n.Role().Leading(), n.AwaitsUpgrade())
		}
	}
}

func (v *virtual) expectServiceAt(level uint32) {
	v.t.Helper()
	for _, n := range v.nodes {
		v.await(2*time.Minute, n.o.ID+" serves", func() bool { return n.Role().Live() && n.Replica().View().Level() == level })
	}
	v.leader()
}

func TestOldClusterServesOnceItsLostMemberIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := stoppedOldCluster(t)
		defer v.close()
		v.boot(t.Context(), "n1", "n2")
		v.expectBlockedBy("n3")
		if err := v.elected().Members().Remove(t.Context(), "n3", false); err != nil {
			t.Fatal(err)
		}
		v.expectServiceAt(fsm.MaxLevel)
	})
}

func TestOldClusterServesOnceItsEdgeIsUpgraded(t *testing.T) {
	for name, keepsData := range map[string]bool{"with its data": true, "with an empty directory": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := stoppedOldCluster(t, "e1")
				defer v.close()
				v.boot(t.Context(), "n1", "n2", "n3")
				v.expectBlockedBy("e1")
				newEdge := applicant{ID: "e2", Disk: "d2", Address: "e2", Blank: true, Edge: true, Level: fsm.MaxLevel}
				if err := v.elected().Members().admit(t.Context(), newEdge); err == nil || !strings.Contains(err.Error(), "finish the upgrade") {
					t.Errorf("a new edge during the upgrade: %v", err)
				}
				if !keepsData {
					v.wipe("e1")
				}
				v.boot(t.Context(), "e1")
				v.expectServiceAt(fsm.MaxLevel)
			})
		})
	}
}

func TestUpgradedLeaderYieldsToAnOutdatedVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := stoppedOldCluster(t)
		defer v.close()
		v.boot(t.Context(), "n1", "n2")
		v.elected()
		v.level = outdatedLevel
		v.restart("n3")
		v.expectBlockedBy("n3")
		if lead := v.elected(); lead.o.ID != "n3" {
			t.Errorf("%s leads, although only n3 could serve", lead.o.ID)
		}
	})
}

func TestUpgradedLeaderDoesNotYieldToADrainedVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := stoppedOldCluster(t)
		defer v.close()
		v.boot(t.Context(), "n1", "n2")
		lead := v.elected()
		drain := &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: "n3", Drained: true}}}
		if _, err := lead.Log().Propose(t.Context(), drain); err != nil {
			t.Fatal(err)
		}
		term := lead.Raft().CurrentTerm()
		v.level = outdatedLevel
		v.restart("n3")
		v.expectBlockedBy("n3")
		if now := lead.Raft().CurrentTerm(); now != term {
			t.Errorf("the term rose from %d to %d", term, now)
		}
	})
}

func TestStrandedEdgeDoesNotBlockARecoveredOldCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := stoppedOldCluster(t, "e1")
		defer v.close()
		remains, err := ReadRemains(v.stores["n1"])
		if err == nil {
			err = v.open("n1").Recover(remains)
		}
		if err != nil {
			t.Fatal(err)
		}
		v.kill("n1")
		v.boot(t.Context(), "n1")
		v.expectServiceAt(fsm.OldestLevel)
		if edge, _ := v.nodes["n1"].Replica().View().Node("e1"); !Stranded(edge) {
			t.Errorf("the edge's record is %v", edge)
		}
	})
}

func TestLeaderOfAnOldClusterReportsASplitBrainAndRejections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := stoppedOldCluster(t)
		defer v.close()
		v.boot(t.Context(), "n1", "n2")
		v.expectBlockedBy("n3")
		lead := v.elected()
		if !lead.ownProgress().Leads {
			t.Error("the leader denies that it leads, so followers skip the check of its history")
		}
		lead.rejected.note(applicant{ID: "e1", Edge: true})
		if got := lead.Rejected(); len(got) != 1 || got[0].ID != "e1" {
			t.Errorf("the rejections are %v, want e1", got)
		}

		v.net.Cut("n1", "n3")
		v.net.Cut("n2", "n3")
		remains, err := ReadRemains(v.stores["n3"])
		if err == nil {
			err = v.open("n3").Recover(remains)
		}
		if err != nil {
			t.Fatal(err)
		}
		v.kill("n3")
		v.restart("n3")
		v.register("n3")
		v.net.Heal("n1", "n3")
		v.net.Heal("n2", "n3")
		v.await(time.Minute, "the old cluster reports the split", func() bool { return lead.Rival() == "n3" })
		if level := lead.Replica().View().Level(); level != outdatedLevel {
			t.Errorf("the old cluster is at level %d, want %d", level, outdatedLevel)
		}
	})
}
