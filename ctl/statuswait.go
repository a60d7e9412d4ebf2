package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/transport/api"
)

const (
	// defaultWait is the limit of status --wait without --timeout.
	defaultWait = 2 * time.Minute
	waitPoll    = 500 * time.Millisecond
)

// awaitRedundancy is status --wait. It continues while no node responds, as during a restart.
func awaitRedundancy(ctx context.Context, c *cmd) error {
	limit := defaultWait
	if holder(c.Context, "timeout").IsSet("timeout") {
		limit = c.apiConfig.Timeout
	}
	if err := c.setTimeout(defaultTimeout); err != nil {
		return err
	}
	v, err := pollStatus(ctx, c, limit)
	if err != nil {
		return err
	}
	if err := c.out.show(v); err != nil {
		return err
	}
	missing := v.obstacle()
	if missing == "" {
		v.warnOfUnseenClients(c)
		v.warnOfTrials(c)
		if absence := v.Verdict.ClientObstacle; absence != "" {
			fmt.Fprintf(c.std.Err, "linkctl: warning: %s\n", clean(absence))
		}
		return nil
	}
	code := exitUnhealthy
	if v.Health == "no_leader" {
		code = exitNoLeader
	}
	return statusError{code, fmt.Sprintf("after %s, %s", limit, missing)}
}

// pollStatus returns the first status that is settled and has no obstacle, or else the last result. It lets
// its last request finish, because a hurried one would report slow nodes as unreachable.
func pollStatus(ctx context.Context, c *cmd, limit time.Duration) (*statusView, error) {
	deadline := time.Now().Add(limit)
	for {
		attempt, cancel := context.WithTimeout(ctx, defaultTimeout)
		v, err := fetchStatus(attempt, c)
		cancel()
		if err == nil && v.obstacle() == "" && v.Verdict.Settled {
			return v, nil
		}
		if errors.Is(err, api.ErrDenied) || !time.Now().Before(deadline) {
			return v, err
		}
		select {
		case <-time.After(min(waitPoll, time.Until(deadline))):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// obstacle explains why status --wait would fail now. It is empty if it would succeed.
func (v *statusView) obstacle() string {
	missing := cmp.Or(v.Verdict.Obstacles...)
	if v.withClients {
		missing = cmp.Or(missing, v.Verdict.ClientObstacle)
	}
	unattached := v.unattachedClients()
	if missing != "" && unattached != "" {
		return missing + "; also, " + unattached
	}
	return missing + unattached
}
