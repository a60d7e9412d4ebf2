package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestClaimCommitsOnlyOpenRouteRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		for call, timeoutMS := range map[string]int32{"waits": 0, "left": 0, "ended": 0, "expired": 500} {
			q := &fsmpb.RouteRequested{SwitchRoute: call, Device: "1000", Call: &fsmpb.SwitchConn{Call: call}, ReplyTimeoutMs: timeoutMS}
			s.Add(&fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: q}})
		}
		s.own("1000 QUEUED waits", "1000 DIVERTED left")
		s.Add(&fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: &fsmpb.RouteEnded{SwitchRoute: "ended"}}})
		time.Sleep(time.Second)

		var open []string
		_, _, backlog := s.Inherit(s.v, s.sw)
		for _, f := range backlog {
			if f.GetCall() == nil {
				open = append(open, f.GetRouteRequested().GetSwitchRoute())
			}
		}
		if !slices.Equal(open, []string{"waits"}) {
			t.Errorf("the claim commits the route requests %q", open)
		}
	})
}

// An announcement port leaves the call, which still waits at the route point 1000.
func TestRouteRequestOutlastsAnotherPartysExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		q := &fsmpb.RouteRequested{SwitchRoute: "r", Device: "1000", Call: &fsmpb.SwitchConn{Call: "x", Device: "1000"}}
		s.Add(&fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: q}})
		e := &fsmpb.CallEvent{Via: "1000", Type: fsmpb.EventType_CONNECTION_CLEARED, Subject: &fsmpb.SwitchConn{Call: "x", Device: "4000"}, Local: fsmpb.ConnectionState_QUEUED_STATE}
		s.Add(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
		_, _, backlog := s.Inherit(s.v, s.sw)
		if !slices.ContainsFunc(backlog, func(f *fsmpb.Fact) bool { return f.GetRouteRequested() != nil }) {
			t.Error("the claim omits the route request of a waiting call")
		}
	})
}
