package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

func deliveredAt(device string, epoch uint64) *fsmpb.Fact {
	return &fsmpb.Fact{Link: "l1", Epoch: epoch, Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: device, Subject: &fsmpb.SwitchConn{Call: "7", Device: device},
	}}}
}

// A claim is followed by messagesLost exactly if events may be missing.
func TestGapsAreReported(t *testing.T) {
	var applied func(*fsmpb.Fact) // shows node b's standby a committed fact
	crash := func(r *linktest.Rig) { r.Nodes["a"].Kill() }
	switchover := func(r *linktest.Rig) { r.Nodes["a"].Resign() }
	for name, test := range short.FirstNamed(map[string]struct {
		standby links.Standby
		change  func(*linktest.Rig)
		want    bool
	}{
		"crash with a complete standby": {links.Hot, crash, false},
		"crash with a standby that lacks a monitor": {links.Hot, func(r *linktest.Rig) {
			dropStandbyMonitor(r.Nodes["b"], "1905")
			crash(r)
		}, true},
		"crash long after a copy went missing": {links.Hot, func(r *linktest.Rig) {
			_, sink, _ := r.Nodes["b"].Links.StandbyOf("l1")
			applied(deliveredAt("1905", r.Epoch()))
			sink.Submit(driver.ResyncFact("", "the copy is dropped"))
			time.Sleep(3 * anchor.MaxLag)
			crash(r)
		}, false},
		"crash with warm standby":      {links.Warm, crash, true},
		"switchover with warm standby": {links.Warm, switchover, false},
		"switchover whose monitors do not come up in time": {links.Warm, func(r *linktest.Rig) {
			r.Configure("requests_per_second", "1")
			time.Sleep(time.Second) // the standby is reopened
			switchover(r)
		}, true},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 40 }, "a", "b")
				defer r.Close()
				r.Configure("standby", string(test.standby))
				r.Nodes["b"].Adjust = func(o *linktest.Setup) {
					watch := o.WatchFacts
					o.WatchFacts = func(f func(*fsmpb.Fact)) func() { applied = f; return watch(f) }
				}
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(2 * anchor.MaxLag)
				from := r.State().Feed().Last()
				test.change(r)
				if got := takeOver(r, "b", from); got != test.want {
					t.Errorf("messagesLost: %t, want %t", got, test.want)
				}
			})
		})
	}
}

// takeOver has a node lead until all devices are resynced, and reports whether the feed has
// messagesLost after a position.
func takeOver(r *linktest.Rig, node string, from fsm.Position) (lost bool) {
	r.T.Helper()
	r.Nodes[node].Lead()
	r.Await(10*time.Minute, "the claim and the resync", func(v *fsm.State) bool {
		for range v.Unwatched("sw") {
			return false
		}
		l, _ := v.Link("l1")
		return l.Node == node && linktest.Ready(v)
	})
	if err := r.State().Feed().After(from, func(rec *fsm.Record) bool {
		lost = lost || rec.GetStatus().GetStatus() == fsm.StatusMessagesLost
		return true
	}); err != nil {
		r.T.Fatal(err)
	}
	return lost
}

// dropStandbyMonitor stops a monitor of the node's hot standby for good.
func dropStandbyMonitor(n *linktest.Node, device string) {
	conn, _, stop := n.Links.StandbyOf("l1")
	stop() // or it would restart the monitor
	conn.StopMonitor(device, func() {})
	synctest.Wait()
}
