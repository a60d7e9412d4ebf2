package broadworks_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// All nodes share the account's limit, and the simulator counts no acknowledgement against it.
func TestFollowersRestartOnALimitedAccountCostsNoRequest(t *testing.T) {
	withHotStandby(t, hotSetup{server: func(o *switchsim.Options) { o.Agents = 60 }}, func(t *testing.T, r *hotRig) {
		r.awaitCover(time.Minute, "b", "c")
		r.Fault(switchsim.Fault{Kind: "ratelimit", Count: 50})
		r.Nodes["b"].Restart()
		for range 30 {
			time.Sleep(400 * time.Millisecond)
			q := &fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900"}
			if reply := r.Reply(r.Request(q), 10*time.Second); reply.GetDone().Result != fsmpb.OutcomeResult_DONE {
				t.Errorf("the response is %v", reply)
			}
		}
		r.awaitCover(time.Minute, "b")
		refused := r.Sim.Xsi().Counters.Overloaded
		if refused == 0 || refused > 200 {
			t.Errorf("the server refused %d requests, want 1 to 200", refused)
		}
	})
}

// withSharedSet is withHotStandby before the setting is turned on.
func withSharedSet(t *testing.T, test func(*testing.T, *hotRig)) {
	redelivers := func(o *switchsim.Options) { o.Xsi.LeastHelpful = false }
	withHotStandby(t, hotSetup{server: redelivers, settings: map[string]string{"hot_standby": "false"}}, test)
}

func TestUsersThatAreNoAgentsDoNotDelayTheChangeover(t *testing.T) {
	withSharedSet(t, func(t *testing.T, r *hotRig) {
		r.Fault(switchsim.Fault{Kind: "notagent", Device: "1900"})
		r.Fault(switchsim.Fault{Kind: "notagent", Device: "1901"})
		r.Configure("hot_standby", "true")
		r.play(15 * time.Second)
		own := r.subscriptions()["holdline-a"]
		each := map[string]int{"holdline-a": own, "holdline-b": own, "holdline-c": own}
		r.wantSubscriptions(each)
		if found := slices.Concat(r.findings("a"), r.findings("b")); len(found) > 0 {
			t.Errorf("the findings are %v", found)
		}
		r.play(70 * time.Second) // the leader's audit tries the packages again, and must evict nothing
		r.wantSubscriptions(each)
		r.crash("a", "b")
		r.wantGaps()
	})
}

// The calls of the leader's own standby fit under the limit, and a further package is the first to be refused.
func TestLimitIsNotTakenForAMissingService(t *testing.T) {
	withSharedSet(t, func(t *testing.T, r *hotRig) {
		shared := r.subscriptions()["holdline"]
		r.Nodes["b"].Kill()
		r.Nodes["c"].Kill()
		r.Fault(switchsim.Fault{Kind: "subscriptionlimit", Count: 4 * shared})
		r.Configure("hot_standby", "true")
		r.play(15 * time.Second)
		if found := r.findings("a"); r.subscriptions()["holdline"] != shared || !slices.Contains(found, "subscription_refused") {
			t.Errorf("the server has the subscriptions %v, and the leader's findings are %v", r.subscriptions(), found)
		}
	})
}
