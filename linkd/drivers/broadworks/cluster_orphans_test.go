package broadworks_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The leader is lost with its XSP, and its standby channel at the other XSP receives the next events.
func TestOnlyASilentNodesStandbyChannelIsDeleted(t *testing.T) {
	for vital, wantCalls := range map[crash.Vital]int{crash.Silent: 1, crash.Alive: 0} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstartedAt(t, fsm.MaxLevel, linktest.BroadWorks, "n1", "n2")
			defer r.Close()
			r.Nodes["n2"].Adjust = func(o *linktest.Setup) {
				o.Unheard = func(node string) bool { return node == "n1" }
				o.Vital = func(context.Context, string) crash.Vital { return vital }
			}
			r.Nodes["n1"].Start()
			r.Begin("n1")
			time.Sleep(10 * time.Second)
			r.Net.Cut("node:n1", "switch:1")
			r.Net.Cut("node:n1", "switch:2")
			r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 60})
			r.Fault(switchsim.Fault{Kind: "detach", Link: 1, Seconds: 60})
			r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
			before := r.Epoch()
			r.Nodes["n2"].Start()
			r.Nodes["n2"].Lead()
			r.Await(5*time.Second, "the claim", func(*fsm.State) bool { return r.Epoch() > before })
			time.Sleep(time.Second)
			if calls := r.State().CallCount(); calls != wantCalls {
				t.Errorf("with vital %d, %d calls are known a second after the claim, want %d", vital, calls, wantCalls)
			}
		})
	}
}

func TestDeadLeadersChannelIsDeletedAfterAFailedListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(10 * time.Second)
		r.Net.Cut("node:n1", "switch:1")
		r.Net.Cut("node:n1", "switch:2")
		r.Nodes["n1"].Mute(true)
		r.Fault(switchsim.Fault{Kind: "answer", Link: 1, HTTPStatus: 500, Count: 1, Services: []string{"channelset"}})
		r.Nodes["n2"].Lead()
		time.Sleep(time.Second)
		const calls = 8
		for i := range calls {
			r.Do(switchsim.Move{Action: "inbound", Device: fmt.Sprint("+1900555010", i), To: fmt.Sprint(1900 + i)})
		}
		r.Await(time.Second, "every call", func(v *fsm.State) bool { return v.CallCount() == calls })
	})
}
