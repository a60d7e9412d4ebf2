package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/store"
)

// withEdge runs a test on three voters and the edge e1.
func withEdge(t *testing.T, test func(t *testing.T, v *virtual, lead *Node)) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		v.start(v.openEdge(true))
		v.register("e1")
		time.Sleep(time.Second)
		test(t, v, lead)
	})
}

// replaceVoter has a new spare, which no file lists, take a voter's place.
func (v *virtual) replaceVoter(old, spare string) {
	v.t.Helper()
	v.stores[spare] = store.Memory(store.Options{})
	v.restart(spare)
	v.register(spare)
	v.kill(old)
	if err := v.settle().Members().Remove(v.t.Context(), old, false); err != nil {
		v.t.Fatal(err)
	}
	v.await(time.Minute, spare+" votes", func() bool { return v.votes()[spare] != "" })
	time.Sleep(time.Second)
}

// offline opens a stopped node as linkd recover does.
func (v *virtual) offline(id string) (*Node, *Remains) {
	v.t.Helper()
	r, err := ReadRemains(v.stores[id])
	if err != nil {
		v.t.Fatal(err)
	}
	return v.open(id), r
}

// rejoin is linkd rejoin on a stopped node, until the cluster lets it go.
func (v *virtual) rejoin(id string, open func() *Node) {
	v.t.Helper()
	v.unfit[id] = "an operator requested a rejoin"
	n := open()
	ctx, cancel := context.WithCancel(v.t.Context())
	stopped := make(chan error, 1)
	go func() { stopped <- n.Start(ctx) }()
	select {
	case <-v.ceded[id]:
	case <-time.After(time.Minute):
		v.t.Errorf("%s cannot rejoin: %s", id, n.Outside())
	}
	cancel()
	<-stopped
	v.kill(id)
	v.setAside(id)
}

func TestRecoveryFindsVotersThatTheFileDoesNotList(t *testing.T) {
	for name, c := range map[string]struct {
		history func(v *virtual)
		want    string
	}{
		"in its data": {func(v *virtual) {
			v.replaceVoter("n3", "n4")
			v.kill("n1")
			v.kill("n2")
		}, "2 of 3 voters"},
		"known only to a responding node": {func(v *virtual) {
			v.kill("n1")
			v.settle()
			for _, spare := range []string{"n4", "n5"} {
				v.stores[spare] = store.Memory(store.Options{})
				v.restart(spare)
				v.register(spare)
			}
			for _, old := range []string{"n1", "n2"} {
				if old == "n2" {
					v.kill(old)
				}
				if err := v.settle().Members().Remove(v.t.Context(), old, false); err != nil {
					v.t.Fatal(err)
				}
				v.await(time.Minute, "a spare votes", func() bool { return len(v.votes()) == 3 })
			}
			v.kill("n3")
			v.settle()
			for _, id := range []string{"n4", "n5"} {
				v.net.Cut("n2", id)
			}
			v.restart("n2") // it knows the spares, but has no leader
		}, "the cluster is running"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := newVirtual(t, 3)
				defer v.close()
				v.settle()
				v.register("n1", "n2", "n3")
				c.history(v)
				n, r := v.offline("n1")
				if _, err := n.Survey(t.Context(), r); err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}

func TestNodeRejoinsAfterSparesHaveReplacedItsPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		v.replaceVoter("n3", "n4")
		v.replaceVoter("n2", "n5")
		v.kill("n1")
		v.settle()
		v.rejoin("n1", func() *Node { return v.open("n1") })
	})
}

func TestRecoveryKeepsAnEdgeListedUntilItRejoins(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, lead *Node) {
		survivor := v.followers(lead)[0].o.ID
		v.kill(survivor)
		v.say(lead, "only the edge has it")
		time.Sleep(time.Second)
		for _, n := range append(v.followers(lead), lead) {
			v.kill(n.o.ID)
		}
		n, r := v.offline(survivor)
		others, err := n.Survey(t.Context(), r)
		if err != nil || len(others) != 3 || !others[0].Edge || !strings.HasPrefix(others[0].Report, "edge e1 responds") {
			t.Fatalf("others %+v, error %v", others, err)
		}
		if err := n.Recover(r); err != nil {
			t.Fatal(err)
		}
		v.kill(survivor)
		n = v.open(survivor)
		v.start(n)
		v.register(survivor)
		stranded := func() bool { e, _ := n.Replica().View().Node("e1"); return Stranded(e) }
		before := v.nodes["e1"].Raft().LastIndex()
		time.Sleep(time.Minute)
		if !stranded() || len(v.votes()) != 1 || v.nodes["e1"].Raft().LastIndex() != before || v.nodes["e1"].Outside() == "" {
			t.Errorf("stranded %t, voters %v, the edge reports %q", stranded(), v.votes(), v.nodes["e1"].Outside())
		}
		v.kill("e1")
		v.rejoin("e1", func() *Node { return v.openEdge(true) })
		v.start(v.openEdge(true))
		v.register("e1")
		if stranded() || !n.isEdge("e1") {
			t.Error("the edge has not rejoined")
		}
	})
}

func TestRestoredClusterNamesARunningEdge(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, _ *Node) {
		for _, p := range v.peers {
			v.kill(p.ID)
			v.wipe(p.ID)
		}
		var started sync.WaitGroup
		for _, p := range v.peers {
			n := v.open(p.ID)
			started.Go(func() { v.start(n) })
		}
		started.Wait()
		lead := v.settle()
		v.await(time.Minute, "the leader names the edge", func() bool {
			return slices.ContainsFunc(lead.Rejected(), func(r Rejection) bool { return r.ID == "e1" && r.Edge })
		})
		v.kill("e1")
		v.await(time.Minute, "it forgets a stopped one", func() bool { return len(lead.Rejected()) == 0 })
	})
}

func TestEdgeDoesNotConfirmTheLeader(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, lead *Node) {
		for _, f := range v.followers(lead) {
			if err := lead.Late().VerifyLeader().Error(); err != nil {
				t.Errorf("with a quorum: %v", err)
			}
			v.net.Cut(lead.o.ID, f.o.ID)
		}
		if lead.Late().VerifyLeader().Error() == nil {
			t.Error("the leader is confirmed by itself and an edge")
		}
	})
}

func TestEdgeIsNoQuorumForRemovingAVoter(t *testing.T) {
	withEdge(t, func(t *testing.T, v *virtual, lead *Node) {
		f := v.followers(lead)
		v.kill(f[0].o.ID)
		leaving := applicant{ID: f[1].o.ID, Disk: f[1].disk, Boot: f[1].port.BootID(), Leaves: true}
		if err := lead.Members().Remove(t.Context(), leaving.ID, false); err == nil || !strings.Contains(err.Error(), "1 of 2 voters") {
			t.Fatalf("removal: %v", err)
		}
		if err := lead.Members().admit(t.Context(), leaving); err == nil || !strings.Contains(err.Error(), "1 of 3 voters") {
			t.Errorf("rejoin: %v", err)
		}
	})
}

func TestNonVoterHasNoHashVote(t *testing.T) {
	for _, c := range []struct {
		voters int
		others map[string]hashed // its own hash is 1
		want   error
	}{
		{1, map[string]hashed{"n1": {Hash: 2}}, errOutvoted},
		{3, map[string]hashed{"n1": {Hash: 1}, "n2": {Hash: 2}, "n3": {Hash: 2}}, errOutvoted},
		{3, map[string]hashed{"n1": {Hash: 1}, "n2": {Hash: 2}}, errDisputed},
		{3, map[string]hashed{"n1": {Hash: 1}, "n2": {Hash: 1}, "n3": {Hash: 2}}, nil},
	} {
		if err := judge(1, false, c.others, c.voters); !errors.Is(err, c.want) {
			t.Errorf("%v of %d voters: %v, want %v", c.others, c.voters, err, c.want)
		}
	}
}
