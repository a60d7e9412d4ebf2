package ctl

import (
	"strings"
	"testing"
)

func TestBroadWorksFiguresNameWhatDependsOnTheServer(t *testing.T) {
	f := newFake()
	f.status.Switches[0].Protocol = "broadworks"
	for _, l := range f.status.Links {
		l.Standby, l.Covered, l.Matched, l.Differed, l.Missing = "hot", 10, 0, 0, 0
	}
	addr := serve(t, f)
	for line, want := range map[string]string{"failover list": "notification timeout", "failover show": "notification timeout", "trial": "unproven  0"} {
		r := run(t, []string{addr}, strings.Fields(line)...)
		r.want(t, exitOK, "")
		if !strings.Contains(r.out, want) {
			t.Errorf("%s lacks %q:\n%s", line, want, r.out)
		}
	}
}
