package group

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// aheadClock is a clock whose wall time is ahead of log time, as after an outage.
type aheadClock struct {
	clock.Clock
	by atomic.Int64
}

func (c *aheadClock) Now() time.Time { return c.Clock.Now().Add(time.Duration(c.by.Load())) }

// startPair starts two voters at the highest feature level, and returns the leader first.
func startPair(t *testing.T, o Options) (leader, follower *Group) {
	var groups []*Group
	var transports []*raft.InmemTransport
	servers := []raft.Server{{ID: "n1", Address: "n1"}, {ID: "n2", Address: "n2"}}
	for _, s := range servers {
		_, transport := raft.NewInmemTransport(s.Address)
		for _, other := range transports {
			transport.Connect(other.LocalAddr(), other)
			other.Connect(s.Address, transport)
		}
		transports = append(transports, transport)
	}
	for i, s := range servers {
		disk := store.Memory(store.Options{})
		trace, err := failover.New(nil)
		o.ID, o.Store, o.Failover = string(s.ID), disk, trace
		g := New(o)
		if err := errors.Join(err, g.Bootstrap(transports[i], servers), g.Start(t.Context(), transports[i])); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := errors.Join(g.Stop(transports[i].Close), disk.Close()); err != nil {
				t.Error(err)
			}
		})
		groups = append(groups, g)
	}
	time.Sleep(3 * time.Second)
	leader, follower = groups[0], groups[1]
	if !leader.Role().Leading() {
		leader, follower = follower, leader
	}
	for _, s := range servers {
		if _, err := leader.proposer.Propose(t.Context(), putNode(string(s.ID))); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := follower.Replica().WaitFor(t.Context(), func(v *fsm.State) bool { return v.Level() == fsm.MaxLevel }); err != nil {
		t.Fatal(err)
	}
	return leader, follower
}

func putNode(id string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id, Level: fsm.MaxLevel}}}}
}

// The old leader forwards its backlog as soon as it knows the new one, which is still requesting the voters' time.
func TestFirstEntryAfterAnOutageHasThePresentWallTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = 500 * time.Millisecond
		wall := &aheadClock{Clock: clock.Monotonic()}
		leader, successor := startPair(t, Options{
			Level: fsm.MaxLevel, Clock: wall, Timing: timings["lan"], Logger: hclog.NewNullLogger(), Settings: fsm.DefaultSettings(), Fatal: func(err error) { t.Error(err) },
			AgreedTime: func(ctx context.Context) (time.Time, bool) {
				clock.Sleep(ctx, roundTrip)
				return wall.Now(), true
			},
		})
		wall.by.Store(int64(time.Minute))
		if err := leader.raft.LeadershipTransfer().Error(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(roundTrip / 5)
		if _, err := successor.proposer.Propose(t.Context(), putNode("n1")); err != nil {
			t.Fatal(err)
		}
		_, wallMS, _ := successor.Replica().Now()
		if behind := wall.Now().Sub(time.UnixMilli(wallMS)); behind.Abs() > time.Second {
			t.Errorf("the first entry's wall time is %s behind", behind)
		}
	})
}
