package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdline/holdline/transport/api/apipb"
)

// The rules in this file serve nodes before 0.17, which send no verdict. They no longer change.

// judgeOld fills in the health, findings and links of a status from a node of version 0.3,
// which leaves them to linkctl. Such nodes still respond during a rolling upgrade.
func (c *cmd) judgeOld(ctx context.Context, r *apipb.StatusResponse) {
	r.Health = "ok"
	find := func(health, format string, args ...any) {
		r.Findings = append(r.Findings, &apipb.Finding{Health: health, Text: fmt.Sprintf(format, args...)})
		if r.Health == "ok" || health == "unhealthy" {
			r.Health = health
		}
	}
	if !r.Ready {
		find("degraded", "%s is not ready: %s", r.Applied.GetNode(), someOf(r.NotReady, 3))
	}
	for i, m := range r.Members {
		if m.Error != "" {
			find("degraded", "%s is unreachable: %s", m.Id, m.Error)
		}
		for _, o := range r.Members[:i] {
			if m.Hash != "" && o.Hash != "" && m.HashIndex == o.HashIndex && m.Hash != o.Hash {
				find("unhealthy", "state hash mismatch between %s and %s", o.Id, m.Id)
			}
		}
	}
	for _, s := range r.Switches {
		if slices.Contains([]string{"initializing", "enabled", "messagesLost", "overloadImminent", "overloadReached", "overloadRelieved"}, s.Status) {
			find("degraded", "switch %s is %s", s.Name, s.Status)
		} else if s.Status != "normal" {
			find("unhealthy", "switch %s is %s", s.Name, or(s.Status, "without a status"))
		}
	}
	links, err := c.api.Links(ctx, &apipb.LinksRequest{})
	if err != nil {
		find("degraded", "%v", err)
	}
	r.Links = links.GetLinks()
	for _, l := range r.Links {
		if l.State == "down" || l.State == "connecting" {
			find("degraded", "link %s of switch %s on %s is %s", l.Name, l.Switch, l.Node, l.State)
		}
	}
	if r.Leader == "" {
		find("unhealthy", "%s has no leader", r.Applied.GetNode())
		r.Health = "no_leader"
	}
}

// oldStatus is a status without a verdict.
type oldStatus struct{ *apipb.StatusResponse }

// verdictOf returns the verdict of a status, or as much of one as an older node's status gives.
func verdictOf(r *apipb.StatusResponse) *apipb.Verdict {
	if r.Verdict != nil {
		return r.Verdict
	}
	old := oldStatus{r}
	v := &apipb.Verdict{HealthWithClients: r.Health, ClientObstacle: old.missingClients(), AttachedClients: old.attachedClients(), Settled: old.settled()}
	if old.unserved() {
		v.HealthWithClients = "unhealthy"
	}
	if obstacle := cmp.Or(old.missingRedundancy(), old.missingEdge()); obstacle != "" {
		v.Obstacles = []string{obstacle}
	}
	for _, f := range r.Findings {
		if f.Name == "switch_on_trial" || f.Name == "trial_limited" {
			v.Trials = append(v.Trials, f)
		}
		switch {
		case f.Health == "ok" && f.Name != "agent_missing":
			v.Notes = append(v.Notes, f)
		case f.Name == "site_cut_off":
			v.Problems = append(v.Problems, &apipb.Problem{Finding: f, Consequences: consequences(r.Findings, f.Object)})
		case consequences(r.Findings, f.LostSite) == nil:
			v.Problems = append(v.Problems, &apipb.Problem{Finding: f})
		}
	}
	return v
}

// attachedClients goes by the connections, because such a status has no sessions.
func (v oldStatus) attachedClients() (names []string) {
	for _, c := range v.Clients {
		serves := func(m *apipb.Member) bool { return m.Id == c.Node && m.Leader != "" && m.State != "drained" }
		if hasSession(c) && slices.ContainsFunc(v.Members, serves) && !slices.Contains(v.AwaitedClients, c.Name) {
			names = append(names, c.Name)
		}
	}
	return slices.Compact(names)
}

func hasSession(c *apipb.ClientStatus) bool {
	return c.State == "connected" && (c.Kind == "csta" || c.Kind == "cisco")
}

// unserved reports whether a switch has no required client left. A node before 0.16 does not decide
// that, so the absence of every client counts instead.
func (v oldStatus) unserved() bool {
	if v.Service != "" {
		return v.Service == "unserved"
	}
	return len(v.absentClients()) > 0 && !slices.ContainsFunc(v.Clients, hasSession)
}

func (v oldStatus) absentClients() (names []string) {
	for _, f := range v.Findings {
		if f.Name == "client_absent" {
			names = append(names, f.Object)
		}
	}
	return names
}

// passingFindings can outlast a node's restart or rejoin by some seconds.
var passingFindings = []string{"node_not_ready", "overloaded", "two_clusters"}

// settled reports whether the effects of a restart or a planned switchover have passed. They prolong
// the wait, but do not fail it.
func (v oldStatus) settled() bool {
	initializing := func(sw *apipb.SwitchStatus) bool { return sw.Status == "initializing" }
	draining := func(l *apipb.LinkInfo) bool { return l.State == "draining" }
	passing := func(f *apipb.Finding) bool { return slices.Contains(passingFindings, f.Name) }
	return len(v.AwaitedClients) == 0 &&
		!slices.ContainsFunc(v.Switches, initializing) &&
		!slices.ContainsFunc(v.Links, draining) &&
		!slices.ContainsFunc(v.Findings, passing)
}

// missingClients names the clients that are not served, or is empty.
func (v oldStatus) missingClients() string {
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
func (v oldStatus) missingRedundancy() string {
	switch {
	case v.Health == "no_leader":
		return "the cluster has no leader"
	case v.Survival == nil:
		return fmt.Sprintf("node %s does not report what the cluster would survive: it is an island, or runs a release before 0.14", v.Applied.GetNode())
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
func (v oldStatus) missingEdge() string {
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

// consequences returns the findings that are listed below a lost site, without their own remedies. A single
// one is not, because only that node may have failed.
func consequences(findings []*apipb.Finding, site string) []*apipb.Finding {
	all := slices.DeleteFunc(slices.Clone(findings), func(f *apipb.Finding) bool { return f.LostSite != site })
	if site == "" || len(all) < 2 {
		return nil
	}
	return all
}

// oldStartingStandby is startingStandby for a refusal that has only a text.
func oldStartingStandby(text string) *apipb.StandbyStarting {
	s := new(apipb.StandbyStarting)
	_, err := fmt.Sscanf(text, "the standby of %s is still starting, and %d devices", &s.Node, &s.Uncovered)
	if err != nil {
		return nil
	}
	return s
}
