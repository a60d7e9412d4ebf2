package status

import (
	"slices"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// The values of StatusResponse.Health and StatusResponse.Service that no finding has.
const (
	leaderless      = "no_leader"
	serviceUnserved = "unserved"
	serviceUnknown  = "unknown"
)

// tally is all that the headline and the health depend on.
type tally struct {
	noLeader bool
	// leaderLost is true while the other nodes still follow a leader that has gone.
	leaderLost bool
	// unserved is true if a switch has no required client left.
	unserved bool
	// failsClients is true if that is known to be a fault. Clients may also have left because they stop at night.
	failsClients bool
	hasProblems  bool
	// cluster, edges and clients are the worst health in each scope. edges is empty if there are none.
	cluster, edges, clients string
}

// conditions are ranked: the first that applies is the verdict's.
var conditions = []struct {
	name, headline string
	applies        func(tally) bool
}{
	{leaderless, "No leader", func(t tally) bool { return t.noLeader }},
	{"leader_lost", "The leader does not respond", func(t tally) bool { return t.leaderLost }},
	{serviceUnserved, "Outage: clients receive no events", func(t tally) bool { return t.unserved }},
	{finding.Unhealthy, "Unhealthy: service is affected", func(t tally) bool { return t.cluster == finding.Unhealthy }},
	{finding.Degraded, "Degraded: in service, needs attention", func(t tally) bool { return worst(t.cluster, t.edges, t.clients) != finding.OK }},
	{"attention", "In service, needs attention", func(t tally) bool { return t.hasProblems }},
	{finding.OK, "Healthy", func(tally) bool { return true }},
}

// conclude sets the condition, and the fields on which scripts and linkctl's exit status rely.
func (t tally) conclude(r *apipb.StatusResponse) {
	v := r.Verdict
	for _, c := range conditions {
		if c.applies(t) {
			v.Condition, v.Headline = c.name, c.headline
			break
		}
	}
	r.EdgeHealth = t.edges
	switch {
	case t.noLeader:
		r.Health, v.HealthWithClients, r.Service = leaderless, leaderless, serviceUnknown
	case t.failsClients:
		r.Health, v.HealthWithClients, r.Service = t.cluster, finding.Unhealthy, serviceUnserved
	case t.unserved:
		r.Health, v.HealthWithClients, r.Service = t.cluster, t.cluster, serviceUnserved
	default:
		r.Health, v.HealthWithClients, r.Service = t.cluster, t.cluster, finding.OK
	}
}

// tally sums up the findings. A node without a usable state counts as leaderless.
func (s *snapshot) tally(found findings, withoutState bool) tally {
	if withoutState {
		return tally{noLeader: true}
	}
	t := tally{
		noLeader:     s.leader == "",
		leaderLost:   !slices.Contains([]string{"leader", "drained"}, s.member(s.leader).GetState()),
		unserved:     slices.ContainsFunc(found, finding.ClientsUnserved.Matches),
		failsClients: slices.ContainsFunc(found, s.failsClients),
		hasProblems:  slices.ContainsFunc(found, finding.IsProblem),
		cluster:      worstHealth(found, finding.Cluster),
		clients:      worstHealth(found, finding.Clients),
	}
	if len(s.edges) > 0 || slices.ContainsFunc(found, (*apipb.Finding).GetEdge) {
		t.edges = worstHealth(found, finding.Edges)
	}
	if t.noLeader && t.edges == finding.OK { // an edge serves nothing without one
		t.edges = finding.Degraded
	}
	return t
}

// failsClients reports whether a switch has lost its clients with their nodes, or while the nodes refuse a
// client or all its monitors.
func (s *snapshot) failsClients(f *apipb.Finding) bool {
	if !finding.ClientsUnserved.Matches(f) {
		return false
	}
	return !isDeparture(f.Text) || len(s.refusedAddresses()) > 0 || len(s.unmonitoredClients(f.Object)) > 0
}

func worstHealth(found findings, scope finding.Scope) string {
	health := finding.OK
	for _, f := range found {
		if finding.ScopeOf(f) == scope {
			health = worst(health, f.Health)
		}
	}
	return health
}

func worst(healths ...string) string {
	return slices.MaxFunc(healths, func(a, b string) int { return finding.Severity(a) - finding.Severity(b) })
}
