package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
)

func TestOverdueRouteRequestIsNotOffered(t *testing.T) {
	for waitedMS, routers := range map[int64]int{299: 1, 300: 0} {
		r := newRouting(t, 1, "1001")
		if !fsmtest.AtHighest() {
			routers = 1
		}
		r.In(func(t *machine.Layers) {
			t.Txn.ReceivedMS = t.Txn.SteadyMS(t.Txn.TimeMS) - waitedMS
			t.Routes.Requested(r.Link(), &fsmpb.RouteRequested{SwitchRoute: "x1", Device: "9000", ReplyTimeoutMs: 300})
		})
		if asked, _ := r.told(); len(asked) != routers || len(r.intents()) != 1-routers {
			t.Errorf("after %d ms, routers %v are asked, and the switch receives %v", waitedMS, asked, r.intents())
		}
	}
}
