package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// outline names each problem and its consequences.
func outline(r *apipb.StatusResponse) (lines []string) {
	for _, p := range r.Verdict.Problems {
		line := p.Finding.Name + ":"
		for _, effect := range p.Consequences {
			line += " " + effect.Name
		}
		lines = append(lines, line)
	}
	return lines
}

func TestNodeWithoutAQuorumClaimsOnlyWhatItKnows(t *testing.T) {
	for want, o := range map[string]Observer{
		"Node n3 cannot reach a quorum, and serves no clients: run linkctl status on another": {ID: "n3"},
		"Edge e1 has lost the cluster, and serves no clients: run linkctl status on a voter":  {ID: "e1", Edge: true},
	} {
		r := judgedBy(t, o, "cut-edge", "no-leader n1-down n2-down pbx-down")
		if !strings.HasPrefix(r.Survival.Text, want) || r.Health != leaderless {
			t.Errorf("%s  %s", r.Health, r.Survival.Text)
		}
		problems := []string{"no_majority: switch_out_of_service no_leader node_unreachable node_unreachable edge_unreachable"}
		if got := outline(r); !slices.Equal(got, problems) {
			t.Errorf("%s: got %q, want %q", o.ID, got, problems)
		}
		todo := r.Verdict.Problems[0].Finding.Todo
		unconditional, _, _ := strings.Cut(todo, "only if")
		if !strings.Contains(firstStep(todo), "run linkctl status") || strings.Contains(unconditional, "docs/") {
			t.Errorf("%s: the remedy is %q", o.ID, todo)
		}
	}
}

func TestLeaderlessClusterKeepsOtherCausesApart(t *testing.T) {
	r := judged(t, "", "no-leader n2-full pbx-down")
	if got, want := outline(r), []string{"disk_nearly_full:", "no_leader: switch_out_of_service"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if !strings.Contains(r.Survival.Text, "all voters respond") || r.EdgeHealth == finding.OK {
		t.Errorf("edges %s: %s", r.EdgeHealth, r.Survival.Text)
	}
}

func TestWrongSecretIsTheRemedyOfALostQuorum(t *testing.T) {
	r := well()
	lost(r, 1)
	lost(r, 2)
	r.Leader, r.Members[1].Error = "", "it has another secret"
	judge(r, fsm.New().View())
	if p := r.Verdict.Problems; len(p) != 1 || !strings.Contains(p[0].Finding.Todo, "secrets") {
		t.Errorf("problems: %v", p)
	}
}

func TestStalemateIsTheOnlyProblemOnEveryNode(t *testing.T) {
	cause := finding.NoMajority.New(finding.Unhealthy, "", "run linkd recover; then rejoin", "the data is outdated")
	excluded := findings{finding.NodeOutside.New(finding.Degraded, "n1", "", "is excluded")}
	for _, o := range []Observer{{ID: "n1", DataRejected: true, Findings: excluded}, {ID: "e1", Edge: true}} {
		o.Stalemate = cause
		for _, clusterID := range []string{"c", ""} {
			v, r := withEdge(t, "")
			r.Leader, r.Applied.ClusterId, r.Members[0].Findings = "", clusterID, excluded
			Judge(r, v, v.TimeMS(), o)
			if p := r.Verdict.Problems; len(p) != 1 || p[0].Finding != cause || r.Survival.Text != "The data is outdated: run linkd recover." {
				t.Errorf("%s in cluster %q: %s %v", o.ID, clusterID, r.Survival.Text, p)
			}
		}
	}
}

func TestExcludedVoterIsOneProblemAndDoesNotCount(t *testing.T) {
	v, r := withEdge(t, "link")
	for _, m := range r.Members {
		m.State = "follower"
	}
	r.Members[2].Leader, r.Members[2].Hash = "", "0000"
	r.Members[2].Findings = findings{
		finding.NodeNotReady.New(finding.Degraded, "n3", "", "is waiting for a leader"),
		finding.NodeOutside.New(finding.Degraded, "n3", "", finding.Excluded+"it has another history"),
	}
	judge(r, v)
	const sentence = "leave no quorum: bring back n3, which the cluster has excluded."
	if got := outline(r); !slices.Equal(got, []string{"node_outside: node_not_ready"}) || !strings.HasSuffix(r.Survival.Text, sentence) {
		t.Errorf("%s %q", r.Survival.Text, got)
	}
}

func TestNodeWithOldStateDoesNotJudgeTheClients(t *testing.T) {
	r := judgedBy(t, Observer{ID: "e1", Edge: true}, "add session on-edge", "ts-gone e1-alone")
	if slices.ContainsFunc(r.Verdict.Pending, finding.ClientsUnserved.Matches) {
		t.Errorf("pending: %v", r.Verdict.Pending)
	}
	for _, changes := range []string{"e1-alone", "e1-alone no-leader n1-down n2-down"} {
		r := judgedBy(t, Observer{ID: "e1", Edge: true, DataRejected: true}, "", changes)
		if got := r.Survival.Text; got != "Node e1 is excluded from the cluster, and serves no clients." {
			t.Errorf("%s: %s", changes, got)
		}
	}
}

func TestNodeWithoutALeaderCountsNoWorkingLinks(t *testing.T) {
	r := well()
	lost(r, 1)
	lost(r, 2)
	down(r, "b")
	r.Leader, r.Links[1].State, r.Links[3].State = "", "unreachable node", "unreachable node"
	judge(r, fsm.New().View())
	if f := first(r.Findings, finding.NoSpareLink); f != nil {
		t.Errorf("the other voters may use both links, but status says %q", f.Text)
	}
}
