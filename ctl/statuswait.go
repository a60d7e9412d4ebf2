package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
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
		if absence := v.missingClients(); absence != "" {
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
		if err == nil && v.obstacle() == "" && v.settled() {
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
	missing := cmp.Or(v.missingRedundancy(), v.missingEdge())
	if v.withClients {
		return cmp.Or(missing, v.missingClients())
	}
	return missing
}

// passingFindings can outlast a node's restart or rejoin by some seconds.
var passingFindings = []string{"node_not_ready", "overloaded", "two_clusters"}

// settled reports whether the effects of a restart or a planned switchover have passed. They prolong
// the wait, but do not fail it.
func (v *statusView) settled() bool {
	initializing := func(sw *apipb.SwitchStatus) bool { return sw.Status == "initializing" }
	draining := func(l *apipb.LinkInfo) bool { return l.State == "draining" }
	passing := func(f *apipb.Finding) bool { return slices.Contains(passingFindings, f.Name) }
	return len(v.AwaitedClients) == 0 &&
		!slices.ContainsFunc(v.Switches, initializing) &&
		!slices.ContainsFunc(v.Links, draining) &&
		!slices.ContainsFunc(v.Findings, passing)
}

// missingClients names the clients that are not served, or is empty.
func (v *statusView) missingClients() string {
	names := slices.Concat(v.AwaitedClients, v.absentClients())
	slices.Sort(names)
	switch {
	case len(names) > 0:
		return "these clients have not resumed: " + someOf(slices.Compact(names), 5) + "; restart no other node until they have"
	case v.unserved():
		return "a switch has no required client: see linkctl sessions"
	}
	return ""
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
		safe := loss.Quorum && len(loss.Switches)+len(loss.WithoutLogin)+len(loss.Edges) == 0
		if loss.Kind == "node" && !safe {
			return fmt.Sprintf("the loss of node %s would still %s: %s", loss.Name, or(loss.Effect, "lose events"), loss.Remedy)
		}
	}
	return ""
}

// missingEdge names an edge that does not serve, or is empty. Until it does, the HA peer's edge must stay up.
func (v *statusView) missingEdge() string {
	for _, m := range v.Members {
		if m.Edge && m.Leader == "" {
			return fmt.Sprintf("edge %s does not follow the leader: start it, or remove it with linkctl members remove", m.Id)
		}
	}
	for _, f := range v.Findings {
		if f.Edge && (f.Name == "node_not_ready" || f.Name == "node_behind") {
			return "an edge does not serve yet: " + f.Text
		}
	}
	return ""
}
