package operator

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/access"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// snapshot is the cluster at one moment: the members' reports, and the replicated state.
type snapshot struct {
	onEdge   bool            // an edge has gathered the reports
	leader   string          // empty: there is none
	members  []*apipb.Member // voters and spares
	edges    []*apipb.Member
	switches []*apipb.SwitchStatus
	links    []*apipb.LinkInfo // of every node
	clients  []*apipb.ClientStatus

	state         *fsm.State
	nowMS         int64 // log time
	secrets       access.Secrets
	preferredSite string
}

// findings is the result of a rule.
type findings = []*apipb.Finding

// A rule derives findings from a snapshot. It changes nothing, reads no clock, and knows no other rule's result.
type rule func(*snapshot) findings

// rules are the cluster's checks, in the order in which findings of one severity are listed. A check
// that needs only one node belongs in package diagnose.
var rules = []rule{
	unservedClients,
	lostSites,

	reportsOfNodes,
	unreachableNodes,
	laggingNodes,
	lostQuorum,
	divergedStates,
	differingSettings,
	heldUpgrade,
	troubledEdges,

	switchesOnTrial,
	unservedSwitches,
	unclaimedSwitches,
	differingServers,
	unreportedDevices,
	silentLinks,
	lostLinks,
	failingLogins,
	missingSpares,
	brokenAssumptions,
	troubledServers,
	differingPauses,

	absentClients,
	unprotectedClients,
	sessionLimit,
	monitorLimits,
	openGroups,

	expiringTokens,
	unfinishedChange,
	unknownPreferredSite,
	shortRecords,
	laggingArchives,
	missingArchives,
	missingLeader,
}

// newSnapshot combines the gathered reports with the state at a log time.
func newSnapshot(r *apipb.StatusResponse, v *fsm.State, nowMS int64) *snapshot {
	s := &snapshot{leader: r.Leader, switches: r.Switches, links: r.Links, clients: r.Clients, state: v, nowMS: nowMS}
	for _, m := range r.Members {
		if m.Edge {
			s.edges = append(s.edges, m)
		} else {
			s.members = append(s.members, m)
		}
	}
	return s
}

func (s *snapshot) wallMS() int64 { return s.state.WallMS(s.nowMS) }

// member returns a voter or spare, or nil.
func (s *snapshot) member(id string) *apipb.Member {
	for _, m := range s.members {
		if m.Id == id {
			return m
		}
	}
	return nil
}

// node returns a member of any role, or nil.
func (s *snapshot) node(id string) *apipb.Member {
	for _, m := range s.edges {
		if m.Id == id {
			return m
		}
	}
	return s.member(id)
}

func (s *Service) snapshotOf(r *apipb.StatusResponse) *snapshot {
	now := newSnapshot(r, s.o.Replica.View(), s.o.Replica.NowMS())
	now.secrets, now.preferredSite, now.onEdge = s.o.Secrets, s.o.PreferredSite, s.o.Edge
	return now
}

// judge adds the findings and the health to the gathered reports.
func (s *Service) judge(r *apipb.StatusResponse) {
	now := s.snapshotOf(r)
	found, complete := s.startupFindings(now, r.Applied)
	r.Service = serviceUnknown
	if complete {
		r.Findings, r.Health = found, leaderless
		return
	}
	for _, check := range rules {
		found = append(found, check(now)...)
	}
	slices.SortStableFunc(found, func(a, b *apipb.Finding) int { return severity(b.Health) - severity(a.Health) })
	now.attributeToLostSites(found)
	r.Findings, r.AwaitedClients = found, now.awaitedClients()
	r.Service = now.service(found)
	r.Health = worstHealth(found, func(f *apipb.Finding) bool { return !f.Edge && !f.Client })
	if r.Leader == "" {
		r.Health = leaderless
	}
	if len(now.edges) > 0 || slices.ContainsFunc(found, (*apipb.Finding).GetEdge) {
		r.EdgeHealth = worstHealth(found, (*apipb.Finding).GetEdge)
	}
}

func severity(health string) int {
	return slices.Index([]string{finding.OK, finding.Degraded, finding.Unhealthy}, health)
}

func worstHealth(found findings, counts func(*apipb.Finding) bool) string {
	worst := finding.OK
	for _, f := range found {
		if counts(f) && severity(f.Health) > severity(worst) {
			worst = f.Health
		}
	}
	return worst
}

// ofNode returns a copy of a finding whose text continues a node's ID, as a whole sentence.
func ofNode(id string, f *apipb.Finding) *apipb.Finding {
	f = proto.CloneOf(f)
	f.Node, f.Text = id, strings.TrimSpace(id+" "+f.Text)
	return f
}

// leaderless is the health of a cluster without a leader.
const leaderless = "no_leader"
