package process

import (
	"context"
	"fmt"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// feedEvery is the longest time between two notifications. The watchdog therefore tolerates a
// freeze of nearly its whole timeout.
const feedEvery = time.Second

// FeedWatchdog notifies systemd's watchdog until ctx ends, and returns at once if there is none. It
// calls failed at the start of each series of failures, and keeps trying.
//
// The notifications show only that the process is scheduled. They must not depend on the disk, the
// quorum or the traffic: a restart repairs none of those, and would discard buffered events.
func FeedWatchdog(ctx context.Context, failed func(error)) {
	timeout, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		failed(fmt.Errorf("read the watchdog's settings: %w", err))
	}
	if timeout <= 0 {
		return
	}
	tick := time.NewTicker(min(timeout/4, feedEvery))
	defer tick.Stop()
	for previous := error(nil); ; previous = err {
		_, err = daemon.SdNotify(false, daemon.SdNotifyWatchdog)
		if err != nil && previous == nil {
			failed(err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
