package status

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// judgeRestart decides whether the next node may restart.
func (s *snapshot) judgeRestart(r *apipb.StatusResponse) {
	r.Verdict.Obstacles = slices.Concat(missingRedundancy(r), s.missingEdges(r.Findings))
	if len(s.outdated) > 0 {
		r.Verdict.Obstacles = []string{fmt.Sprintf("the upgrade is blocked by %s: %s", enumerate(s.outdated), s.upgradeRemedy(s.outdated[0]))}
	}
	r.Verdict.Settled = isSettled(r)
}

// missingRedundancy explains why some nodes could not be lost now. A client without a second listener
// does not count: it receives its events when its node returns.
func missingRedundancy(r *apipb.StatusResponse) (obstacles []string) {
	switch {
	case r.Health == leaderless:
		return []string{"the cluster has no leader"}
	case r.Survival == nil:
		return []string{"this node does not report what the cluster would survive: it is an island, or is still loading its state"}
	}
	for _, loss := range r.Survival.Losses {
		safe := loss.Quorum && len(loss.Switches)+len(loss.WithoutLogin)+len(loss.Edges) == 0
		if loss.Kind == string(survival.NodeLoss) && !safe {
			obstacles = append(obstacles, fmt.Sprintf("the loss of node %s would still %s: %s", loss.Name, loss.Effect, loss.Remedy))
		}
	}
	return obstacles
}

// missingEdges names the edges that do not serve. Until they do, the HA peer's edge must stay up.
func (s *snapshot) missingEdges(found findings) (obstacles []string) {
	for _, m := range s.edges {
		if m.Leader == "" {
			obstacles = append(obstacles, fmt.Sprintf("edge %s does not follow the leader: start it, or remove it with linkctl members remove", m.Id))
		}
	}
	for _, f := range found {
		if f.Edge && finding.KindOf(f).StopsEdge {
			obstacles = append(obstacles, "an edge does not serve yet: "+f.Text)
		}
	}
	return obstacles
}

// isSettled reports whether the effects of a restart or a planned switchover have passed.
func isSettled(r *apipb.StatusResponse) bool {
	initializing := func(sw *apipb.SwitchStatus) bool { return sw.Status == fsm.StatusInitializing }
	draining := func(l *apipb.LinkInfo) bool { return l.State == "draining" }
	passes := func(f *apipb.Finding) bool { return finding.KindOf(f).Passes }
	return len(r.AwaitedClients) == 0 &&
		!slices.ContainsFunc(r.Switches, initializing) &&
		!slices.ContainsFunc(r.Links, draining) &&
		!slices.ContainsFunc(r.Findings, passes)
}
