package ctl

import (
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestStatusWaitCountsOnlyEventsLostWithANode(t *testing.T) {
	for name, test := range map[string]struct {
		health string
		loss   *apipb.Loss
		code   int
		text   string
	}{
		"degraded for another reason": {"degraded", &apipb.Loss{Kind: "node", Quorum: true}, exitOK, ""},
		"one site":                    {"ok", &apipb.Loss{Kind: "site"}, exitOK, ""},
		"one listener":                {"ok", &apipb.Loss{Kind: "node", Quorum: true, Clients: []string{"crm"}}, exitOK, ""},
		"no standby": {"ok", &apipb.Loss{Kind: "node", Name: "n1", Quorum: true, Switches: []string{"pbx"}, Remedy: "wait for n2"},
			exitUnhealthy, "after 1s, the loss of node n1 would still lose events: wait for n2"},
		"no password": {"degraded", &apipb.Loss{Kind: "node", Quorum: true, WithoutLogin: []string{"n2"}, Effect: "let n2 lead"}, exitUnhealthy, "let n2 lead"},
		"no leader":   {"no_leader", &apipb.Loss{Kind: "node", Quorum: true}, exitNoLeader, "no leader"},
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
