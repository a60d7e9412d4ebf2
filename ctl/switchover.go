package ctl

import (
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	// standbyWait limits the wait for a starting standby, unless --timeout is given.
	standbyWait = 5 * time.Minute
	// The times after which a leader is asked to report a standby's progress. Each report is an entry in
	// the audit log.
	firstProgress = time.Second
	nextProgress  = 5 * time.Second
)

// awaitStandby repeats a request for a planned switchover while the leader refuses it for a starting
// standby, and prints the progress to standard error.
func (c *cmd) awaitStandby(request func(progressMS uint32) error) error {
	limit, progress := standbyWait, firstProgress
	if holder(c.Context, "timeout").IsSet("timeout") {
		limit = c.apiConfig.Timeout * 4 / 5 // the switchover needs the rest
	}
	if c.apiConfig.Timeout < defaultTimeout {
		// A leader cannot tell a slow standby from a stalled one in so short a request, so none is repeated.
		return request(0)
	}
	for end := time.Now().Add(limit); ; progress = min(nextProgress, time.Until(end)) {
		err := request(uint32(progress.Milliseconds()))
		if !errors.Is(err, api.ErrRefused) || time.Until(end) < firstProgress {
			return err
		}
		standby := startingStandby(err)
		if standby == nil {
			return err
		}
		fmt.Fprintf(c.std.Err, "waiting for the standby of %s: %d devices are not covered yet\n", clean(standby.Node), standby.Uncovered)
	}
}

// startingStandby returns the standby for which a leader has refused a switchover, or nil.
func startingStandby(err error) *apipb.StandbyStarting {
	refusal, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return nil
	}
	for _, detail := range refusal.Details() {
		value, _ := detail.Value() // nil for a newer release's type
		if standby, ok := value.(*apipb.StandbyStarting); ok {
			return standby
		}
	}
	return nil
}
