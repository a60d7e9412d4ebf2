package links_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestLeaderWithoutAQuorumReadsOn(t *testing.T) {
	for name, tc := range map[string]struct {
		limit func(*switchsim.Options)
		lasts time.Duration
		reads bool
	}{
		"for 110 s":         {nil, 110 * time.Second, true},
		"but not for 130 s": {nil, 130 * time.Second, false},
		"with one monitor":  {func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }, 35 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstarted(t, tc.limit, "a", "b")
			defer r.Close()
			var isolated atomic.Bool
			r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) { o.Isolated = isolated.Load })
			r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
			time.Sleep(time.Second)
			a, start := r.Nodes["a"], r.Now()
			r.Nodes["b"].Kill()
			a.Resign()
			time.Sleep(2 * time.Second)
			isolated.Store(true)
			began := time.Now()
			a.Links.WaitHandedOver(t.Context())
			r.Settle()
			if cancelled, _ := r.Asked("RouteRegisterCancel"); cancelled != 1 || time.Since(began) > time.Second {
				t.Errorf("%s: %d registrations were cancelled, and a shutdown waits for %v", name, cancelled, time.Since(began))
			}

			time.Sleep(tc.lasts)
			r.Script()
			if state := a.Link("l1").State; (state == links.Draining) != tc.reads {
				t.Fatalf("%s: the link is %s", name, state)
			}
			isolated.Store(false)
			a.Lead()
			time.Sleep(10 * time.Second)
			if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 && tc.reads {
				t.Errorf("%s: gaps %v", name, gaps)
			}
			if _, registered := r.Asked("RouteRegister"); registered != 2 {
				t.Errorf("%s: the router was registered %d times, want twice", name, registered)
			}
		})
	}
}
