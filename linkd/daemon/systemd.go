package daemon

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/survival/succession"
	"github.com/holdline/holdline/linkd/daemon/process"
)

// The longest time for which a node without a leader holds up systemctl start. A node with peers
// may be the first to start, and the operator must get on to the next.
const (
	startWaitAlone     = 30 * time.Second
	startWaitWithPeers = 5 * time.Second
)

// startNotifier completes systemctl start once linkctl can read the cluster's configuration here,
// and this node could take over. A script may then restart the next node.
type startNotifier struct {
	env       *environment
	cluster   *group.Group
	readiness *readiness
	layout    layoutFunc
}

func (s *startNotifier) run(ctx context.Context) {
	if s.env.simulated() {
		return
	}
	limit := startWaitWithPeers
	if all := s.env.Config.Cluster.Peers; len(all) == 1 && all[0].ID == s.env.id {
		limit = startWaitAlone
	}
	err := process.NotifyReady(ctx, limit, s.ready, func() { s.awaitStandby(ctx) })
	if err != nil {
		s.env.Logger.Warn("cannot report the start to systemd", "error", err)
	}
}

func (s *startNotifier) ready() bool {
	return len(s.readiness.notReady()) == 0 && isConfigured(s.cluster.Replica().View())
}

func (s *startNotifier) awaitStandby(ctx context.Context) {
	if s.env.Config.IsEdge() || !s.cluster.Role().LeaderKnown() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, coverTime)
	defer cancel()
	succession.AwaitNode(ctx, s.layout, s.env.id)
}

// extendStopTimeout requests that systemd not kill the process within the given time.
func extendStopTimeout(env *environment, by time.Duration) {
	if env.simulated() {
		return
	}
	if err := process.ExtendTimeout(by); err != nil {
		env.Logger.Warn("cannot extend systemd's timeout", "error", err)
	}
}

// feedWatchdog feeds systemd's watchdog until stop is called. It belongs to the process instead of
// the daemon, because it must continue while a leader stops or a node sets its data aside.
func feedWatchdog(log hclog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var feeding sync.WaitGroup
	feeding.Go(func() {
		process.FeedWatchdog(ctx, func(err error) { log.Warn("cannot notify systemd's watchdog", "error", err) })
	})
	return func() {
		cancel()
		feeding.Wait()
	}
}
