package xsilink_test

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// All nodes share the account's limit, and the simulator counts no acknowledgement against it.
func TestFollowersRestartOnALimitedAccountCostsNoRequest(t *testing.T) {
	limited := func(o *switchsim.Options) { o.Agents, o.Xsi.Rate = 60, 50 }
	withHotStandby(t, hotSetup{server: limited}, func(t *testing.T, r *hotRig) {
		r.awaitCover(5*time.Minute, "a", "b", "c")
		time.Sleep(5 * time.Minute)
		before := r.Sim.Xsi().Counters.Overloaded
		r.Nodes["b"].Restart()
		for range 30 {
			time.Sleep(400 * time.Millisecond)
			q := &fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900"}
			if reply := r.Reply(r.Request(q), 10*time.Second); reply.GetDone().Result != fsmpb.OutcomeResult_DONE {
				t.Errorf("the response is %v", reply)
			}
		}
		r.awaitCover(time.Minute, "b")
		refused := r.Sim.Xsi().Counters.Overloaded - before
		t.Log(refused)
		if refused == 0 || refused > 1000 {
			t.Errorf("the server refused %d requests, want 1 to 1000", refused)
		}
	})
}
