package ctl

import (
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
	missing := v.missingRedundancy()
	if missing == "" {
		return nil
	}
	code := exitUnhealthy
	if v.Health == "no_leader" {
		code = exitNoLeader
	}
	return statusError{code, fmt.Sprintf("after %s, %s", limit, missing)}
}

// pollStatus returns the first status in which no redundancy is missing, or else the last result. It lets
// its last request finish, because a hurried one would report slow nodes as unreachable.
func pollStatus(ctx context.Context, c *cmd, limit time.Duration) (*statusView, error) {
	deadline := time.Now().Add(limit)
	for {
		attempt, cancel := context.WithTimeout(ctx, defaultTimeout)
		v, err := fetchStatus(attempt, c)
		cancel()
		if err == nil && v.missingRedundancy() == "" {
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

// missingRedundancy explains why some node could not be lost now. It is empty if any could. A client
// without a second listener does not count: it receives its events when its node returns.
func (v *statusView) missingRedundancy() string {
	switch {
	case v.Health == "no_leader":
		return "the cluster has no leader"
	case v.Survival == nil:
		return fmt.Sprintf("node %s does not report what the cluster would survive: it is an island, or runs a release before 0.14", v.applied.Node)
	}
	for _, loss := range v.Survival.Losses {
		safe := loss.Quorum && len(loss.Switches)+len(loss.WithoutLogin) == 0
		if loss.Kind == "node" && !safe {
			return fmt.Sprintf("the loss of node %s would still %s: %s", loss.Name, or(loss.Effect, "lose events"), loss.Remedy)
		}
	}
	for _, m := range v.Members {
		if m.Edge && m.Leader == "" { // its client has no other node, so the HA peer's edge must stay up
			return fmt.Sprintf("edge %s does not follow the leader: start it, or remove it with linkctl members remove", m.Id)
		}
	}
	return ""
}
