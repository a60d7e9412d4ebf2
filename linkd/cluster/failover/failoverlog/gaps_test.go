package failoverlog

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestSwitchoverAfterALinkFaultIsNotTheGapsCause(t *testing.T) {
	for _, c := range []struct{ kind, detail, want string }{
		{"planned", "", "planned"},
		{"planned", LinkReleased, "planned"},
		{"planned", "the link no longer delivers events", "no_link"},
		{"crash", "no link of the switch can be used", "crash"},
	} {
		g := &fsmpb.Outage{Cause: fsm.GapOfFailover, Detail: c.detail, FirstTerm: 3, LastTerm: 3}
		if got := causeOf(g, []*apipb.PastFailover{{Term: 3, Kind: c.kind}}); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
