package node

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/transport/raftnet"
)

// withOldImage returns three stopped nodes. Node old has an image from before its last start, and
// only node intact has the switch "committed".
func withOldImage(t *testing.T) (c *chaos, intact, old, behind string) {
	c, intact, old, behind = three(t)
	before := c.image(c.stores[old])
	if err := c.nodes[behind].Raft().Snapshot().Error(); err != nil { // it has the image's age
		t.Error(err)
	}
	c.down(old)
	c.up(old)
	time.Sleep(5 * inspectEvery)
	c.down(behind)
	c.virtual.say(c.nodes[intact], "committed")
	c.down(old)
	c.down(intact)
	if err := c.stores[old].Close(); err != nil {
		t.Error(err)
	}
	c.stores[old] = c.disk(before)
	return c, intact, old, behind
}

func TestOldImageVotesInNoOrderOfStarts(t *testing.T) {
	for name, start := range map[string]func(c *chaos, old, behind string){
		"image first": func(c *chaos, old, behind string) {
			c.up(old)
			time.Sleep(10 * time.Second)
			c.up(behind)
		},
		"peer first, from a Raft snapshot": func(c *chaos, old, behind string) {
			c.up(behind)
			time.Sleep(10 * time.Second)
			c.up(old)
		},
		"in a partition": func(c *chaos, old, behind string) {
			c.net.Cut(old, behind)
			c.up(old)
			c.up(behind)
			time.Sleep(10 * time.Second)
			c.net.Heal(old, behind)
		},
		"image cannot dial": func(c *chaos, old, behind string) {
			c.refuseDials(old, behind, true)
			c.up(old)
			time.Sleep(10 * time.Second)
			c.up(behind)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, intact, old, behind := withOldImage(t)
				defer c.end()
				start(c, old, behind)
				time.Sleep(20 * time.Second)
				if c.nodes[behind].Role().LeaderKnown() {
					t.Fatal("an old image voted for a leader that lacks a committed entry")
				}
				if verdict, err := c.stores[old].Verdict(); verdict != string(admission.VerdictCopy) {
					t.Errorf("the stored verdict is %q (%v)", verdict, err)
				}
				c.refuseDials(old, behind, false)
				c.up(intact)
				c.await(time.Minute, "the restored node has the committed entry", func() bool {
					c.cede()
					_, ok := c.nodes[old].Replica().View().Switch("committed")
					return ok
				})
			})
		})
	}
}

// Either a request or a response enables a node's vote, so one direction suffices.
func TestTwoRestartedNodesElectALeader(t *testing.T) {
	for _, firstDials := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c, second, first, absent := three(t)
			defer c.end()
			for _, id := range []string{first, absent, second} {
				c.down(id)
			}
			c.refuseDials(first, second, !firstDials)
			c.up(first)
			time.Sleep(10 * time.Second)
			if c.nodes[first].Consensus() == nil {
				t.Error("a node without peers has not started, so it could not serve as an island")
			}
			c.up(second)
			c.await(time.Minute, "a leader is elected", c.nodes[first].Role().LeaderKnown)
		})
	}
}

// A busy port rejects a join request unread, so the peer has not compared the directory's age.
func TestBusyPeerDoesNotEnableAVote(t *testing.T) {
	for code, want := range map[string]bool{raftnet.CodeBusy: false, codeRefused: true} {
		synctest.Test(t, func(t *testing.T) {
			c, absent, restarted, peer := three(t)
			defer c.end()
			c.down(restarted)
			c.down(absent)
			c.refuseDials(peer, restarted, true) // its own join request would vouch
			c.nodes[peer].port.HandleNew(methodJoin, func(context.Context, string, []byte) ([]byte, error) {
				return nil, &raftnet.Error{Code: code, Text: "try again later"}
			})
			c.up(restarted)
			time.Sleep(2 * inspectEvery)
			if got := c.nodes[restarted].admitter.mayVote(); got != want {
				t.Errorf("after the response %q, mayVote is %t, want %t", code, got, want)
			}
		})
	}
}

// A pending registration would replace the recorded age as soon as there is a leader.
func TestRegistrationWaitsForConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, old, _ := withOldImage(t)
		defer c.end()
		n := c.open(old)
		c.start(n)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := n.admitter.awaitConfirmation(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("without a leader, the wait ended with %v", err)
		}
	})
}

func (v *virtual) refuseDials(from, to string, refused bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.refuses[from+" "+to] = refused
}
