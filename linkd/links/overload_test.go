package links

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/factsink"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestResyncYieldsToABusyNode(t *testing.T) {
	for _, node := range []string{"a", "b"} { // the leader, and a follower
		synctest.Test(t, func(t *testing.T) {
			r := stillRig(t, nil, "a", "b", "c")
			defer r.close()
			r.configure("resync_rate", "10")
			var busy atomic.Bool
			r.leadWithSurveys(func(n *rigNode, o *Options) {
				if n.id == node {
					o.Busy = busy.Load
				}
			})
			busy.Store(true)
			time.Sleep(2 * placement.SurveyEvery)
			r.apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "op"}}})
			all := r.state().Census("sw").Monitored
			time.Sleep(4500 * time.Millisecond)
			if done := all - r.state().UnverifiedCount(); done != 5 {
				t.Errorf("%s is busy: %d of %d devices resynced, want one each second", node, done, all)
			}

			var last *fsm.Device
			for last = range r.state().Unverified("sw") {
			}
			r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: last.Id, Filter: 1}}})
			r.await(100*time.Millisecond, "the snapshot that a MonitorStart awaits", func(v *fsm.State) bool {
				d, _ := v.Device("sw", last.Id)
				return d.VerifiedEpoch == r.epoch()
			})

			busy.Store(false)
			r.await(5*time.Second, "the rest at the full rate", ready)
		})
	}
}

func TestMoveToAPreferredSiteWaitsForTheEndOfAnOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		var busy atomic.Bool
		r.leadWithSurveys(func(_ *rigNode, o *Options) { o.PreferredSite, o.Busy = "east", busy.Load })
		busy.Store(true)
		epoch := r.epoch()
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east"}}}})
		if time.Sleep(90 * time.Second); r.epoch() != epoch {
			t.Error("leadership moved during the overload")
		}
		busy.Store(false)
		r.await(90*time.Second, "the move", func(*fsm.State) bool { return r.epoch() > epoch })
	})
}

func (r *rig) exceedUnappliedFacts() {
	call := r.do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
	r.do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
	for range factsink.MaxUnapplied/4 + 1 { // four events each
		r.do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		r.do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
	}
}

func TestLinkOutlastsAStallWhileItsBufferHasRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a")
		defer r.close()
		r.begin("a")
		r.nodes["a"].Lag(time.Minute)
		r.exceedUnappliedFacts()
		time.Sleep(2 * stallTimeout)
		sw, _ := r.state().Switch("sw")
		if l := r.nodes["a"].link(sw.Link); l.Losses != 0 || l.State != Active {
			t.Errorf("after a stall of %s: %+v", 2*stallTimeout, l)
		}
	})
}

// Other entries commit, while the leader's events wait.
func TestLinkOutlastsABacklogButNotAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a")
		defer r.close()
		r.configure("handover_events", "100") // no reserve beyond factsink.MaxUnapplied
		r.begin("a")
		epoch := r.epoch()
		r.nodes["a"].Lag(time.Minute)
		r.exceedUnappliedFacts()
		sw, _ := r.state().Switch("sw")
		for range 2 * stallTimeout / time.Second {
			time.Sleep(time.Second)
			r.apply(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: new(fsmpb.SessionProgress)}})
		}
		if l := r.nodes["a"].link(sw.Link); l.Losses != 0 || l.Epoch != epoch {
			t.Errorf("while entries were applied: %+v", l)
		}
		time.Sleep(2 * stallTimeout)
		if l := r.nodes["a"].link(sw.Link); l.Losses != 1 {
			t.Errorf("after none was: %+v", l)
		}
	})
}

func TestRestartedNodeStandsByOnceItHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b", "c")
		defer r.close()
		var late atomic.Int64
		late.Store(int64(time.Minute))
		r.leadWithSurveys(func(n *rigNode, o *Options) {
			if n.id == "b" {
				o.Busy, o.Late = func() bool { return true }, func() time.Duration { return time.Duration(late.Load()) }
			}
		})
		monitors := func(node string) int { return r.nodes[node].link("l1").Monitors + r.nodes[node].link("l2").Monitors }
		if monitors("b") != 0 || monitors("c") == 0 {
			t.Errorf("the node that is far behind has %d monitors, and the other follower %d", monitors("b"), monitors("c"))
		}
		late.Store(int64(time.Second))
		if time.Sleep(3 * followCheck); monitors("b") != monitors("c") {
			t.Errorf("with a small lag the node has %d of %d monitors", monitors("b"), monitors("c"))
		}
	})
}

func TestNewStandbyPausesItsMonitorsWhileItsNodeLags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents = leastPortion + 50 }, "a", "b")
		defer r.close()
		r.nodes["a"].start()
		r.begin("a")
		r.configure("requests_per_second", "100")
		var lags atomic.Bool
		b := r.nodes["b"]
		b.adjust = func(o *Options) { o.Busy, o.Late = lags.Load, func() time.Duration { return farBehind } }
		b.start()
		r.await(5*time.Second, "the first monitor", func(*fsm.State) bool { return b.link("l1").Monitors > 0 })
		lags.Store(true)
		time.Sleep(10 * time.Second)
		if n := b.link("l1").Monitors; n != leastPortion || b.links.AllHot() {
			t.Errorf("the lagging node has %d monitors, want an incomplete standby with %d", n, leastPortion)
		}
		lags.Store(false)
		r.await(10*time.Second, "all monitors", func(v *fsm.State) bool { return b.link("l1").Monitors == v.Census("sw").Monitored })
	})
}

func TestStandbyAnchorsAlthoughProbesAreAppliedLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b")
		defer r.close()
		r.nodes["a"].start()
		r.begin("a")
		b := r.nodes["b"]
		const lag = 8 * time.Second // longer than request_timeout
		late := r.delayFacts(b, lag)
		b.adjust = func(o *Options) { o.Applied = late }
		call := r.do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		b.start()
		for range 5 * lag / time.Second {
			r.do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
			r.do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
			time.Sleep(time.Second)
		}
		if got, silent := b.link("l1").Covered, r.state().Census("sw").Monitored-2; got < silent {
			t.Errorf("the standby covers %d devices, want at least the %d silent ones", got, silent)
		}
	})
}

// delayFacts returns an Options.Applied that reports a node's facts late.
func (r *rig) delayFacts(n *rigNode, lag time.Duration) func(func(*fsmpb.Fact)) func() {
	type delayed struct {
		fact *fsmpb.Fact
		due  time.Time
	}
	var watchers sync.Map
	queue := make(chan delayed, 10_000)
	n.WatchFacts(func(f *fsmpb.Fact) { queue <- delayed{f, time.Now().Add(lag)} })
	r.work.Go(func() {
		for {
			select {
			case d := <-queue:
				time.Sleep(time.Until(d.due))
				for watcher := range watchers.Range {
					(*watcher.(*func(*fsmpb.Fact)))(d.fact)
				}
			case <-r.ctx.Done():
				return
			}
		}
	})
	return func(watcher func(*fsmpb.Fact)) func() {
		watchers.Store(&watcher, nil)
		return func() { watchers.Delete(&watcher) }
	}
}

func TestBusyNodeKeepsASilentStandbyForMoreSurveys(t *testing.T) {
	for busy, want := range map[bool]int{false: surveysToCloseStandby, true: busyPatience * surveysToCloseStandby} {
		synctest.Test(t, func(t *testing.T) {
			r := stillRig(t, nil, "b")
			defer r.close()
			b := r.nodes["b"]
			b.adjust = func(o *Options) { o.Busy = func() bool { return busy } }
			b.start()
			time.Sleep(time.Second)
			_, conn := b.links.PhaseOf("l1")
			r.fault(switchsim.Fault{Kind: "hang", Seconds: 60})
			b.respond(placement.Survey{Probe: []string{"sw"}})
			surveys := 0
			for ; conn.Err() == nil && surveys < 100; surveys++ {
				time.Sleep(placement.SurveyEvery)
				b.respond(placement.Survey{Switches: map[string]placement.Activity{"sw": {}}})
				synctest.Wait()
			}
			if surveys != want {
				t.Errorf("busy = %t: the standby was closed after %d surveys, want %d", busy, surveys, want)
			}
		})
	}
}
