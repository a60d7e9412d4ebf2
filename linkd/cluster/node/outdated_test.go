package node

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestEveryNodeReportsVotersThatAreAllRejectedCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := threeAndEdge(t)
		defer c.end()
		c.takeImages("n1", "n3")
		c.virtual.say(c.nodes["n2"], "only in the image of n2")
		synctest.Sleep(time.Second) // the other two voters may have committed it first
		c.takeImages("n2")
		c.commitSome("lost")
		c.restoreImages(voterIDs...)
		time.Sleep(10 * time.Second)
		for id, n := range c.nodes {
			if s := n.Stalemate(t.Context()); s == nil || !slices.Equal(s.Outdated, voterIDs) || s.Newest != "n2" {
				t.Errorf("%s reports %+v", id, s)
			}
		}
		c.down("n2")
		if s := c.nodes["n1"].Stalemate(t.Context()); s == nil || !slices.Equal(s.Unreachable, []string{"n2"}) {
			t.Errorf("without n2, n1 reports %+v", s)
		}
	})
}

func TestRecoveryFindsTheRejectedCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := threeAndEdge(t)
		defer c.end()
		c.takeImages(voterIDs...)
		c.commitSome("lost")
		c.restoreImages(voterIDs...)
		time.Sleep(10 * time.Second)
		n := c.nodes["n1"]
		others, err := n.Survey(t.Context(), &Remains{State: c.nodes["e1"].Replica().View(), Members: n.KnownMembers()})
		if err != nil || len(others) != 3 {
			t.Fatalf("others %+v, error %v", others, err)
		}
		for _, o := range others {
			if o.Copy == o.Edge {
				t.Errorf("only the voters are copies: %+v", o)
			}
		}
	})
}

func TestOneCopyIsNoStalemate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, old, behind := withOldImage(t)
		defer c.end()
		c.up(old)
		c.up(behind)
		time.Sleep(10 * time.Second)
		for id, n := range c.nodes {
			if s := n.Stalemate(t.Context()); s != nil {
				t.Errorf("the third voter could restore the quorum, but %s reports %+v", id, s)
			}
		}
	})
}
