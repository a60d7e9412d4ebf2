package ctl

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestStatusWaitExcludesWatch(t *testing.T) {
	run(t, []string{serve(t, newFake())}, "status", "--wait", "--watch", "1s").want(t, exitUsage, "either")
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
		{&apipb.Verdict{HealthWithClients: "unhealthy"}, "", exitOK, ""},
		{&apipb.Verdict{HealthWithClients: "unhealthy"}, "--clients", exitUnhealthy, "unhealthy"},
		{nil, wait + "--client primary", exitUnhealthy, "session: primary"},
		{nil, "--client=", exitUsage, "name a client"},
	} {
		f := newFake()
		f.status.Verdict = c.verdict
		run(t, []string{serve(t, f)}, strings.Fields("status "+c.flags)...).want(t, c.code, c.text)
	}
}

func TestStatusWaitIgnoresHealthExceptForItsExitStatus(t *testing.T) {
	f := newFake()
	f.status.Health = "degraded"
	run(t, []string{serve(t, f)}, "status", "--wait", "--timeout", "10ms").want(t, exitOK, "")
	f = newFake()
	f.status.Health, f.status.Verdict = "no_leader", &apipb.Verdict{Obstacles: []string{"the cluster has no leader"}}
	run(t, []string{serve(t, f)}, "status", "--wait", "--timeout", "10ms").want(t, exitNoLeader, "after 10ms, the cluster has no leader")
}

func TestCutOverCheckWarnsOfATrial(t *testing.T) {
	f := newFake()
	f.status.Verdict = &apipb.Verdict{AttachedClients: []string{"primary"}}
	f.status.Switches = []*apipb.SwitchStatus{{Name: "pbx", Status: "normal", Trial: true}}
	for _, flags := range []string{"--client primary", "--wait --timeout 10ms --client primary"} {
		run(t, []string{serve(t, f)}, strings.Fields("status "+flags)...).want(t, exitOK, "warning: switch pbx is on trial")
	}
}
