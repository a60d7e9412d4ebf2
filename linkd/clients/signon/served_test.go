package signon

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"google.golang.org/protobuf/proto"
)

// follower is the Raft of a node that hears no leader, or does again.
type follower struct{ heard atomic.Bool }

func (*follower) Apply([]byte, time.Duration) raft.ApplyFuture { panic("it doesn't lead") }
func (*follower) State() raft.RaftState                        { return raft.Follower }
func (f *follower) LeaderWithID() (raft.ServerAddress, raft.ServerID) {
	if f.heard.Load() {
		return "n1", "n1"
	}
	return "", ""
}

// servedBy is linkd/daemon/serving.go: the log of the group that serves at this moment.
type servedBy struct{ now atomic.Pointer[Log] }

func (s *servedBy) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	return (*s.now.Load()).Propose(ctx, c)
}
func (s *servedBy) turn(l Log) { s.now.Store(&l) }

func TestSignOnsGoWhereTheNodeServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		net, atCluster := new(follower), new(journal)
		cluster := proposer.New(proposer.Options{Raft: net, NowMS: func() int64 { return 0 }, Logger: hclog.NewNullLogger(),
			Forward: func(_ context.Context, _ string, data []byte) ([]byte, error) {
				p := new(fsmpb.Proposal)
				if err := proto.Unmarshal(data, p); err != nil {
					return nil, err
				}
				r := new(fsmpb.ProposalResult)
				for _, c := range p.Commands {
					atCluster.entries = append(atCluster.entries, c.GetSignOns())
					r.Results = append(r.Results, new(fsmpb.ProposalResult_Result))
				}
				return proto.Marshal(r)
			}})
		go cluster.Run(ctx)
		log, island := new(servedBy), new(journal)
		log.turn(cluster)
		d := New(log, "west", hclog.NewNullLogger())
		go d.Run(ctx)

		// n3 is cut off at 0 s. One phone refreshes at 1 s, and is unplugged then. At 4.5 s n3 is an island.
		time.Sleep(time.Second)
		d.On(phone("1000", "a"), time.Minute)
		time.Sleep(3500 * time.Millisecond)
		log.turn(island)
		for range 60 { // an hour: other phones register
			d.On(phone("1001", "b"), 2*time.Minute)
			time.Sleep(time.Minute)
		}
		synctest.Wait()
		if len(island.entries) == 0 {
			t.Error("in an hour the island heard of no phone that registered there")
		}
		net.heard.Store(true)
		synctest.Sleep(time.Second)
		for _, e := range atCluster.entries {
			for _, i := range e.Items {
				if i.Device == "1000" && i.LifeMs > 0 {
					t.Errorf("an hour after its registration ended the cluster hears that %s is registered for %d ms more", i.Device, i.LifeMs)
				}
			}
		}
		cancel()
		synctest.Wait()
	})
}
