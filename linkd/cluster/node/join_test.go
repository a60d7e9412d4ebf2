package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/raftnet"
)

// wipe gives a dead node an empty disk.
func (v *virtual) wipe(id string) {
	v.t.Helper()
	if err := v.stores[id].Close(); err != nil {
		v.t.Error(err)
	}
	v.stores[id] = store.Memory(store.Options{})
}

// votes are the members with a vote, as the leader has them, with their addresses.
func (v *virtual) votes() map[string]string {
	lead, _ := v.leader()
	all := make(map[string]string)
	for _, m := range lead.Configuration().Servers {
		if m.Suffrage == raft.Voter {
			all[string(m.ID)] = string(m.Address)
		}
	}
	return all
}

// await waits in virtual time.
func (v *virtual) await(limit time.Duration, what string, ok func() bool) {
	v.t.Helper()
	for began := time.Now(); !ok(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > limit {
			v.t.Fatalf("not within %v: %s", limit, what)
		}
	}
}

// register has every node say what it is, as linkd does.
func (v *virtual) register(ids ...string) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), 5*time.Minute)
	defer cancel()
	for _, id := range ids {
		if err := v.nodes[id].Register(ctx); err != nil {
			v.t.Fatalf("register %s: %v", id, err)
		}
	}
}

// A node that lost its disk needs nothing but a start: it votes again when it has all that
// the others have, and its old disk's vote is gone.
func TestLostDiskJoinsAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		for range 4 { // the leader among them
			lead := v.settle()
			for _, id := range []string{v.followers(lead)[0].o.ID, lead.o.ID} {
				before := v.votes()
				v.kill(id)
				v.wipe(id)
				v.restart(id)
				v.await(20*time.Second, id+" votes again", func() bool {
					now := v.votes()
					return len(now) == 3 && now[id] != "" && now[id] != before[id]
				})
				v.register(id)
				if _, err := v.nodes[id].Replica().WaitFor(t.Context(), func(s *fsm.State) bool { return s.ClusterID() != "" }); err != nil {
					t.Error(err)
				}
			}
		}
	})
}

// An empty disk has no vote, whoever asks: Raft's calls for the lost one don't reach it.
func TestEmptyDiskIsNotTheOneBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		id := v.followers(lead)[0].o.ID
		lost := v.votes()[id]
		v.kill(id)
		v.wipe(id)
		n := v.open(id)
		if _, err := lead.port.Raft().Dial(raft.ServerAddress(lost), time.Second); err == nil || !strings.Contains(err.Error(), "earlier data directory") {
			t.Errorf("a Raft stream for the lost disk: %v", err)
		}
		v.start(n)
	})
}

// A second node of a name is refused while the first one lives, and takes its place when
// nobody has answered there for long.
func TestNameThatIsTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		id := v.followers(lead)[0].o.ID
		first, disk := v.nodes[id], v.stores[id]
		v.stores[id] = store.Memory(store.Options{})
		second := v.openAt(id, "elsewhere")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := second.Start(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("two nodes %s: %v", id, err)
		}
		v.clean(id)
		v.nodes[id] = first
		for _, other := range []string{"n1", "n2", "n3", "elsewhere"} {
			v.net.Cut(id, other) // its host is gone without a word
		}
		second = v.openAt(id, "elsewhere")
		began := time.Now()
		v.start(second)
		if took := time.Since(began); took < silence || took > 2*silence {
			t.Errorf("it took the place of a silent node after %v", took)
		}
		if err := errors.Join(first.Stop(), disk.Close()); err != nil {
			t.Error(err)
		}
	})
}

// A new host with a name that is taken waits for its chance. A restart of the node that has the
// name is none.
func TestRestartBesideANamesake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		id := v.followers(lead)[0].o.ID
		first, disk, other := v.nodes[id], v.stores[id], store.Memory(store.Options{})
		v.stores[id] = other
		second := v.openAt(id, "elsewhere")
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- second.Start(ctx) }()
		time.Sleep(time.Minute)
		v.stores[id], v.nodes[id] = disk, first
		v.kill(id)
		time.Sleep(5 * time.Second)
		v.restart(id)
		time.Sleep(time.Minute)
		if why := v.nodes[id].Outside(); why != "" || v.votes()[id] == "" {
			t.Errorf("%s was restarted, and is out: %s", id, why)
		}
		cancel()
		if err := errors.Join(<-ended, second.Stop(), other.Close()); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

// says changes a node's address in the files of those that are started from now on.
func (v *virtual) says(id, address string) {
	v.peers = slices.Clone(v.peers)
	for i := range v.peers {
		if v.peers[i].ID == id {
			v.peers[i].Address = address
		}
	}
}

// An address belongs to whoever is there now, whatever the leader's file said when it started.
func TestAddressIsUsedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		a, b := v.followers(lead)[0].o.ID, v.followers(lead)[1].o.ID
		v.kill(a)
		v.says(a, "elsewhere")
		v.start(v.openAt(a, "elsewhere"))
		v.await(10*time.Second, "its new address", func() bool { return strings.HasPrefix(v.votes()[a], "elsewhere") })
		v.kill(b)
		v.says(b, a)
		v.start(v.openAt(b, a))
		v.await(time.Minute, b+" hears a leader at the address that "+a+" had", func() bool { return v.nodes[b].Role().LeaderKnown() })
		if err := lead.members.Remove(t.Context(), a, false); err != nil {
			t.Fatal(err)
		}
		v.net.Kill("elsewhere")
		v.clean(a)
		v.says(a, "nowhere")
		v.stores["n4"] = store.Memory(store.Options{})
		v.start(v.openAt("n4", "elsewhere"))
		v.await(time.Minute, "n4 votes at the address that "+a+" had", func() bool { return v.votes()["n4"] != "" })
	})
}

// A node with an empty disk finds the others though all of them have moved.
func TestOthersMoveWhileOneJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		for _, id := range []string{"n1", "n2", "n3"} {
			v.kill(id)
		}
		v.wipe("n3")
		joins := v.open("n3")
		joined := make(chan error, 1)
		go func() { joined <- joins.Start(t.Context()) }()
		time.Sleep(time.Second)
		v.says("n1", "a")
		v.says("n2", "b")
		v.start(v.openAt("n1", "a"))
		v.start(v.openAt("n2", "b"))
		select {
		case err := <-joined:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(time.Minute):
			t.Fatal("n3 is not in")
		}
	})
}

// A node that comes back with its disk at another address is found there.
func TestMovedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		id := v.followers(lead)[0].o.ID
		disk := v.nodes[id].disk
		v.kill(id)
		v.start(v.openAt(id, "elsewhere"))
		v.await(10*time.Second, "the new address", func() bool { return v.votes()[id] == raftnet.JoinDisk("elsewhere", disk) })
		v.await(10*time.Second, "a leader is heard of there", func() bool { return v.nodes[id].Role().LeaderKnown() })
	})
}

// A fourth node has no vote until one of three is gone for long. That one comes back without.
func TestSpareStepsIn(t *testing.T) {
	short.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		v.stores["n4"] = store.Memory(store.Options{})
		v.restart("n4")
		v.register("n4")
		time.Sleep(time.Minute)
		if votes := v.votes(); len(votes) != 3 || votes["n4"] != "" {
			t.Errorf("voters are %v", votes)
		}
		id := v.followers(lead)[0].o.ID
		v.kill(id)
		time.Sleep(stepIn - time.Minute)
		if votes := v.votes(); votes[id] == "" {
			t.Errorf("%s lost its vote at once", id)
		}
		v.await(2*time.Minute, "n4 votes", func() bool { votes := v.votes(); return len(votes) == 3 && votes["n4"] != "" })
		gone := v.followers(lead)[0].o.ID // a voter that is gone for long when a spare comes
		v.kill(gone)
		time.Sleep(2 * stepIn)
		v.stores["n5"] = store.Memory(store.Options{})
		v.restart("n5")
		v.await(time.Minute, "n5 votes", func() bool { votes := v.votes(); return len(votes) == 3 && votes["n5"] != "" })
		v.restart(gone)
		v.restart(id)
		time.Sleep(time.Minute)
		if votes := v.votes(); len(votes) != 3 || votes[id] != "" {
			t.Errorf("%s is back, and voters are %v", id, votes)
		}
		if !v.nodes[id].Role().LeaderKnown() {
			t.Errorf("%s is back and hears no leader", id)
		}
	})
}

func TestListedPeersGetVotesBeforeAReserveNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		for _, id := range []string{"n4", "n5", "n6"} {
			v.stores[id] = store.Memory(store.Options{})
			v.restart(id)
			v.register(id)
		}
		v.peers = append(v.peers, Peer{ID: "n5", Address: "n5"}, Peer{ID: "n6", Address: "n6"})
		for _, id := range []string{"n1", "n2", "n3"} {
			v.kill(id)
			v.restart(id)
			time.Sleep(10 * time.Second)
		}
		v.await(time.Minute, "five voters", func() bool { return len(v.votes()) == 5 })
		if votes := v.votes(); votes["n5"] == "" || votes["n6"] == "" {
			t.Errorf("voters are %v, want n5 and n6 among them", votes)
		}
	})
}

// Who was removed doesn't come back by itself, and leaves the state.
func TestRemovedNodeStaysOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		id := v.followers(lead)[0].o.ID
		if err := lead.members.Remove(t.Context(), id, false); err != nil {
			t.Fatal(err)
		}
		v.await(10*time.Second, "it leaves the state", func() bool { _, ok := lead.Replica().View().Node(id); return !ok })
		v.await(time.Minute, "it knows", func() bool { return v.nodes[id].Outside() != "" })
		v.kill(id)
		v.staysOut(id, "the node was removed")
		if len(v.votes()) != 2 {
			t.Errorf("voters are %v", v.votes())
		}
		v.wipe(id)
		v.restart(id)
		v.await(time.Minute, "it votes with an empty disk", func() bool { return len(v.votes()) == 3 })
	})
}

// What would cost the cluster its majority is refused.
func TestRemovalThatWouldLoseTheQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		others := v.followers(lead)
		v.kill(others[0].o.ID)
		if err := lead.members.Remove(t.Context(), others[1].o.ID, false); err == nil || !strings.Contains(err.Error(), "1 of 2 voters") {
			t.Errorf("%v", err)
		}
		if err := lead.members.Remove(t.Context(), lead.o.ID, true); err == nil || !strings.Contains(err.Error(), "leader transfer") {
			t.Errorf("%v", err)
		}
		if err := lead.members.Remove(t.Context(), others[0].o.ID, false); err != nil {
			t.Error(err)
		}
	})
}

// A leader sees whose clock is off.
func TestClocks(t *testing.T) {
	n := &Node{}
	n.clocks.Store("n2", offClock{time.Now(), -time.Hour})
	n.clocks.Store("n3", offClock{time.Now(), time.Second})
	n.clocks.Store("n4", offClock{time.Now().Add(-time.Minute), time.Hour})
	if off := n.Clocks(); len(off) != 1 || off["n2"] != -time.Hour {
		t.Errorf("%v", off)
	}
}
