package standbyproof

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// leaderless is a Node whose switch responds to probes, and whose rounds fail at the active link.
type leaderless struct {
	*node
	rounds atomic.Int64
}

func (*leaderless) RequestStatus(f func(responded bool)) { f(true) }

func (n *leaderless) ActiveProber() func(context.Context, *anchor.Round) bool {
	return func(context.Context, *anchor.Round) bool {
		n.rounds.Add(1)
		return false
	}
}

func TestRoundsAreQuickAgainAfterAClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &leaderless{node: newNode(t)}
		link := n.link(conn{})
		link.Node = n
		c := New(link)
		c.Start(n.ctx, true)
		c.Keep(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: "1905", Up: true}))
		roundsInASecond := func() int64 {
			before := n.rounds.Load()
			time.Sleep(time.Second)
			return n.rounds.Load() - before
		}
		time.Sleep(10*time.Second + time.Millisecond)
		if got := roundsInASecond(); got != 1 {
			t.Errorf("%d rounds a second without an active link, want 1", got)
		}
		claim := &fsmpb.ClaimLink{Switch: "sw", Link: "l1", Node: "a", Term: 1}
		if _, err := n.Propose(n.ctx, &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}}); err != nil {
			t.Fatal(err)
		}
		if got := roundsInASecond(); got != quickRounds {
			t.Errorf("%d rounds in the second after a claim, want %d", got, quickRounds)
		}
	})
}
