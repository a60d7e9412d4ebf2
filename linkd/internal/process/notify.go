package process

import (
	"context"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

const readyPoll = 20 * time.Millisecond

// NotifyReady tells systemd that the start is complete, as soon as ready reports true or limit has
// passed. It does nothing without systemd, or if ctx ends first.
func NotifyReady(ctx context.Context, limit time.Duration, ready func() bool) error {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return nil
	}
	for end := time.Now().Add(limit); !ready() && time.Now().Before(end); {
		select {
		case <-time.After(readyPoll):
		case <-ctx.Done():
			return nil
		}
	}
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady)
	return err
}
