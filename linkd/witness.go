package linkd

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// witnessRetry is the pause between a witness's attempts to drain itself.
const witnessRetry = 500 * time.Millisecond

// drainWitness drains a registered node that has role = "witness". To the rest of the cluster, a
// witness is an ordinary drained voter.
func (d *Daemon) drainWitness(ctx context.Context) {
	id := d.c.Node.ID
	for d.c.IsWitness() && !d.node.Drained(id) {
		_, err := d.node.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: id, Drained: true}}})
		if err == nil {
			return
		}
		select {
		case <-time.After(witnessRetry):
		case <-ctx.Done():
			return
		}
	}
}
