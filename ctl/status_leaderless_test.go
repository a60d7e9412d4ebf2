package ctl

import (
	"strings"
	"testing"
)

func TestStatusWithoutALeaderClaimsNoUpgrade(t *testing.T) {
	f := newFake()
	f.status.Version, f.status.Level, f.status.Leader, f.status.Applied.Index, f.status.Applied.TimeMs = "0.13.0", 1, "", 0, 0
	if r := run(t, []string{serve(t, f)}, "status"); !strings.Contains(r.out, "at Raft index 0; version 0.13.0\n") {
		t.Error(r.out)
	}
}
