package node

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// reachedEvery is how often the leader looks whom it reaches.
const reachedEvery = 250 * time.Millisecond

// tellReached is a leader's duty: the log hears which nodes it doesn't reach, and when it does
// again. A node is given as long as it gives the cluster before it calls itself isolated: so both
// sides of a cut judge alike, and a node that is started anew isn't missed.
func (n *Node) tellReached(ctx context.Context, term uint64) error {
	began := time.Now()
	for ; ctx.Err() == nil; clock.Sleep(ctx, reachedEvery) {
		v := n.Replica().View()
		c := &fsmpb.NodesReached{Term: term}
		for o := range v.Nodes() {
			since, silent := n.Group.Silent(o.Id)
			switch {
			case o.Id == n.o.ID && o.CutOff, !silent && o.CutOff && time.Since(began) >= n.o.Timing.Isolation():
				c.Back = append(c.Back, o.Id)
			case o.Id != n.o.ID && silent && !o.CutOff && time.Since(since) >= n.o.Timing.Isolation():
				c.Lost = append(c.Lost, o.Id)
			}
		}
		if len(c.Back)+len(c.Lost) == 0 {
			continue
		}
		if _, err := n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: c}}); err != nil && ctx.Err() == nil {
			n.log.Warn("node reachability change not committed", "lost", c.Lost, "back", c.Back, "error", err)
		}
	}
	return nil
}
