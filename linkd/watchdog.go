package linkd

import (
	"context"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/internal/process"
)

// feedWatchdog feeds the service manager's watchdog until stop is called. It ignores the node's
// context, because a stopping leader may keep serving.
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
