package node

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet/pipenet"
)

// host is a node's disk, wall clock and log, each of which a test can disturb.
type host struct {
	raft.LogStore
	clock.Clock
	writeTime atomic.Int64         // nanoseconds
	offset    atomic.Int64         // of the wall clock
	dead      atomic.Bool          // its node opens no more connections
	line      atomic.Pointer[line] // towards the host; nil: unlimited
	onWrite   atomic.Pointer[func()]
	onLine    sync.Map // func() by the text of a line
}

func (h *host) Now() time.Time { return time.Now().Add(time.Duration(h.offset.Load())) }

func (h *host) StoreLogs(logs []*raft.Log) error {
	if f := h.onWrite.Load(); f != nil {
		(*f)()
	}
	time.Sleep(time.Millisecond + time.Duration(h.writeTime.Load()))
	return h.LogStore.StoreLogs(logs)
}

type hookedLog struct {
	hclog.Logger
	host *host
}

func (l hookedLog) Named(string) hclog.Logger { return l }

func (l hookedLog) Info(text string, _ ...any) {
	if f, ok := l.host.onLine.Load(text); ok {
		f.(func())()
	}
}

// stalling is a virtual cluster of three on such hosts, at the highest feature level.
type stalling struct {
	*virtual
	hosts map[string]*host
	acked []string // switches that were created
}

// withStalling runs a test on a cluster that n1 leads. prepare runs before it is formed.
func withStalling(t *testing.T, test func(*stalling), prepare ...func(*stalling)) {
	synctest.Test(t, func(t *testing.T) {
		v := &stalling{virtual: &virtual{t: t, level: fsm.MaxLevel, net: pipenet.New(), stores: map[string]*store.Store{}, nodes: map[string]*Node{}}, hosts: map[string]*host{}}
		for _, id := range []string{"n1", "n2", "n3"} {
			mem := raft.NewInmemStore()
			v.peers, v.hosts[id] = append(v.peers, Peer{id, id}), &host{LogStore: mem, Clock: clock.Monotonic()}
			v.stores[id] = store.New(v.hosts[id], mem, raft.NewInmemSnapshotStore(), store.Options{Clock: clock.Monotonic()})
		}
		for _, f := range prepare {
			f(v)
		}
		defer time.Sleep(time.Minute) // for goroutines that are still paused
		defer v.close()
		v.up("n1", "n2", "n3")
		v.register("n1", "n2", "n3")
		v.give("n1")
		test(v)
	})
}

func (v *stalling) up(ids ...string) {
	var started sync.WaitGroup
	for _, id := range ids {
		l, err := v.net.Listen(id)
		if err != nil {
			v.t.Fatal(err)
		}
		n, err := New(Options{
			ID: id, Peers: v.peers, Listener: l, Store: v.stores[id], Clock: v.hosts[id], Timing: metro,
			Dial: func(ctx context.Context, to string) (net.Conn, error) {
				if v.hosts[id].dead.Load() {
					return nil, net.ErrClosed
				}
				c, err := v.net.Dialer(id)(ctx, to)
				if h := v.hosts[to]; err == nil && h != nil && h.line.Load() != nil {
					c = slowConn{c, h.line.Load()}
				}
				return c, err
			},
			Logger: hookedLog{hclog.NewNullLogger(), v.hosts[id]}, Self: &fsmpb.Node{Id: id, Level: fsm.MaxLevel, RaftAddress: id},
			Settings: &fsmpb.Settings{}, Failover: recorder(v.t), Fatal: func(err error) { v.t.Errorf("%s: %v", id, err) },
		})
		if err != nil {
			v.t.Fatal(err)
		}
		v.nodes[id] = n
		started.Go(func() { v.start(n) })
	}
	started.Wait()
}

func (v *stalling) give(id string) {
	v.t.Helper()
	if lead := v.settle(); lead.o.ID != id {
		if err := lead.Transfer(v.t.Context(), id); err != nil {
			v.t.Fatal(err)
		}
		v.settle()
	}
}

func (v *stalling) drain(id string) {
	lead, _ := v.leader()
	if _, err := lead.Log().Propose(v.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: id, Drained: true}}}); err != nil {
		v.t.Fatal(err)
	}
}

// writes commits through a node every 100 ms, and returns the longest wait.
func (v *stalling) writes(id string, lasts time.Duration) (worst time.Duration) {
	ctx, cancel := context.WithTimeout(v.t.Context(), lasts)
	defer cancel()
	for ; ctx.Err() == nil; clock.Sleep(ctx, 100*time.Millisecond) {
		began, name := time.Now(), fmt.Sprint("s", len(v.acked))
		if _, err := v.nodes[id].Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name}}}}); err == nil {
			v.acked = append(v.acked, name)
		}
		worst = max(worst, time.Since(began))
	}
	return worst
}

func (v *stalling) writesWithin(limit time.Duration, id string, lasts time.Duration) {
	v.t.Helper()
	if worst := v.writes(id, lasts); worst > limit {
		v.t.Errorf("a write waited for %s, more than %s", worst, limit)
	}
}

// agree checks that every node has every acknowledged write, and the same log.
func (v *stalling) agree() {
	v.t.Helper()
	time.Sleep(3 * time.Second)
	lead, _ := v.leader()
	for id, n := range v.nodes {
		for _, name := range v.acked {
			if _, ok := n.Replica().View().Switch(name); !ok {
				v.t.Fatalf("%s lacks the acknowledged write %s", id, name)
			}
		}
		for i := uint64(1); i <= n.Raft().CommitIndex(); i++ {
			var own, other raft.Log
			if v.stores[id].Logs.GetLog(i, &own) == nil && lead.o.Store.Logs.GetLog(i, &other) == nil && string(own.Data) != string(other.Data) {
				v.t.Fatalf("committed entry %d differs on %s and %s", i, id, lead.o.ID)
			}
		}
	}
}

// hashicorp/raft#695.
func TestPauseAfterWinningAnElection(t *testing.T) {
	for range 8 {
		withStalling(t, func(v *stalling) {
			v.hosts["n3"].onLine.Store("election won", func() {
				v.hosts["n3"].onLine.Delete("election won")
				time.Sleep(8 * time.Second)
			})
			if err := v.nodes["n1"].Transfer(v.t.Context(), "n3"); err != nil {
				v.t.Fatal(err)
			}
			v.writes("n1", 12*time.Second)
			v.agree()
		})
	}
}

// With heartbeats in Raft's main loop, a write that outlasts the lease deposes the leader.
func TestSlowFollowersCauseNoElection(t *testing.T) {
	withStalling(t, func(v *stalling) {
		term := v.nodes["n1"].Raft().CurrentTerm()
		v.hosts["n2"].writeTime.Store(int64(2 * time.Second))
		v.hosts["n3"].writeTime.Store(int64(2 * time.Second))
		v.writes("n1", time.Minute)
		if now := v.nodes["n1"].Raft().CurrentTerm(); now != term || len(v.acked) < 10 {
			v.t.Errorf("%d elections and %d writes in a minute", now-term, len(v.acked))
		}
	})
}

// hashicorp/raft#696.
func TestDrainSkipsADeadVoter(t *testing.T) {
	withStalling(t, func(v *stalling) {
		v.kill("n2")
		v.writes("n3", 20*time.Second)
		v.drain("n1")
		v.writesWithin(soon, "n3", 10*time.Second)
		if lead, _ := v.leader(); lead.o.ID != "n3" {
			v.t.Errorf("%s leads", lead.o.ID)
		}
	})
}

func TestWitnessHandsOverToTheLiving(t *testing.T) {
	withStalling(t, func(v *stalling) {
		v.drain("n3")
		v.net.Cut("n1", "n2") // the witness gets the longer log
		v.writes("n1", 50*time.Millisecond)
		v.kill("n1")
		v.net.Heal("n1", "n2")
		v.writesWithin(time.Second, "n2", 10*time.Second)
		if lead, _ := v.leader(); lead.o.ID != "n2" {
			v.t.Errorf("%s leads", lead.o.ID)
		}
	})
}

// The target fails at each step: before it has caught up, while writes are held back, and
// during its election. Afterwards the first leader can lead and commit again.
func TestTargetFailsDuringTheTransfer(t *testing.T) {
	for name, fail := range map[string]func(*stalling){
		"killed":      func(v *stalling) { v.hosts["n2"].dead.Store(true); v.net.Kill("n2") },
		"partitioned": func(v *stalling) { v.net.Cut("n1", "n2"); v.net.Cut("n2", "n3") },
	} {
		for step, limit := range []time.Duration{soon, metro.Election + soon, 5 * metro.Election} {
			t.Run(fmt.Sprint(name, " at step ", step+1), func(t *testing.T) {
				withStalling(t, func(v *stalling) {
					var writes atomic.Int32
					var failed atomic.Bool
					strike := func() {
						if !failed.Swap(true) {
							fail(v)
						}
					}
					onWrite := func() {
						if int(writes.Add(1)) == step+1 && step < 2 {
							strike()
						}
					}
					v.hosts["n2"].onWrite.Store(&onWrite)
					v.hosts["n2"].onLine.Store("election won", strike)
					first := v.nodes["n1"]
					go func() {
						for range 3 { // Raft's own transfer wedges at the second attempt
							_ = first.Transfer(v.t.Context(), "n2")
						}
					}()
					v.await(time.Second, "the target fails", failed.Load)
					v.writesWithin(limit, "n3", 15*time.Second)
					v.give("n1")
					v.writesWithin(soon, "n3", time.Second)
				})
			})
		}
	}
}

func TestReturningFollowerReplicatesAtOnce(t *testing.T) {
	for _, away := range []time.Duration{21 * time.Second, 25 * time.Second} {
		withStalling(t, func(v *stalling) {
			v.kill("n2")
			v.writes("n1", away)
			v.up("n2")
			time.Sleep(500 * time.Millisecond)
			v.kill("n3")
			v.writesWithin(soon, "n1", 10*time.Second)
		})
	}
}

func TestSnapshotTransferThatOutlastsTheTrailingLog(t *testing.T) {
	withStalling(t, func(v *stalling) {
		lead := v.nodes["n1"].Raft()
		c := lead.ReloadableConfig()
		c.TrailingLogs, c.SnapshotThreshold, c.SnapshotInterval = 50, 40, time.Second
		if err := lead.ReloadConfig(c); err != nil {
			v.t.Fatal(err)
		}
		v.kill("n3")
		v.writes("n1", 40*time.Second)
		var sent atomic.Int32
		v.hosts["n1"].onLine.Store("installing snapshot on", func() { sent.Add(1); time.Sleep(20 * time.Second) })
		v.up("n3")
		v.writes("n1", 50*time.Second)
		first, _ := v.stores["n1"].Logs.FirstIndex()
		if sent.Load() != 1 || lead.LastIndex()-first > 150 {
			v.t.Fatalf("%d snapshots were sent, and the leader keeps %d entries", sent.Load(), lead.LastIndex()-first)
		}
		v.agree()
	})
}
