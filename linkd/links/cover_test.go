package links

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/transport/switchsim"
)

func deliveredAt(device string, epoch uint64) *fsmpb.Fact {
	return &fsmpb.Fact{Link: "l1", Epoch: epoch, Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: device, Subject: &fsmpb.SwitchConn{Call: "7", Device: device},
	}}}
}

// A claim is followed by messagesLost exactly if events may be missing, with anchors and with the mirror.
func TestGapsAreReported(t *testing.T) {
	var applied func(*fsmpb.Fact) // shows node b's standby a committed fact
	crash := func(r *rig) { r.nodes["a"].kill() }
	switchover := func(r *rig) { r.nodes["a"].resign() }
	for name, test := range map[string]struct {
		standby Standby
		change  func(*rig)
		want    bool
	}{
		"crash with a complete standby": {Hot, crash, false},
		"crash with a standby that lacks a monitor": {Hot, func(r *rig) {
			r.nodes["b"].dropStandbyMonitor("1905")
			crash(r)
		}, true},
		"crash long after a copy went missing": {Hot, func(r *rig) {
			_, sink, _ := r.nodes["b"].links.StandbyOf("l1")
			applied(deliveredAt("1905", r.epoch()))
			sink.Fact(driver.LostFact("", "the copy is dropped"))
			time.Sleep(3 * mirror.Quiet)
			crash(r)
		}, false},
		"crash with warm standby":      {Warm, crash, true},
		"switchover with warm standby": {Warm, switchover, false},
		"switchover whose monitors do not come up in time": {Warm, func(r *rig) {
			r.configure("requests_per_second", "1")
			time.Sleep(time.Second) // the standby is reopened
			switchover(r)
		}, true},
	} {
		for _, level := range []uint32{fsm.LevelGaps, fsm.LevelContinuity} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := stillRigAt(t, level, func(o *switchsim.Options) { o.Agents = 40 }, "a", "b")
					defer r.close()
					r.configure("standby", string(test.standby))
					r.nodes["b"].adjust = func(o *Options) {
						watch := o.Applied
						o.Applied = func(f func(*fsmpb.Fact)) func() { applied = f; return watch(f) }
					}
					for _, n := range r.nodes {
						n.start()
					}
					r.begin("a")
					time.Sleep(2 * mirror.Quiet)
					from := r.state().Feed().Last()
					test.change(r)
					if got := r.takeOver("b", from); got != test.want {
						t.Errorf("messagesLost: %t, want %t", got, test.want)
					}
				})
			})
		}
	}
}

// dropStandbyMonitor stops a monitor of the node's hot standby for good.
func (n *rigNode) dropStandbyMonitor(device string) {
	conn, _, stop := n.links.StandbyOf("l1")
	stop() // or it would restart the monitor
	conn.Unwatch(device, func() {})
	synctest.Wait()
}

// takeOver has a node lead until all devices are resynced, and reports whether the feed has
// messagesLost after a position.
func (r *rig) takeOver(node string, from fsm.Position) (lost bool) {
	r.t.Helper()
	r.nodes[node].lead()
	r.await(10*time.Minute, "the claim and the resync", func(v *fsm.State) bool {
		for range v.Unwatched("sw") {
			return false
		}
		l, _ := v.Link("l1")
		return l.Node == node && ready(v)
	})
	if err := r.state().Feed().After(from, func(rec *fsm.Record) bool {
		lost = lost || rec.GetStatus().GetStatus() == fsm.StatusMessagesLost
		return true
	}); err != nil {
		r.t.Fatal(err)
	}
	return lost
}

func TestStandbyAnchorsAfterTheFeatureLevelRises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRigAt(t, fsm.LevelGaps, func(o *switchsim.Options) { o.Rate = 5 }, "a", "b")
		defer r.close()
		for _, n := range r.nodes {
			n.start()
		}
		r.begin("a")
		time.Sleep(2 * time.Second)
		r.raise(fsm.LevelContinuity)
		time.Sleep(2 * time.Second)
		from := r.state().Feed().Last()
		if got, want := r.nodes["b"].link("l1").Covered, r.state().Census("sw").Monitored; got != want {
			t.Errorf("%d devices are covered, want %d", got, want)
		}
		r.nodes["a"].kill()
		time.Sleep(time.Second)
		if r.takeOver("b", from) {
			t.Error("the failover had a gap")
		}
	})
}
