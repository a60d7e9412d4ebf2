package links_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestResyncYieldsToABusyNode(t *testing.T) {
	for _, node := range []string{"a", "b"} { // the leader, and a follower
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstarted(t, nil, "a", "b", "c")
			defer r.Close()
			r.Configure("resync_rate", "10")
			var busy atomic.Bool
			r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
				if n.ID == node {
					o.Busy = busy.Load
				}
			})
			busy.Store(true)
			time.Sleep(2 * placement.SurveyEvery)
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "op"}}})
			all := r.State().Census("sw").Monitored
			time.Sleep(4500 * time.Millisecond)
			if done := all - r.State().UnverifiedCount(); done != 5 {
				t.Errorf("%s is busy: %d of %d devices resynced, want one each second", node, done, all)
			}

			var last *fsm.Device
			for last = range r.State().Unverified("sw") {
			}
			r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: last.Id, Filter: 1}}})
			r.Await(100*time.Millisecond, "the snapshot that a MonitorStart awaits", func(v *fsm.State) bool {
				d, _ := v.Device("sw", last.Id)
				return d.VerifiedEpoch == r.Epoch()
			})

			busy.Store(false)
			r.Await(5*time.Second, "the rest at the full rate", linktest.Ready)
		})
	}
}

func TestMoveToAPreferredSiteWaitsForTheEndOfAnOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		var busy atomic.Bool
		r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) { o.PreferredSite, o.Busy = "east", busy.Load })
		busy.Store(true)
		epoch := r.Epoch()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east"}}}})
		if time.Sleep(90 * time.Second); r.Epoch() != epoch {
			t.Error("leadership moved during the overload")
		}
		busy.Store(false)
		r.Await(90*time.Second, "the move", func(*fsm.State) bool { return r.Epoch() > epoch })
	})
}

func exceedUnappliedFacts(r *linktest.Rig) {
	call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
	r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
	for range factsink.MaxUnapplied/4 + 1 { // four events each
		r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		r.Do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
	}
}

func TestLinkOutlastsAStallWhileItsBufferHasRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		r.Nodes["a"].Lag(time.Minute)
		exceedUnappliedFacts(r)
		time.Sleep(2 * links.StallTimeout)
		sw, _ := r.State().Switch("sw")
		if l := r.Nodes["a"].Link(sw.Link); l.Losses != 0 || l.State != links.Active {
			t.Errorf("after a stall of %s: %+v", 2*links.StallTimeout, l)
		}
	})
}

// Other entries commit, while the leader's events wait.
func TestLinkOutlastsABacklogButNotAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Configure("handover_events", "100") // no reserve beyond factsink.MaxUnapplied
		r.Begin("a")
		epoch := r.Epoch()
		r.Nodes["a"].Lag(time.Minute)
		exceedUnappliedFacts(r)
		sw, _ := r.State().Switch("sw")
		for range 2 * links.StallTimeout / time.Second {
			time.Sleep(time.Second)
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: new(fsmpb.SessionProgress)}})
		}
		if l := r.Nodes["a"].Link(sw.Link); l.Losses != 0 || l.Epoch != epoch {
			t.Errorf("while entries were applied: %+v", l)
		}
		time.Sleep(2 * links.StallTimeout)
		if l := r.Nodes["a"].Link(sw.Link); l.Losses != 1 {
			t.Errorf("after none was: %+v", l)
		}
	})
}

func TestRestartedNodeStandsByOnceItHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		var late atomic.Int64
		late.Store(int64(time.Minute))
		r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
			if n.ID == "b" {
				o.Busy, o.Late = func() bool { return true }, func() time.Duration { return time.Duration(late.Load()) }
			}
		})
		monitors := func(node string) int { return r.Nodes[node].Link("l1").Monitors + r.Nodes[node].Link("l2").Monitors }
		if monitors("b") != 0 || monitors("c") == 0 {
			t.Errorf("the node that is far behind has %d monitors, and the other follower %d", monitors("b"), monitors("c"))
		}
		late.Store(int64(time.Second))
		if time.Sleep(3 * links.FollowCheck); monitors("b") != monitors("c") {
			t.Errorf("with a small lag the node has %d of %d monitors", monitors("b"), monitors("c"))
		}
	})
}

func TestNewStandbyPausesItsMonitorsWhileItsNodeLags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = links.LeastPortion + 50 }, "a", "b")
		defer r.Close()
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Configure("requests_per_second", "100")
		var lags atomic.Bool
		b := r.Nodes["b"]
		b.Adjust = func(o *linktest.Setup) { o.Busy, o.Late = lags.Load, func() time.Duration { return links.FarBehind } }
		b.Start()
		r.Await(5*time.Second, "the first monitor", func(*fsm.State) bool { return b.Link("l1").Monitors > 0 })
		lags.Store(true)
		time.Sleep(10 * time.Second)
		if n := b.Link("l1").Monitors; n != links.LeastPortion || b.Links.AllHot() {
			t.Errorf("the lagging node has %d monitors, want an incomplete standby with %d", n, links.LeastPortion)
		}
		lags.Store(false)
		r.Await(10*time.Second, "all monitors", func(v *fsm.State) bool { return b.Link("l1").Monitors == v.Census("sw").Monitored })
	})
}

func TestStandbyAnchorsAlthoughProbesAreAppliedLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.Nodes["a"].Start()
		r.Begin("a")
		b := r.Nodes["b"]
		const lag = 8 * time.Second // longer than request_timeout
		late := delayFacts(r, b, lag)
		b.Adjust = func(o *linktest.Setup) { o.WatchFacts = late }
		call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		b.Start()
		for range 5 * lag / time.Second {
			r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
			r.Do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
			time.Sleep(time.Second)
		}
		if got, silent := b.Link("l1").Covered, r.State().Census("sw").Monitored-2; got < silent {
			t.Errorf("the standby covers %d devices, want at least the %d silent ones", got, silent)
		}
	})
}

// delayFacts returns a Group.WatchFacts that reports a node's facts late.
func delayFacts(r *linktest.Rig, n *linktest.Node, lag time.Duration) func(func(*fsmpb.Fact)) func() {
	type delayed struct {
		fact *fsmpb.Fact
		due  time.Time
	}
	var watchers sync.Map
	queue := make(chan delayed, 10_000)
	n.WatchFacts(func(f *fsmpb.Fact) { queue <- delayed{f, time.Now().Add(lag)} })
	r.Work.Go(func() {
		for {
			select {
			case d := <-queue:
				time.Sleep(time.Until(d.due))
				for watcher := range watchers.Range {
					(*watcher.(*func(*fsmpb.Fact)))(d.fact)
				}
			case <-r.Context.Done():
				return
			}
		}
	})
	return func(watcher func(*fsmpb.Fact)) func() {
		watchers.Store(&watcher, nil)
		return func() { watchers.Delete(&watcher) }
	}
}

func TestSurveyOfAFormerLeaderClosesNoStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "b")
		defer r.Close()
		b := r.Nodes["b"]
		former := r.Log.NextTerm()
		r.Log.NextTerm()
		r.Configure("linger", "40s") // an entry of the later term
		time.Sleep(time.Second)
		_, conn := b.Links.PhaseOf("l1")
		r.Fault(switchsim.Fault{Kind: "hang", Seconds: 60})
		b.Respond(placement.Survey{Probe: []string{"sw"}})
		for range 2 * links.SurveysToCloseStandby {
			time.Sleep(placement.SurveyEvery)
			b.Respond(placement.Survey{Term: former, Switches: map[string]placement.Activity{"sw": {Steady: time.Hour}}})
		}
		synctest.Wait()
		if err := conn.Err(); err != nil {
			t.Errorf("the standby was closed: %v", err)
		}
	})
}

func TestBusyNodeKeepsASilentStandbyForMoreSurveys(t *testing.T) {
	for busy, want := range map[bool]int{false: links.SurveysToCloseStandby, true: links.BusyPatience * links.SurveysToCloseStandby} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstarted(t, nil, "b")
			defer r.Close()
			b := r.Nodes["b"]
			b.Adjust = func(o *linktest.Setup) { o.Busy = func() bool { return busy } }
			b.Start()
			time.Sleep(time.Second)
			_, conn := b.Links.PhaseOf("l1")
			r.Fault(switchsim.Fault{Kind: "hang", Seconds: 60})
			b.Respond(placement.Survey{Probe: []string{"sw"}})
			surveys := 0
			for ; conn.Err() == nil && surveys < 100; surveys++ {
				time.Sleep(placement.SurveyEvery)
				b.Respond(placement.Survey{Term: r.State().Term(), Switches: map[string]placement.Activity{"sw": {Steady: time.Hour}}})
				synctest.Wait()
			}
			if surveys != want {
				t.Errorf("busy = %t: the standby was closed after %d surveys, want %d", busy, surveys, want)
			}
		})
	}
}
