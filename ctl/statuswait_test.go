package ctl

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

// These nodes send no verdict, as before 0.17. Package status tests the present rules.
func TestStatusWaitJudgesAnOlderNode(t *testing.T) {
	for name, test := range map[string]struct {
		health string
		loss   *apipb.Loss
		code   int
		text   string
	}{
		"degraded for another reason": {"degraded", &apipb.Loss{Kind: "node", Quorum: true}, exitOK, ""},
		"no standby": {"ok", &apipb.Loss{Kind: "node", Name: "n1", Quorum: true, Switches: []string{"pbx"}, Remedy: "wait for n2"},
			exitUnhealthy, "after 1s, the loss of node n1 would still lose events: wait for n2"},
		"no leader": {"no_leader", &apipb.Loss{Kind: "node", Quorum: true}, exitNoLeader, "no leader"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			f.status.Health, f.status.Survival.Losses = test.health, []*apipb.Loss{test.loss}
			run(t, []string{serve(t, f)}, "status", "--wait", "--timeout", "1s").want(t, test.code, test.text)
		})
	}
}

func TestStatusWaitExcludesWatch(t *testing.T) {
	run(t, []string{serve(t, newFake())}, "status", "--wait", "--watch", "1s").want(t, exitUsage, "either")
}

func TestStatusWaitWaitsForEdges(t *testing.T) {
	withEdge := func(leader string) []string {
		f := newFake()
		f.status.Survival.Losses = nil
		f.status.Members = append(f.status.Members, &apipb.Member{Id: "e1", Edge: true, Leader: leader})
		return []string{serve(t, f)}
	}
	run(t, withEdge("n1"), "status", "--wait", "--timeout", "1s").want(t, exitOK, "")
	run(t, withEdge(""), "status", "--wait", "--timeout", "1s").want(t, exitUnhealthy, "edge e1")
}

func TestClientsCountOnlyWithTheirFlag(t *testing.T) {
	absent := []*apipb.Finding{{Name: "client_absent", Object: "primary", Health: "degraded", Client: true}}
	edge := func(name string) []*apipb.Finding {
		return []*apipb.Finding{{Name: name, Health: "degraded", Edge: true}}
	}
	for name, test := range map[string]struct {
		status                     *apipb.StatusResponse
		clients, wait, waitClients int
	}{
		"served":           {&apipb.StatusResponse{Service: "ok"}, exitOK, exitOK, exitOK},
		"one is absent":    {&apipb.StatusResponse{Service: "ok", Findings: absent}, exitOK, exitOK, exitUnhealthy},
		"one is awaited":   {&apipb.StatusResponse{Service: "ok", AwaitedClients: []string{"primary"}}, exitOK, exitOK, exitUnhealthy},
		"unserved":         {&apipb.StatusResponse{Service: "unserved"}, exitUnhealthy, exitOK, exitUnhealthy},
		"an older release": {&apipb.StatusResponse{Findings: absent}, exitUnhealthy, exitOK, exitUnhealthy},
		"an edge starts":   {&apipb.StatusResponse{Service: "ok", Findings: edge("node_not_ready")}, exitOK, exitUnhealthy, exitUnhealthy},
		"an edge lags":     {&apipb.StatusResponse{Service: "ok", Findings: edge("node_behind")}, exitOK, exitUnhealthy, exitUnhealthy},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			f.status.Survival.Losses, f.status.Clients = nil, nil
			f.status.Service, f.status.Findings, f.status.AwaitedClients = test.status.Service, test.status.Findings, test.status.AwaitedClients
			node := []string{serve(t, f)}
			for line, want := range map[string]int{
				"status": exitOK, "status --clients": test.clients,
				"status --wait --timeout 10ms": test.wait, "status --wait --clients --timeout 10ms": test.waitClients,
			} {
				if got := run(t, node, strings.Fields(line)...); got.code != want {
					t.Errorf("%s: exit status %d, want %d: %s", line, got.code, want, got.err)
				}
			}
		})
	}
}

func TestStatusIsUnsettledAfterARestart(t *testing.T) {
	for _, r := range []*apipb.StatusResponse{
		{AwaitedClients: []string{"primary"}},
		{Switches: []*apipb.SwitchStatus{{Status: "initializing"}}},
		{Links: []*apipb.LinkInfo{{State: "draining"}}},
		{Findings: []*apipb.Finding{{Name: "node_not_ready"}}},
		{Findings: []*apipb.Finding{{Name: "two_clusters"}}},
	} {
		if verdictOf(r).Settled {
			t.Errorf("%v is settled", r)
		}
	}
}

func TestStatusFollowsTheNodesVerdict(t *testing.T) {
	const wait = "--wait --timeout 10ms "
	primary := []string{"primary"}
	for _, c := range []struct {
		verdict *apipb.Verdict
		flags   string
		code    int
		text    string
	}{
		{&apipb.Verdict{Obstacles: []string{"a new obstacle"}}, wait, exitUnhealthy, "a new obstacle"},
		{&apipb.Verdict{ClientObstacle: "ts is out"}, wait, exitOK, "warning: ts is out"},
		{&apipb.Verdict{ClientObstacle: "ts is out"}, wait + "--clients", exitUnhealthy, "ts is out"},
		{&apipb.Verdict{UnseenClients: primary}, wait + "--clients", exitOK, "not connected yet: primary"},
		{&apipb.Verdict{UnseenClients: primary}, wait + "--client primary", exitUnhealthy, "session: primary"},
		{&apipb.Verdict{AttachedClients: primary}, wait + "--client primary", exitOK, ""},
		{&apipb.Verdict{AttachedClients: primary}, "--client primary,backup", exitUnhealthy, "session: backup"},
		{nil, wait + "--client primary", exitUnhealthy, "session: primary"},
		{nil, "--client=", exitUsage, "name a client"},
	} {
		f := newFake()
		f.status.Verdict = c.verdict
		run(t, []string{serve(t, f)}, strings.Fields("status "+c.flags)...).want(t, c.code, c.text)
	}
}

func TestCutOverCheckWarnsOfATrial(t *testing.T) {
	f := newFake()
	f.status.Verdict = &apipb.Verdict{AttachedClients: []string{"primary"}}
	f.status.Switches = []*apipb.SwitchStatus{{Name: "pbx", Status: "normal", Trial: true}}
	for _, flags := range []string{"--client primary", "--wait --timeout 10ms --client primary"} {
		run(t, []string{serve(t, f)}, strings.Fields("status "+flags)...).want(t, exitOK, "warning: switch pbx is on trial")
	}
}
