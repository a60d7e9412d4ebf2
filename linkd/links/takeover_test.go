package links

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/factsink"
	"github.com/holdline/holdline/transport/switchsim"
)

// reportedGaps lists the devices with messagesLost after a position. An empty key is the whole switch.
func (r *rig) reportedGaps(from fsm.Position) map[string]bool {
	r.t.Helper()
	reported := make(map[string]bool)
	if err := r.state().Feed().After(from, func(rec *fsm.Record) bool {
		if s := rec.GetStatus(); s.GetStatus() == fsm.StatusMessagesLost {
			reported[s.Device] = true
		}
		return true
	}); err != nil {
		r.t.Fatal(err)
	}
	return reported
}

// countInitiated counts a device's ServiceInitiated events that the node applies from now on.
func (n *rigNode) countInitiated(device string) *atomic.Int32 {
	count := new(atomic.Int32)
	n.WatchFacts(func(f *fsmpb.Fact) {
		if f.GetCall().GetType() == fsmpb.EventType_SERVICE_INITIATED && anchor.Device(f) == device {
			count.Add(1)
		}
	})
	return count
}

// The leader crashes during a resync. The standby has anchored again after the gap, but lacks monitors.
func TestClaimKeepsUnreportedGaps(t *testing.T) {
	for _, lacking := range []int{anchor.MaxExcept, anchor.MaxExcept + 1} {
		t.Run(fmt.Sprint("standby lacks ", lacking), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, func(o *switchsim.Options) { o.Agents = 600 }, "a", "b")
				defer r.close()
				r.configure("resync_rate", "200")
				for _, n := range r.nodes {
					n.start()
				}
				r.begin("a")
				time.Sleep(2 * anchor.MaxLag)
				devices := r.sim.Truth().Devices
				for _, d := range devices[:lacking] {
					r.nodes["b"].dropStandbyMonitor(d.ID)
				}
				from := r.state().Feed().Last()
				sink := r.nodes["a"].links.SinkOf("l1")
				sink.Fact(driver.LostFact("", "the switch did not respond to a keepalive"))
				time.Sleep(1500 * time.Millisecond)
				r.nodes["a"].kill()
				r.takeOver("b", from)
				time.Sleep(time.Minute)
				reported, silent := r.reportedGaps(from), 0
				for _, d := range devices {
					if !reported[d.ID] && !reported[""] {
						silent++
					}
				}
				if silent > 0 {
					t.Errorf("%d of %d devices had a gap and no messagesLost", silent, len(devices))
				}
			})
		})
	}
}

// A reader that waited would hold the connection's turn, which the MonitorStart requests before the claim need.
func TestFullBufferDoesNotBlockItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a")
		defer r.close()
		r.nodes["a"].start()
		synctest.Wait() // a sink needs a running manager
		s, proof := r.nodes["a"].links.IdleSink(t.Context(), "l1", 1)
		defer s.Close()
		proof.Start(s.Context(), false)
		s.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1905", Up: true}}})
		for i := range 3 {
			go s.Fact(deliveredAt("1905", 0))
			synctest.Wait()
			if s.Backlogged() {
				t.Fatalf("event %d waits for the claim", i)
			}
		}
		select {
		case <-s.Full():
		default:
			t.Error("nothing ends the overlap")
		}
	})
}

// The standby's node applies a new link, its claim and its events in one batch.
func TestStandbyPairsEventsOfANewLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a", "b")
		defer r.close()
		a, b := r.nodes["a"], r.nodes["b"]
		r.begin("a")
		time.Sleep(2 * anchor.MaxLag)
		from, initiated := r.state().Feed().Last(), b.countInitiated("1900")
		b.Deafen()
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l3", Switch: "sw", Address: "switch:2", Priority: 1}}}})
		time.Sleep(time.Second)
		if err := a.links.Switch("l3"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(8 * time.Second)
		if sw, _ := a.View().Switch("sw"); sw.Link != "l3" {
			t.Fatalf("link %s is active", sw.Link)
		}
		r.do(switchsim.Move{Action: "clearcall", Call: r.do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
		time.Sleep(100 * time.Millisecond)
		b.Wake() // the manager now pauses for provisionGap
		synctest.Wait()
		b.Hear()
		time.Sleep(6 * time.Second)
		a.kill()
		b.lead()
		time.Sleep(30 * time.Second)
		if n, gaps := initiated.Load(), r.reportedGaps(from); n != 1 && !gaps["1900"] && !gaps[""] {
			t.Errorf("ServiceInitiated was committed %d times, without messagesLost", n)
		}
	})
}

// A former leader's claim reaches the Raft log between the re-elected leader's look at the state and
// its own claim. The proposer forwards a claim like any other command.
func TestResumedClaimAfterAnotherNodesClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a", "b")
		defer r.close()
		a, b := r.nodes["a"], r.nodes["b"]
		r.begin("a")
		time.Sleep(2 * anchor.MaxLag)
		from, initiated := r.state().Feed().Last(), a.countInitiated("1900")
		a.resign()
		time.Sleep(100 * time.Millisecond)
		b.Mute(true)
		b.lead() // proposes its claim, and does not learn that its term is over
		time.Sleep(time.Second)
		a.Lag(200 * time.Millisecond)
		a.lead()
		time.Sleep(20 * time.Millisecond)
		r.do(switchsim.Move{Action: "clearcall", Call: r.do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
		b.Mute(false)
		time.Sleep(100 * time.Millisecond)
		b.resign()
		time.Sleep(30 * time.Second)
		if n, gaps := initiated.Load(), r.reportedGaps(from); n != 1 && !gaps["1900"] && !gaps[""] {
			t.Errorf("ServiceInitiated was committed %d times, without messagesLost", n)
		}
	})
}

// The leader loses its lease while commits are slow, and is elected again. No other connection has the events.
func TestReelectedLeaderWaitsForItsSlowCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a")
		defer r.close()
		a := r.nodes["a"]
		r.configure("standby", "warm")
		r.begin("a")
		before := r.epoch()
		a.Lag(2 * factsink.FlushLimit)
		r.do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})
		time.Sleep(100 * time.Millisecond)
		a.resign()
		time.Sleep(100 * time.Millisecond)
		a.lead()
		time.Sleep(2 * factsink.FlushLimit)
		a.Lag(0)
		r.await(time.Minute, "the next epoch", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
		if sw, _ := r.state().Switch("sw"); fsm.MonitorEpoch(sw) != before {
			t.Errorf("the monitors are of epoch %d, want those of %d: the connection was closed", fsm.MonitorEpoch(sw), before)
		}
	})
}
