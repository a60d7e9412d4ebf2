package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet/pipenet"
)

// newVirtualOn is newVirtual with nodes' logs on disks that may be sick, and a seed.
func newVirtualOn(t *testing.T, disk func(id string, mem raft.LogStore) raft.LogStore, stuck func(id string), seed ...*fsmpb.Command) *virtual {
	v := &virtual{t: t, level: fsm.MaxLevel, net: pipenet.New(), stores: map[string]*store.Store{}, nodes: map[string]*Node{}, refuses: map[string]bool{}, unfit: map[string]string{}, ceded: map[string]chan string{}, seed: seed}
	for i := range 3 {
		id := fmt.Sprintf("n%d", i+1)
		v.peers = append(v.peers, Peer{ID: id, Address: id})
		mem := raft.NewInmemStore()
		v.stores[id] = store.New(disk(id, mem), mem, raft.NewInmemSnapshotStore(), store.Options{
			Clock: clock.Monotonic(), OnStuck: func(string, time.Duration) { stuck(id) },
		})
	}
	var started sync.WaitGroup
	for _, p := range v.peers {
		n := v.open(p.ID)
		started.Go(func() { v.start(n) })
	}
	started.Wait()
	return v
}

// slowDisk takes its time for each write, and hangs while gate is set.
type slowDisk struct {
	raft.LogStore
	takes time.Duration
	gate  atomic.Pointer[chan struct{}]
}

func (d *slowDisk) StoreLogs(l []*raft.Log) error {
	time.Sleep(d.takes)
	if g := d.gate.Load(); g != nil {
		<-*g
	}
	return d.LogStore.StoreLogs(l)
}

func (d *slowDisk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

func put(id string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id, Level: fsm.MaxLevel}}}}
}

// A leader whose disk hangs goes on sending heartbeats, and its Stop waits for the disk.
// Its process ends without that, and it is replaced as any dead leader is.
func TestSick_LeadersDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := map[string]*slowDisk{}
		reported := make(chan string, 3)
		v := newVirtualOn(t, func(id string, mem raft.LogStore) raft.LogStore {
			disks[id] = &slowDisk{LogStore: mem}
			return disks[id]
		}, func(id string) { reported <- id })
		defer v.close()
		old := v.settle()
		gate := make(chan struct{})
		disks[old.o.ID].gate.Store(&gate)
		go func() { _, _ = old.Log().Propose(t.Context(), put("x")) }()
		if id := <-reported; id != old.o.ID {
			t.Fatalf("the disk of %s is reported, that of %s hangs", id, old.o.ID)
		}
		v.net.Kill(old.o.ID)
		delete(v.nodes, old.o.ID)
		if next, took := v.leader(); took > soon {
			t.Errorf("%s leads after %v", next.o.ID, took)
		}
		close(gate)
		if err := old.Stop(); err != nil {
			t.Error(err)
		}
	})
}

// The first leader dies while it seeds the cluster. The next one goes on.
func TestSeed_CutShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seed := []*fsmpb.Command{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Seed: true, Switch: &fsmpb.Switch{Name: "pbx"}}}}}
		const batches = 200
		for i := range batches {
			seed = append(seed, &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{
				Seed: true, Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: fmt.Sprint(1000 + i)}},
			}}})
		}
		v := newVirtualOn(t, func(_ string, mem raft.LogStore) raft.LogStore {
			return &slowDisk{LogStore: mem, takes: time.Millisecond}
		}, func(string) {}, seed...)
		defer v.close()
		devices := func(n *Node) (count int) {
			for range n.Replica().View().Devices("pbx") {
				count++
			}
			return count
		}
		var first *Node
		for began := time.Now(); first == nil; time.Sleep(time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatal("nobody seeds the cluster")
			}
			for _, n := range v.nodes {
				if n.Raft().State() == raft.Leader && devices(n) > batches/10 {
					first = n
				}
			}
		}
		if n := devices(first); n == batches {
			t.Fatal("the seed was complete: nothing is tested")
		}
		v.kill(first.o.ID)
		next, _ := v.leader()
		if n := devices(next); n != batches || next.Replica().View().Seeding() {
			t.Errorf("%s leads with %d of %d devices, still seeding: %v", next.o.ID, n, batches, next.Replica().View().Seeding())
		}
		// What an operator takes out afterwards stays out.
		if _, err := next.Log().Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"1000"}}}}); err != nil {
			t.Fatal(err)
		}
		v.restart(first.o.ID)
		v.settle()
		v.kill(next.o.ID)
		if last, _ := v.leader(); devices(last) != batches-1 {
			t.Errorf("%d devices after one was deleted from %d", devices(last), batches)
		}
	})
}

// A leader that can't do its work hands over; if there is nobody, it tries again.
func TestLead_WorkThatFailsIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 1)
		defer v.close()
		v.settle()
		v.kill("n1")
		n := v.open("n1")
		var tries atomic.Int32
		n.Duty(func(ctx context.Context, _ uint64) error {
			if tries.Add(1) < 3 {
				return errors.New("not yet")
			}
			<-ctx.Done()
			return nil
		})
		v.start(n)
		time.Sleep(10 * time.Second)
		if !n.Role().Leading() || tries.Load() != 3 {
			t.Errorf("leading: %v, after %d tries", n.Role().Leading(), tries.Load())
		}
	})
}

// fill makes the log long enough for each node to have taken hashes.
func (v *virtual) fill(n *Node) {
	v.t.Helper()
	for i := range fsm.HashEvery + 10 {
		if _, err := n.Log().Propose(v.t.Context(), put(fmt.Sprint("x", i%5))); err != nil {
			v.t.Fatal(err)
		}
	}
}

// One node's state is wrong, and it leads. It hands over, and nobody ends.
func TestDoubt_OddLeaderHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.keeps.Store(true)
		odd := v.settle()
		odd.Replica().Spoil()
		v.fill(odd)
		time.Sleep(2 * compareEvery)
		next, _ := v.leader()
		if next == odd || next.Doubt() != nil {
			t.Fatalf("%s leads, in doubt: %v; the odd one is %s", next.o.ID, next.Doubt(), odd.o.ID)
		}
		if err := odd.Doubt(); !errors.Is(err, errOutvoted) || odd.StateStats().Doubtful != 1 {
			t.Errorf("the odd node says of itself: %v", err)
		}
		if err := odd.Raft().Snapshot().Error(); err == nil {
			t.Error("the odd node took a snapshot of its state")
		}
		if n := len(v.nodes); n != 3 || v.elections() != 0 {
			t.Errorf("%d nodes run, %d elections", n, v.elections())
		}
		// It starts again, and finds the right state on its disk.
		v.kill(odd.o.ID)
		v.restart(odd.o.ID)
		again := v.nodes[odd.o.ID]
		v.fill(next)
		time.Sleep(2 * compareEvery)
		if err := again.Doubt(); err != nil || again.StateStats().Compared == 0 {
			t.Errorf("after a new start: %v, compared %d times", err, again.StateStats().Compared)
		}
	})
}

// A leader whose memory changed by itself knows that it is the one, whatever the others'
// hashes say, and until it starts again.
func TestDoubt_SpoiltLeaderHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		old := v.settle()
		v.fill(old)
		old.Replica().SetDoubt(fmt.Errorf("write a snapshot: %w", fsm.ErrSpoilt))
		time.Sleep(2 * compareEvery)
		if next, _ := v.leader(); next == old || v.elections() != 0 {
			t.Errorf("%s leads, before %s; %d elections", next.o.ID, old.o.ID, v.elections())
		}
		if err := old.Doubt(); !errors.Is(err, fsm.ErrSpoilt) {
			t.Errorf("the doubt is %v", err)
		}
	})
}

// With one node down nobody can tell which of the other two is wrong: both say so, and
// go on.
func TestDoubt_OneAgainstOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.kill(v.followers(lead)[0].o.ID)
		lead.Replica().Spoil()
		v.fill(lead)
		time.Sleep(2 * compareEvery)
		for _, n := range v.nodes {
			if err := n.Doubt(); !errors.Is(err, errDisputed) {
				t.Errorf("%s: %v", n.o.ID, err)
			}
		}
		if now, _ := v.leader(); now != lead {
			t.Errorf("%s leads, before %s", now.o.ID, lead.o.ID)
		}
	})
}

func TestJudge(t *testing.T) {
	for _, x := range []struct {
		voters int
		others []uint64 // own: 1
		want   error
	}{
		{3, []uint64{1, 1}, nil},
		{3, []uint64{2, 2}, errOutvoted},
		{3, []uint64{1, 2}, nil}, // it is the other one
		{3, []uint64{2, 3}, errDisputed},
		{3, []uint64{2}, errDisputed},
		{5, []uint64{2, 2, 2, 1}, errOutvoted},
		{5, []uint64{2, 2, 1}, errDisputed},
		{5, []uint64{2, 1, 1}, nil},
	} {
		others := map[string]hashed{}
		for i, h := range x.others {
			others[fmt.Sprint("n", i+2)] = hashed{Hash: h}
		}
		if err := judge(1, true, others, x.voters); !errors.Is(err, x.want) || (err == nil) != (x.want == nil) {
			t.Errorf("%d voters, the others have %d: %v, want %v", x.voters, x.others, err, x.want)
		}
	}
}

// A disk that can't be read lets Start fail, and Stop ends what was begun.
func TestStart_UnreadableDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		id := v.followers(v.settle())[0].o.ID
		v.kill(id)
		good := v.stores[id]
		v.stores[id] = &store.Store{Logs: unreadable{good.Logs}, Stable: good.Stable, Snapshots: good.Snapshots}
		n := v.open(id)
		if err := n.Start(t.Context()); err == nil {
			t.Error("started")
		}
		v.clean(id)
		v.stores[id] = good
	})
}

type unreadable struct{ raft.LogStore }

func (unreadable) GetLog(uint64, *raft.Log) error { return errors.New("the segment is damaged") }
