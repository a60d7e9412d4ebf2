package process

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

const readyPoll = 20 * time.Millisecond

// NotifyReady tells systemd that the start is complete, once ready has reported true or limit has
// passed, and finish has returned. It does nothing without systemd, or if ctx ends first.
func NotifyReady(ctx context.Context, limit time.Duration, ready func() bool, finish func()) error {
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
	finish()
	if ctx.Err() != nil {
		return nil
	}
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady)
	return err
}

// ExtendTimeout asks systemd to allow the present start or stop at least this much more time. It does
// nothing without systemd.
func ExtendTimeout(by time.Duration) error {
	_, err := daemon.SdNotify(false, fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", by.Microseconds()))
	return err
}
