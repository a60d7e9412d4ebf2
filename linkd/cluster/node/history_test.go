package node

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

var voterIDs = []string{"n1", "n2", "n3"}

// threeAndEdge returns three voters and the edge e1.
func threeAndEdge(t *testing.T) (*chaos, *Node) {
	c := newChaos(t, 3, 1)
	c.level = fsm.MaxLevel
	c.settle()
	c.register(voterIDs...)
	edge := c.openEdge(true)
	c.start(edge)
	c.register("e1")
	time.Sleep(2 * inspectEvery)
	return c, edge
}

// takeImages copies the disks of running nodes.
func (c *chaos) takeImages(ids ...string) {
	for _, id := range ids {
		c.images[id] = c.image(c.stores[id])
	}
}

// restoreImages stops all the nodes, and then starts them from their images.
func (c *chaos) restoreImages(ids ...string) {
	for _, id := range ids {
		c.down(id)
	}
	for _, id := range ids {
		c.change(id, c.disk(c.images[id]))
	}
}

// apart runs f while a node reaches no other voter.
func (c *chaos) apart(id string, f func()) {
	for _, other := range voterIDs {
		c.net.Cut(id, other)
	}
	f()
	for _, other := range voterIDs {
		c.net.Heal(id, other)
	}
}

// commitSome commits twenty entries, and waits until every node has registered a higher age.
func (c *chaos) commitSome(prefix string) {
	for i := range 20 {
		lead, _ := c.leader()
		c.virtual.say(lead, fmt.Sprint(prefix, i))
	}
	time.Sleep(aging + 3*inspectEvery)
}

func (c *chaos) switchOver() {
	lead, _ := c.leader()
	if err := lead.Transfer(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
	time.Sleep(time.Second)
}

func compact(t *testing.T, n *Node) {
	config := n.Raft().ReloadableConfig()
	config.TrailingLogs = 1
	if err := n.Raft().ReloadConfig(config); err != nil {
		t.Fatal(err)
	}
	if err := n.Raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
}

func TestEdgeAheadOfRestoredVotersSetsItsDataAside(t *testing.T) {
	for _, switchovers := range []int{0, 1, 4} {
		for _, compacted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d switchovers, compacted %t", switchovers, compacted), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c, edge := threeAndEdge(t)
					defer c.end()
					c.takeImages(voterIDs...)
					c.commitSome("before")
					for range switchovers {
						c.switchOver()
					}
					c.commitSome("after")
					if compacted {
						compact(t, edge)
					}
					c.apart("e1", func() {
						c.restoreImages(voterIDs...)
						time.Sleep(20 * time.Second)
					})
					select {
					case why := <-c.ceded["e1"]:
						if why != OtherHistory {
							t.Errorf("the reason is %q", why)
						}
						synctest.Wait()
						ctx, cancel := context.WithTimeout(t.Context(), time.Second)
						defer cancel()
						if _, err := edge.Log().Propose(ctx, new(fsmpb.Command)); !errors.Is(err, proposer.ErrClosed) {
							t.Errorf("a proposal would delay the edge's restart: %v", err)
						}
					case <-time.After(30 * time.Second):
						t.Errorf("the edge keeps its data, and follows %q", edge.Role().Leader())
					}
				})
			})
		}
	}
}

func TestVoterAheadOfRestoredVotersWaitsForAnOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, lead, restored, ahead := three(t)
		defer c.end()
		c.takeImages(lead, restored)
		c.commitSome("lost")
		c.apart(ahead, func() {
			c.restoreImages(lead, restored)
			time.Sleep(20 * time.Second)
		})
		for _, when := range []string{"running", "restarted"} {
			time.Sleep(20 * time.Second)
			n := c.nodes[ahead]
			if n.Outside() != OtherHistory || n.Role().LeaderKnown() || n.Role().Live() || len(c.ceded[ahead]) > 0 {
				t.Fatalf("%s: excluded for %q, with the leader %q", when, n.Outside(), n.Role().Leader())
			}
			leader, _ := c.leader()
			if _, responding := leader.members.answering(t.Context(), leader.Configuration().Servers, ""); responding != 2 {
				t.Errorf("%s: the leader counts on %d voters", when, responding)
			}
			c.down(ahead)
			c.up(ahead)
		}
		c.rejoins.Store(ahead, true)
		c.await(time.Minute, "linkd rejoin sets the data aside", func() bool { return len(c.ceded[ahead]) > 0 })
	})
}

func TestLeaderOfAnOrdinaryClusterPassesTheAgeCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, edge := threeAndEdge(t)
		defer c.end()
		for range 3 {
			for _, id := range voterIDs {
				c.down(id)
				c.up(id)
			}
			for range 80 {
				edge.checkLeadersAge(t.Context())
				if err := edge.Consensus().Divergence(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
			}
		}
		if !edge.Role().Live() {
			t.Error("the edge has stopped following")
		}
	})
}
