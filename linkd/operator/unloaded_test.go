package operator

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// alone returns the status of n1, which reaches no other member.
func alone(t *testing.T, o Options, leader raft.ServerID, members ...raft.Server) (r *apipb.StatusResponse, findings []string) {
	t.Helper()
	o.NodeID, o.Raft, o.Members = "n1", with(&fakeRaft{self: "n1", leader: leader}), func() []raft.Server { return members }
	o.Probe = func(context.Context, raft.Server) error { return errors.New("connection refused") }
	o.Ready, o.Links = func() []string { return nil }, func() []*apipb.LinkInfo { return nil }
	response, err := New(o).Status(t.Context(), connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range response.Msg.Findings {
		findings = append(findings, strings.TrimSpace(f.Name+" "+f.Object))
	}
	return response.Msg, findings
}

func TestStatusOfANodeWithoutState(t *testing.T) {
	for name, c := range map[string]struct {
		formed bool
		own    []*apipb.Finding
		want   []string
	}{
		"a new cluster":         {false, nil, []string{"not_formed n2", "not_formed n3"}},
		"after a power failure": {true, nil, []string{"no_majority", "no_leader", "node_not_ready n1", "node_unreachable n2", "node_unreachable n3"}},
		"with a replaced disk":  {true, []*apipb.Finding{finding.NotFormed.New(finding.Degraded, "n1", "", "")}, []string{"not_formed n1"}},
		"behind NAT":            {true, []*apipb.Finding{finding.NodeOutside.New(finding.Degraded, "n1", "", "")}, []string{"no_majority", "no_leader", "node_not_ready n1", "node_outside n1", "node_unreachable n2", "node_unreachable n3"}},
	} {
		o := Options{Replica: fixed{fsm.New()}, Formed: func() bool { return c.formed }, Findings: func() []*apipb.Finding { return c.own }}
		r, got := alone(t, o, "", raft.Server{ID: "n1"}, raft.Server{ID: "n2"}, raft.Server{ID: "n3"})
		if r.Health != "no_leader" || r.Level != 0 || !slices.Equal(got, c.want) {
			t.Errorf("%s: health %s, level %d, findings %q, want %q", name, r.Health, r.Level, got, c.want)
		}
	}
}

func TestStatusNamesEdgesThatMustRejoin(t *testing.T) {
	rejected := finding.NodeOutside.New(finding.Degraded, "e2", "run linkd rejoin", "")
	rejected.Edge = true
	m := machine(t, []*fsmpb.Node{{Id: "n1", Level: fsm.MaxLevel}, {Id: "e1", Edge: true, Level: fsm.MaxLevel}})
	o := Options{Replica: fixed{m}, Stranded: (*fsm.Node).GetEdge, Findings: func() []*apipb.Finding { return []*apipb.Finding{rejected} }}
	r, _ := alone(t, o, "n1", raft.Server{ID: "n1"}, raft.Server{ID: "e1", Suffrage: raft.Nonvoter})
	var named []string
	for _, f := range r.Findings {
		if f.Edge && strings.Contains(f.Todo, "linkd rejoin") {
			named = append(named, f.Object)
		}
	}
	slices.Sort(named)
	if r.EdgeHealth != finding.Degraded || !slices.Equal(named, []string{"e1", "e2"}) {
		t.Errorf("edges %s, findings %v", r.EdgeHealth, r.Findings)
	}
}

func TestRejectedNodeDoesNotAdviseStartingItsFormerVoters(t *testing.T) {
	for name, m := range map[string]*fsm.Machine{"restarted": fsm.New(), "running": machine(t, []*fsmpb.Node{{Id: "n1"}, {Id: "n2"}, {Id: "n3"}})} {
		yes := func() bool { return true }
		o := Options{Replica: fixed{m}, Formed: yes, DataRejected: yes, Findings: func() []*apipb.Finding {
			return []*apipb.Finding{finding.NodeOutside.New(finding.Degraded, "n1", "run linkd rejoin", "")}
		}}
		r, got := alone(t, o, "", raft.Server{ID: "n1"}, raft.Server{ID: "n2"}, raft.Server{ID: "n3"})
		if r.Health != "no_leader" || !slices.Equal(got, []string{"node_outside n1"}) {
			t.Errorf("%s: health %s, findings %q", name, r.Health, got)
		}
	}
}
