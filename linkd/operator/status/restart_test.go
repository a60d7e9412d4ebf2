package status

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestRestartWaitsOnlyForEventsLostWithANode(t *testing.T) {
	for name, c := range map[string]struct {
		health string
		loss   *apipb.Loss // nil: the node reports no survival
		want   string
	}{
		"degraded for another reason": {"degraded", &apipb.Loss{Kind: "node", Quorum: true}, ""},
		"one site":                    {"ok", &apipb.Loss{Kind: "site"}, ""},
		"one link":                    {"ok", &apipb.Loss{Kind: "link", Quorum: true, Switches: []string{"pbx"}}, ""},
		"one listener":                {"ok", &apipb.Loss{Kind: "node", Quorum: true, Clients: []string{"crm"}}, ""},
		"no standby": {"ok", &apipb.Loss{Kind: "node", Name: "n1", Quorum: true, Switches: []string{"pbx"}, Effect: "lose events", Remedy: "wait for n2"},
			"the loss of node n1 would still lose events: wait for n2"},
		"no quorum":      {"degraded", &apipb.Loss{Kind: "node", Effect: "leave no quorum"}, "leave no quorum"},
		"no password":    {"degraded", &apipb.Loss{Kind: "node", Quorum: true, WithoutLogin: []string{"n2"}, Effect: "let n2 lead"}, "let n2 lead"},
		"an edge's path": {"ok", &apipb.Loss{Kind: "node", Quorum: true, Edges: []string{"e1"}, Effect: "cut e1 off"}, "cut e1 off"},
		"no leader":      {"no_leader", &apipb.Loss{Kind: "node", Quorum: true}, "no leader"},
		"an island":      {"degraded", nil, "it is an island"},
	} {
		r := &apipb.StatusResponse{Health: c.health, Verdict: new(apipb.Verdict)}
		if c.loss != nil {
			r.Survival = &apipb.Survival{Losses: []*apipb.Loss{c.loss}}
		}
		new(snapshot).judgeRestart(r)
		got := strings.Join(r.Verdict.Obstacles, "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRestartWaitsForEdges(t *testing.T) {
	for name, c := range map[string]struct {
		leader    string
		finding   *apipb.Finding
		obstacles int
	}{
		"it serves":      {"n1", &apipb.Finding{Name: finding.EdgeInMemory.Name, Edge: true}, 0},
		"it is alone":    {"", new(apipb.Finding), 1},
		"it starts":      {"n1", &apipb.Finding{Name: finding.NodeNotReady.Name, Edge: true}, 1},
		"it lags":        {"n1", &apipb.Finding{Name: finding.NodeBehind.Name, Edge: true}, 1},
		"a voter starts": {"n1", &apipb.Finding{Name: finding.NodeNotReady.Name}, 0},
	} {
		s := &snapshot{edges: []*apipb.Member{{Id: "e1", Leader: c.leader}}}
		r := &apipb.StatusResponse{Survival: new(apipb.Survival), Verdict: new(apipb.Verdict), Findings: findings{c.finding}}
		s.judgeRestart(r)
		if len(r.Verdict.Obstacles) != c.obstacles {
			t.Errorf("%s: obstacles %q", name, r.Verdict.Obstacles)
		}
	}
}

func TestStatusIsUnsettledAfterARestart(t *testing.T) {
	for _, r := range []*apipb.StatusResponse{
		{AwaitedClients: []string{"primary"}},
		{Switches: []*apipb.SwitchStatus{{Status: "initializing"}}},
		{Links: []*apipb.LinkInfo{{State: "draining"}}},
		{Findings: findings{{Name: "node_not_ready"}}},
		{Findings: findings{{Name: "two_clusters"}}},
		{Findings: findings{{Name: "overloaded"}}},
	} {
		if isSettled(r) {
			t.Errorf("%v is settled", r)
		}
	}
	if r := (&apipb.StatusResponse{Findings: findings{{Name: "link_lost"}}}); !isSettled(r) {
		t.Errorf("%v is unsettled", r)
	}
}
