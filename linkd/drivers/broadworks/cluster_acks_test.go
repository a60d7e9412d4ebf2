package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// withTimeout is a BroadWorks that waits so long for an acknowledgement.
func withTimeout(timeout time.Duration) func(*switchsim.Options) {
	return func(o *switchsim.Options) {
		linktest.BroadWorks(o)
		o.Xsi.AckTimeout = timeout
	}
}

func TestRefreshingAllUsersDoesNotDelayCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Agents, o.Xsi.RepeatsServices = 300, true
		}, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(10 * time.Second)
		r.Fault(switchsim.Fault{Kind: "slow", DelayMS: 100})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "operator"}}})
		for range 20 {
			call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
			r.Await(600*time.Millisecond, "the call rings", func(v *fsm.State) bool { return v.CallCount() == 1 })
			r.Do(switchsim.Move{Action: "clear", Device: "+19005550100", Call: call})
			r.Await(600*time.Millisecond, "the call is cleared", func(v *fsm.State) bool { return v.CallCount() == 0 })
			time.Sleep(100 * time.Millisecond)
		}
		r.Await(10*time.Second, "the resync", linktest.Ready)
	})
}

func TestNoWaitOutlastsTheShortestServerTimeout(t *testing.T) {
	for name, cause := range map[string]func(*linktest.Rig){
		"for an older event": func(r *linktest.Rig) {
			r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 1})
			r.OneCall()
		},
		"for a commit": func(r *linktest.Rig) {
			r.Nodes["n1"].Lag(3 * time.Second)
			r.Script()
			time.Sleep(4 * time.Second)
			r.Nodes["n1"].Lag(0)
		},
		"for a leader": func(r *linktest.Rig) {
			r.Nodes["n1"].Kill()
			r.Script()
			time.Sleep(4 * time.Second)
			r.Nodes["n2"].Lead()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, withTimeout(2*time.Second), "n1", "n2")
				defer r.Close()
				r.Begin("n1")
				time.Sleep(10 * time.Second)
				cause(r)
				time.Sleep(40 * time.Second)
				if n := r.Sim.Xsi().Counters.Unanswered; n > 0 {
					t.Errorf("%d events timed out", n)
				}
				r.CompareXsi()
			})
		})
	}
}
