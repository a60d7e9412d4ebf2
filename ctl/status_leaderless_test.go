package ctl

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestStatusWithoutALeaderClaimsNoUpgrade(t *testing.T) {
	f := newFake()
	f.status.Version, f.status.Level, f.status.Leader, f.status.Applied.Index, f.status.Applied.TimeMs = "0.13.0", 1, "", 0, 0
	if r := run(t, []string{serve(t, f)}, "status"); !strings.Contains(r.out, "at Raft index 0; version 0.13.0\n") {
		t.Error(r.out)
	}
}

func TestNodeWithoutAStateOpensWithTheCause(t *testing.T) {
	f := newFake()
	f.status = &apipb.StatusResponse{
		Health: "no_leader", Applied: &apipb.Applied{Node: "n1"},
		Verdict: &apipb.Verdict{Condition: "no_leader", Cause: "The data is outdated."},
	}
	r := run(t, []string{serve(t, f)}, "status")
	r.want(t, exitNoLeader, "no leader")
	const want = "no_leader  The data is outdated.\nno leader\ncalls 0  sessions 0  monitors 0  streams 0  (old counts)\n"
	if !strings.HasPrefix(r.out, want) {
		t.Errorf("got\n%s\nwant\n%s", r.out, want)
	}
}
