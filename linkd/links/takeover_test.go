package links_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// countInitiated counts a device's ServiceInitiated events that the node applies from now on.
func countInitiated(n *linktest.Node, device string) *atomic.Int32 {
	count := new(atomic.Int32)
	n.WatchFacts(func(f *fsmpb.Fact) {
		if f.GetCall().GetType() == fsmpb.EventType_SERVICE_INITIATED && evidence.Device(f) == device {
			count.Add(1)
		}
	})
	return count
}

// The leader crashes during a resync. The standby has anchored again after the gap, but lacks monitors.
func TestClaimKeepsUnreportedGaps(t *testing.T) {
	short.Skip(t)
	for _, lacking := range []int{anchor.MaxExcept, anchor.MaxExcept + 1} {
		t.Run(fmt.Sprint("standby lacks ", lacking), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 600 }, "a", "b")
				defer r.Close()
				r.Configure("resync_rate", "200")
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(2 * anchor.MaxLag)
				devices := r.Sim.Truth().Devices
				for _, d := range devices[:lacking] {
					dropStandbyMonitor(r.Nodes["b"], d.ID)
				}
				from := r.State().Feed().Last()
				sink := r.Nodes["a"].Links.SinkOf("l1")
				sink.Submit(driver.ResyncFact("", "the switch did not respond to a keepalive"))
				time.Sleep(1500 * time.Millisecond)
				r.Nodes["a"].Kill()
				takeOver(r, "b", from)
				time.Sleep(time.Minute)
				reported, silent := r.ReportedGaps(from), 0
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
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Nodes["a"].Start()
		synctest.Wait() // a sink needs a running manager
		s, proof := r.Nodes["a"].Links.IdleSink(t.Context(), "l1", 1)
		defer s.Close()
		proof.Start(s.Context(), false)
		s.Submit(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1905", Up: true}}})
		for i := range 3 {
			go s.Submit(deliveredAt("1905", 0))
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
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		a, b := r.Nodes["a"], r.Nodes["b"]
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		from, initiated := r.State().Feed().Last(), countInitiated(b, "1900")
		b.Deafen()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l3", Switch: "sw", Address: "switch:2", Priority: 1}}}})
		time.Sleep(time.Second)
		if err := a.Links.Switch("l3"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(8 * time.Second)
		if sw, _ := a.View().Switch("sw"); sw.Link != "l3" {
			t.Fatalf("link %s is active", sw.Link)
		}
		r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
		time.Sleep(100 * time.Millisecond)
		b.Wake() // the manager now pauses for provisionGap
		synctest.Wait()
		b.Hear()
		time.Sleep(6 * time.Second)
		a.Kill()
		b.Lead()
		time.Sleep(30 * time.Second)
		if n, gaps := initiated.Load(), r.ReportedGaps(from); n != 1 && !gaps["1900"] && !gaps[""] {
			t.Errorf("ServiceInitiated was committed %d times, without messagesLost", n)
		}
	})
}

// A former leader's claim reaches the Raft log between the re-elected leader's look at the state and
// its own claim. The proposer forwards a claim like any other command.
func TestResumedClaimAfterAnotherNodesClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		a, b := r.Nodes["a"], r.Nodes["b"]
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		from, initiated := r.State().Feed().Last(), countInitiated(a, "1900")
		a.Resign()
		time.Sleep(100 * time.Millisecond)
		b.Mute(true)
		b.Lead() // proposes its claim, and does not learn that its term is over
		time.Sleep(time.Second)
		a.Lag(200 * time.Millisecond)
		a.Lead()
		time.Sleep(20 * time.Millisecond)
		r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
		b.Mute(false)
		time.Sleep(100 * time.Millisecond)
		b.Resign()
		time.Sleep(30 * time.Second)
		if n, gaps := initiated.Load(), r.ReportedGaps(from); n != 1 && !gaps["1900"] && !gaps[""] {
			t.Errorf("ServiceInitiated was committed %d times, without messagesLost", n)
		}
	})
}

// The leader loses its lease while commits are slow, and is elected again. No other connection has the events.
func TestReelectedLeaderWaitsForItsSlowCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		a := r.Nodes["a"]
		r.Configure("standby", "warm")
		r.Begin("a")
		before := r.Epoch()
		a.Lag(2 * factsink.FlushLimit)
		r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})
		time.Sleep(100 * time.Millisecond)
		a.Resign()
		time.Sleep(100 * time.Millisecond)
		a.Lead()
		time.Sleep(2 * factsink.FlushLimit)
		a.Lag(0)
		r.Await(time.Minute, "the next epoch", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
		if sw, _ := r.State().Switch("sw"); fsm.MonitorEpoch(sw) != before {
			t.Errorf("the monitors are of epoch %d, want those of %d: the connection was closed", fsm.MonitorEpoch(sw), before)
		}
	})
}

// The node is deposed again before it has claimed its own draining link. No other connection has the events.
func TestDeposedLeaderGoesOnDraining(t *testing.T) {
	for _, deposedIn := range []phase.Phase{phase.Resuming, phase.Claiming} {
		t.Run(string(deposedIn), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, nil, "a", "b")
				defer r.Close()
				a := r.Nodes["a"]
				r.Configure("standby", "warm")
				r.Begin("a")
				from, initiated := r.End(), countInitiated(a, "1900")
				call := func() {
					r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"})})
					time.Sleep(50 * time.Millisecond)
				}
				a.Resign()
				call()
				a.Mute(true)
				if deposedIn == phase.Resuming {
					call() // which the flush waits for
				}
				leadUntil(a, deposedIn)
				call()
				a.Resign()
				if now, _ := a.Links.PhaseOf("l1"); now != phase.Draining {
					t.Fatalf("phase %s after the term, want Draining", now)
				}
				a.Mute(false)
				call()

				if takeOver(r, "b", from) {
					t.Error("the next leader's claim caused messagesLost")
				}
				want := map[phase.Phase]int32{phase.Resuming: 4, phase.Claiming: 3}[deposedIn]
				if n := initiated.Load(); n != want {
					t.Errorf("ServiceInitiated was committed %d times, want %d", n, want)
				}
			})
		})
	}
}

// A standby would anchor at such a probe, although events from before it still wait in the next tenure's buffer.
func TestProbeIsNotLoggedOnceItsLinkIsReselected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const early, late, delay = 1001, 1002, 300 * time.Millisecond
		r := linktest.New(t, nil, "a")
		defer r.Close()
		a := r.Nodes["a"]
		r.Configure("standby", "warm")
		r.Begin("a")
		var logged atomic.Uint64
		a.WatchFacts(func(f *fsmpb.Fact) {
			if round := f.GetProbe().GetRound(); round != 0 {
				logged.Store(round)
			}
		})
		r.Fault(switchsim.Fault{Kind: "slow", Services: []string{"SystemStatus", "RequestSystemStatus"}, DelayMS: int(delay.Milliseconds())})
		a.Resign()
		a.Respond(placement.Survey{Round: &placement.Round{Switch: "sw", Number: early}})
		time.Sleep(2 * delay)

		a.Respond(placement.Survey{Round: &placement.Round{Switch: "sw", Number: late}})
		a.Mute(true)
		r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "+15550000001"}) // which the flush waits for
		time.Sleep(50 * time.Millisecond)
		leadUntil(a, phase.Resuming)
		time.Sleep(2 * delay)
		a.Resign()
		a.Mute(false)
		time.Sleep(time.Second)
		if got := logged.Load(); got != early {
			t.Errorf("the last probe in the log is of round %d, want %d", got, early)
		}
	})
}
