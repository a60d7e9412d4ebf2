package diagnose

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func (d *Checks) overloadFindings() []*apipb.Finding {
	if d.Overload == nil {
		return nil
	}
	o := d.Overload()
	var condition, remedy string
	switch lag := o.Lag.Round(100 * time.Millisecond); o.Cause {
	case clients.SlowApply:
		condition, remedy = fmt.Sprintf("it applies Raft log entries up to %v late", lag), "give that node more CPU time"
	case clients.SlowCommit:
		condition, remedy = fmt.Sprintf("its commands wait up to %v for their commit", lag), "check the nodes' disks, the leader's CPU time and the network between the nodes"
	default:
		return nil
	}
	if o.Waiting > 0 {
		condition += fmt.Sprintf("; clients waiting to start their monitors: %d", o.Waiting)
	}
	return []*apipb.Finding{finding.Overloaded.New(finding.Degraded, d.Config.Node.ID, "if it does not end by itself, "+remedy, "is overloaded: %s", condition)}
}
