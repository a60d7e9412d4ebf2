package linkd

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/succession"
	"github.com/holdline/holdline/linkd/internal/process"
)

// The longest time for which a node holds up systemctl start without a leader. A node with peers may be the first to
// be started, and the operator must get on to the next.
const (
	startWaitAlone     = 30 * time.Second
	startWaitWithPeers = 5 * time.Second
)

// notifyService completes systemctl start once linkctl can read the cluster's configuration here, and
// this node could take over. A script may then restart the next node.
func (d *Daemon) notifyService(ctx context.Context) {
	if d.host.Simulation != nil {
		return
	}
	limit := startWaitWithPeers
	if peers := d.c.Cluster.Peers; len(peers) == 1 && peers[0].ID == d.c.Node.ID {
		limit = startWaitAlone
	}
	ready := func() bool {
		if len(d.notReady()) > 0 {
			return false
		}
		v := d.node.Replica().View()
		return v.ClusterID() != "" && !v.Seeding()
	}
	err := process.NotifyReady(ctx, limit, ready, func() {
		if d.c.IsEdge() || !d.node.Role().LeaderKnown() {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, coverTime)
		defer cancel()
		succession.AwaitNode(ctx, d.layout, d.c.Node.ID)
	})
	if err != nil {
		d.log.Warn("cannot report the start to systemd", "error", err)
	}
}
