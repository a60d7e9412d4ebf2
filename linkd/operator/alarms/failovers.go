package alarms

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover/failoverlog"
)

// recordFailovers copies the nodes' failovers to the replicated history. It starts a second after the
// election, so that it delays no claim, and repeats at growing intervals until the measurements are final.
func (a *Alarms) recordFailovers(ctx context.Context, term uint64) {
	for pause := time.Second; pause < failoverlog.Span; pause *= 2 {
		if !wait(ctx, nil, pause) {
			return
		}
		history := a.o.Failovers(ctx)
		if records := failoverlog.Unrecorded(a.o.Replica.View(), history); len(records) > 0 {
			a.change(ctx, term, &fsmpb.ChangeAlarms{Failovers: records})
		}
	}
}
