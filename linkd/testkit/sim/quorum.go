package sim

import (
	"context"
	"sync"
	"time"
)

// QuorumLoss leaves a node without the others for at least longQuorumLoss. In even variants no two voters reach each
// other, and in odd ones the others are killed.
const QuorumLoss Kind = "quorum-loss"

// longQuorumLoss outlasts linger and a planned switchover's wait for a successor.
const longQuorumLoss = 33 * time.Second

func loseQuorum(ctx context.Context, m *machine, variant int) {
	var all sync.WaitGroup
	for _, other := range m.w.machines {
		switch {
		case other == m:
		case variant%2 == 0:
			defer m.w.net.cut(both(other.ip, other.peers()...)...)()
		default:
			all.Go(func() { crash(ctx, other, variant) })
		}
	}
	<-ctx.Done()
	all.Wait()
}
