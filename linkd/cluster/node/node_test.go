package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/lib/loopback"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var metro, _ = group.TimingProfile("metro")

func recorder(t *testing.T) *failover.Recorder {
	t.Helper()
	r, err := failover.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// cluster is three nodes on loopback.
type cluster struct {
	t         *testing.T
	listeners []net.Listener
	peers     []Peer
	stores    []*store.Store
	nodes     []*Node
	duties    chan string
	out       io.Writer // of the nodes' logs
	level     hclog.Level
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, duties: make(chan string, 100), out: t.Output(), level: hclog.Info}
	for i := range 3 {
		l, err := net.Listen("tcp", loopback.Address(t)) // tests close it, and open it again
		if err != nil {
			t.Fatal(err)
		}
		c.listeners = append(c.listeners, l)
		c.peers = append(c.peers, Peer{ID: fmt.Sprintf("n%d", i+1), Address: l.Addr().String()})
		c.stores = append(c.stores, store.Memory(store.Options{}))
		c.nodes = append(c.nodes, nil)
	}
	return c
}

func (c *cluster) open(i int) *Node {
	c.t.Helper()
	id := c.peers[i].ID
	n, err := New(Options{
		ID: id, Peers: c.peers, Listener: c.listeners[i], Store: c.stores[i], Clock: clock.System(), Timing: metro,
		Logger: hclog.New(&hclog.LoggerOptions{Name: id, Output: c.out, Level: c.level}),
		Self:   &fsmpb.Node{Id: id, Level: fsm.MaxLevel}, Settings: &fsmpb.Settings{},
		Seed:     []*fsmpb.Command{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Seed: true, Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}}},
		Failover: recorder(c.t),
		Fatal:    func(err error) { c.t.Errorf("node %s: %v", id, err) },
	})
	if err != nil {
		c.t.Fatal(err)
	}
	n.Duty(func(ctx context.Context, term uint64) error {
		c.duties <- "gained " + id
		<-ctx.Done()
		c.duties <- "lost " + id
		return nil
	})
	c.nodes[i] = n
	return n
}

// startAll starts the nodes together: an empty cluster forms only when all are there.
func (c *cluster) startAll() {
	c.t.Helper()
	var started sync.WaitGroup
	for i := range c.nodes {
		n := c.open(i)
		started.Go(func() {
			if err := n.Start(c.t.Context()); err != nil {
				c.t.Errorf("start %s: %v", n.o.ID, err)
			}
		})
	}
	started.Wait()
}

func (c *cluster) stopAll() {
	for i, n := range c.nodes {
		if n != nil {
			if err := n.Stop(); err != nil {
				c.t.Errorf("stop: %v", err)
			}
		}
		if err := c.stores[i].Close(); err != nil {
			c.t.Errorf("close the store: %v", err)
		}
	}
}

func (c *cluster) leader() *Node {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 30*time.Second)
	defer cancel()
	for {
		for _, n := range c.nodes {
			if n != nil && n.Role().Leading() {
				return n
			}
		}
		select {
		case <-c.nodes[0].Role().Changed():
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			c.t.Fatal("no leader")
		}
	}
}

func TestCluster_FormsSeedsAndHandsOver(t *testing.T) {
	c := newCluster(t)
	c.startAll()
	defer c.stopAll()
	leader := c.leader()
	for _, n := range c.nodes {
		if n.Role().Live() {
			t.Errorf("node %s serves clients before it knows that its state is of now", n.o.ID)
		}
		if err := n.Register(t.Context()); err != nil {
			t.Fatal(err)
		}
		if !n.Role().Live() {
			t.Errorf("node %s has applied what there was, and serves no clients", n.o.ID)
		}
	}
	for _, n := range c.nodes {
		v, err := n.Replica().WaitFor(t.Context(), func(s *fsm.State) bool {
			_, seeded := s.Switch("pbx")
			_, known := s.Node("n3")
			return seeded && known && s.ClusterID() != "" && s.Level() == fsm.MaxLevel
		})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := v.ClusterID(), c.nodes[0].Replica().View().ClusterID(); got != want {
			t.Errorf("cluster ID %q, at n1 %q", got, want)
		}
	}
	if got := <-c.duties; got != "gained "+leader.o.ID {
		t.Errorf("first duty %q", got)
	}
	// A follower's proposal goes through the leader.
	for _, n := range c.nodes {
		if n != leader {
			if _, err := n.Log().Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: n.o.ID, Protocol: "csta"}}}}); err != nil {
				t.Error(err)
			}
		}
	}
	if err := leader.Leave(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The next one may begin before this one has ended all.
	if got := []string{<-c.duties, <-c.duties}; !slices.Contains(got, "lost "+leader.o.ID) {
		t.Errorf("after handing over: %q", got)
	}
	if next := c.leader(); next == leader {
		t.Error("the node that left leads again")
	}
}

func TestStart_WaitsForEveryPeer(t *testing.T) {
	c := newCluster(t)
	n := c.open(0)
	defer c.stopAll()
	for _, l := range c.listeners[1:] {
		l.Close()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := n.Start(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("one of three empty nodes started alone: %v", err)
	}
}
