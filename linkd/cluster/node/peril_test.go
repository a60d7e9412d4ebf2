package node

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store"
)

// What engineers came upon who looked for ways to lose something. See chaos_test.go for what
// chance came upon.

func newChaos(t *testing.T, size int, seed uint64) *chaos {
	return &chaos{
		virtual: newVirtual(t, size), images: make(map[string]*image), old: make(map[string]*store.Store), rnd: rand.New(rand.NewPCG(seed, 1)),
		leaders: make(map[uint64]string), at: make(map[string]string), starting: make(map[string]func()),
	}
}

// three is a cluster of three that is up, its leader and the others.
func three(t *testing.T) (c *chaos, lead, a, b string) {
	c = newChaos(t, 3, 1)
	l := c.settle()
	c.register("n1", "n2", "n3")
	time.Sleep(2 * inspectEvery) // all have noted what there is to know
	f := c.followers(l)
	return c, l.o.ID, f[0].o.ID, f[1].o.ID
}

// Each of two that mean to set their data aside would hear that the others are a majority.
func TestTwoRejoinAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, a, b := three(t)
		defer c.end()
		var asked atomic.Bool
		for _, id := range []string{a, b} {
			c.down(id)
			n := c.open(id)
			n.o.Unfit = func() string {
				if asked.Load() {
					return "a person says so"
				}
				return ""
			}
			c.start(n)
		}
		c.settle()
		asked.Store(true)
		time.Sleep(time.Minute)
		if (len(c.ceded[a]) > 0) == (len(c.ceded[b]) > 0) {
			t.Errorf("%s was let go %d times, %s %d times: one of them is to stay", a, len(c.ceded[a]), b, len(c.ceded[b]))
		}
	})
}

// An old image of a disk must not vote, though nobody leads who could say so.
func TestOldImageWithoutLeader(t *testing.T) {
	for name, after := range map[string]func(c *chaos, id string){
		"from before a start":          func(c *chaos, id string) { c.down(id); c.up(id) },
		"of a node that ran all along": func(*chaos, string) { time.Sleep(2 * aging) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, _, old, behind := three(t)
				defer c.end()
				m := c.image(c.stores[old])
				after(c, old)
				c.await(time.Minute, "the node has registered", func() bool {
					n, _ := c.nodes[behind].Replica().View().Node(old)
					return n.GetBootId() == c.nodes[old].Self().BootId
				})
				time.Sleep(2 * inspectEvery)
				c.down(behind)
				lead, _ := c.leader()
				c.virtual.say(lead, "committed")
				keeps := lead.o.ID
				if keeps == old {
					t.Skip("it leads")
				}
				c.down(old)
				c.down(keeps)
				if err := c.stores[old].Close(); err != nil {
					t.Error(err)
				}
				c.stores[old] = c.disk(m)
				c.up(behind)
				c.up(old)
				time.Sleep(20 * time.Second)
				if c.nodes[behind].Role().LeaderKnown() {
					t.Error("an old image voted for a leader that lacks what was committed")
				}
				c.up(keeps)
				c.await(time.Minute, "what was committed is there", func() bool {
					c.cede()
					_, ok := c.nodes[behind].Replica().View().Switch("committed")
					return ok
				})
			})
		})
	}
}

// A leader that is about to lose its office may believe in a removal that never comes true.
func TestDeposedLeaderBarsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, l, a, b := three(t)
		defer c.end()
		lead := c.nodes[l]
		c.down(a)
		c.at[a] = "elsewhere"
		c.says(a, "elsewhere")
		_, index, end, err := lead.members.begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c.net.Cut(l, b)
		c.net.Cut("elsewhere", b) // or a detour would commit the removal
		removed := make(chan error, 1)
		go func() {
			err := lead.Raft().RemoveServer(raft.ServerID(a), index, settle).Error()
			end()
			removed <- err
		}()
		c.up(a)
		if err := <-removed; err == nil {
			t.Fatal("it was removed: nothing is tested")
		}
		time.Sleep(5 * time.Second)
		c.down(l)
		c.net.Heal("elsewhere", b)
		c.await(time.Minute, "two of three disks have a leader", func() bool { return c.nodes[b].Role().LeaderKnown() && c.nodes[a].Role().LeaderKnown() })
	})
}

// Who begins a cluster anew while the others are only cut off has two of them, and hears it.
func TestTwoClustersAreSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _, _ := three(t)
		defer c.end()
		for _, id := range []string{"n1", "n2", "n3"} {
			c.down(id)
		}
		n := c.open("n1")
		has, err := ReadRemains(c.stores["n1"])
		if err == nil {
			err = n.Recover(has)
		}
		if err != nil {
			t.Fatal(err)
		}
		c.down("n1")
		c.up("n1")
		c.await(time.Minute, "n1 leads", func() bool { return c.nodes["n1"].Role().Leading() })
		c.net.Cut("n1", "n2")
		c.net.Cut("n1", "n3")
		c.up("n2")
		c.up("n3")
		time.Sleep(10 * time.Second)
		c.net.Heal("n1", "n2")
		c.net.Heal("n1", "n3")
		time.Sleep(time.Minute)
		for id, n := range c.nodes {
			if n.Role().Leading() && n.Rival() == "" {
				t.Errorf("%s leads one of two clusters, and doesn't know of the other", id)
			}
		}
	})
}

// A clone of a running node's disk, started elsewhere, takes nothing from it.
func TestCloneBesideTheOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, id, _ := three(t)
		defer c.end()
		first, disk := c.nodes[id], c.stores[id]
		other := c.disk(c.image(disk))
		c.stores[id] = other
		clone := c.openAt(id, "elsewhere")
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- clone.Start(ctx) }()
		c.stores[id], c.nodes[id] = disk, first
		for range 600 {
			if time.Sleep(100 * time.Millisecond); !first.Role().LeaderKnown() {
				t.Error("the original hears no leader")
				break
			}
		}
		cancel()
		<-ended
		_ = clone.Stop()
		_ = other.Close()
	})
}

// A disk that lost its log, and nothing else, must not vote: nor with the end of the log gone.
func TestLogLostNameKept(t *testing.T) {
	for name, left := range map[string]int{"all": 0, "its end": 5} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, keeps, lost, behind := three(t)
				defer c.end()
				c.down(behind)
				for range 20 {
					c.virtual.say(c.nodes[keeps], "committed")
				}
				time.Sleep(2 * aging)
				c.down(lost)
				m := c.image(c.stores[lost])
				m.logs = m.logs[:left]
				if err := c.stores[lost].Close(); err != nil {
					t.Error(err)
				}
				c.stores[lost] = c.disk(m)
				c.down(keeps)
				c.up(behind)
				c.up(lost)
				time.Sleep(30 * time.Second)
				if c.nodes[behind].Role().LeaderKnown() {
					t.Error("there is a leader, without what was committed")
				}
			})
		})
	}
}

// A node that begins anew finds the others though all in its file have moved, and a spare leads.
func TestRejoinWithAnOldFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _, _ := three(t)
		defer c.end()
		file := c.peers
		for i, id := range []string{"n1", "n2"} {
			c.down(id)
			c.at[id] = []string{"a", "b"}[i]
			c.says(id, c.at[id])
			c.up(id)
			c.await(time.Minute, id+" is back", c.whole)
		}
		c.known = c.nodes["n3"].Others()
		c.peers = file
		c.change("n3", c.afresh())
		c.await(time.Minute, "n3 is back", func() bool { return c.nodes["n3"].Role().LeaderKnown() })
	})
}
