package alarms

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/failoverlog"
)

// recordFailovers copies the nodes' failovers to the replicated history. It starts a second after the
// election, so that it delays no claim, and repeats at growing intervals until the measurements are final.
func (a *Alarms) recordFailovers(ctx context.Context, term uint64) {
	if _, err := a.o.Replica.WaitFor(ctx, func(v *fsm.State) bool { return v.Level() >= fsm.LevelFailoverHistory }); err != nil {
		return
	}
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
