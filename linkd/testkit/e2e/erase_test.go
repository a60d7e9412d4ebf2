package e2e

import (
	"strings"
	"testing"

	linkctl "github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
)

func TestEraseReachesEveryNodeAndStaysOutOfTheAuditLog(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Protocol: drill.CSTA})
		ctl := func(socket string, args ...string) string {
			var out strings.Builder
			runLinkctl(t.Context(), bed.Dialer(""), linkctl.Std{In: strings.NewReader(""), Out: &out, Err: &out}, append([]string{"linkctl", "--endpoints", socket}, args...))
			return out.String()
		}
		follower := r.followers()[0].Socket
		listed := func(socket string) bool {
			return strings.Contains(ctl(socket, "calls", "history", "--csv", "--numbers"), caller)
		}
		r.say(t)
		eventually(t, "the call in the history", func() bool { return listed(follower) })
		for _, c := range []struct{ args, want string }{
			{"1900", "is a DN"}, {"--dry-run 9" + caller[1:], "would erase 1 call"}, {callee, "have not ended"}, {caller, "erased 1 call"}, {caller, "no call has"},
		} {
			if got := ctl(follower, strings.Fields("calls erase "+c.args)...); !strings.Contains(got, c.want) {
				t.Errorf("erase %s: %q, want %q", c.args, got, c.want)
			}
		}
		for _, n := range r.Cluster.Nodes {
			eventually(t, "the erasure on "+n.ID, func() bool { return !listed(n.Socket) })
		}
		if audit := ctl(follower, "audit"); !strings.Contains(audit, "EraseCalls number=•••52") || strings.Contains(audit, caller[2:]) {
			t.Errorf("the audit log has\n%s", audit)
		}
	})
}
