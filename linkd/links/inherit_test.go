package links_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// takeoverWork crashes the leader, lets a call pass, and has the next node lead. It returns the
// number of facts of the new epoch before its first call event, and of monitor facts in all.
func takeoverWork(r *linktest.Rig, old, next string, gap func()) (before, monitors int) {
	r.T.Helper()
	var mu sync.Mutex
	was := r.Epoch()
	stop := r.Nodes[next].WatchFacts(func(f *fsmpb.Fact) {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case f.GetEpoch() <= was:
		case f.GetMonitor() != nil:
			monitors++
		case f.GetCall() != nil && before == 0:
			before = int(f.Ordinal) - 1
		}
	})
	defer stop()
	r.Nodes[old].Kill()
	call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
	r.Do(switchsim.Move{Action: "clearcall", Call: call})
	if gap != nil {
		gap()
	}
	time.Sleep(50 * time.Millisecond)
	r.Nodes[next].Lead()
	r.Await(5*time.Second, "the next leader", linktest.ServedBy(next))
	r.Revive(old)
	time.Sleep(2 * anchor.MaxLag)
	mu.Lock()
	defer mu.Unlock()
	return before, monitors
}

func TestTakeoverWorkIsIndependentOfSize(t *testing.T) {
	for _, relay := range short.First([]string{"false", "true"}) {
		for _, agents := range []int{4, 80} {
			t.Run(fmt.Sprintf("relay %s, %d agents", relay, agents), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, func(o *switchsim.Options) { o.Agents = agents }, "a", "b", "c")
					defer r.Close()
					r.Configure("relay", relay)
					r.Begin("a")
					time.Sleep(2 * anchor.MaxLag)
					r.Do(switchsim.Move{Action: "dial", Device: "1902", To: "1903"})
					time.Sleep(time.Second)
					// The third leader's standby began in an epoch that had itself inherited.
					for _, turn := range []string{"ab", "bc", "ca"} {
						want := 2 // the inheritance and the status
						if sw, _ := r.State().Switch("sw"); r.Nodes[turn[1:]].Link(sw.Link).State != links.StandingBy {
							want++ // the call IDs of another link
						}
						if before, monitors := takeoverWork(r, turn[:1], turn[1:], nil); before != want || monitors != 0 {
							t.Errorf("%s: %d facts before the first event and %d monitor facts, want %d and none", turn, before, monitors, want)
						}
					}
					if n := r.State().Counters(); n.Unsynced+n.Repairs != 0 {
						t.Errorf("snapshots corrected %d parties and %d streams", n.Unsynced, n.Repairs)
					}
					r.Compare()
				})
			})
		}
	}
}

// A monitor that the standby lacks is not inherited: the new leader starts it.
func TestTakeoverStartsWhatTheStandbyLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		_, monitors := takeoverWork(r, "a", "b", func() {
			conn, _, stop := r.Nodes["b"].Links.StandbyOf("l1")
			stop() // or it would restart the monitor
			conn.StopMonitor("1905", func() {})
		})
		if got, want := r.Nodes["b"].Link("l1").Monitors, len(r.Sim.Truth().Devices); got != want || monitors != 1 {
			t.Errorf("%d of %d monitors are up, after %d monitor facts; want all, after 1", got, want, monitors)
		}
	})
}

// Nothing but the switch's call ID identifies a call with a withheld number and no linkage ID.
func TestReelectedLeaderKeepsCallIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			o.CSTA.NoLinkage, o.Habits.HideCallers, o.Habits.TrunkConnections = true, true, true
		}, "a")
		defer r.Close()
		r.Configure("relay", "true")
		r.Begin("a")
		r.Do(switchsim.Move{Action: "inbound", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(2 * anchor.MaxLag)
		before := r.Epoch()
		r.Nodes["a"].Resign()
		time.Sleep(100 * time.Millisecond)
		r.Nodes["a"].Lead()
		r.Await(5*time.Second, "the next epoch", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
		time.Sleep(time.Second)
		if sw, _ := r.State().Switch("sw"); fsm.NameEpoch(sw) != before || fsm.MonitorEpoch(sw) != before {
			t.Errorf("call IDs are of epoch %d and monitors of %d, want those of %d", fsm.NameEpoch(sw), fsm.MonitorEpoch(sw), before)
		}
		if n := r.State().Counters(); n.Unsynced+n.Repairs != 0 || r.State().CallCount() != 1 {
			t.Errorf("snapshots corrected %d parties and %d streams, and %d calls are up", n.Unsynced, n.Repairs, r.State().CallCount())
		}
	})
}

// Each station's monitor is late on one association in three, so the standby has copies left to skip.
func TestReelectedLeaderSkipsTheCopiesThatWereDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lag = 3 * time.Second
		r := linktest.New(t, func(o *switchsim.Options) { o.CSTA.Variety.LateMonitors = lag }, "a", "b")
		defer r.Close()
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		var initiated atomic.Int32
		defer r.Nodes["b"].WatchFacts(func(f *fsmpb.Fact) {
			if f.GetCall().GetType() == fsmpb.EventType_SERVICE_INITIATED {
				initiated.Add(1)
			}
		})()
		for _, device := range []string{"1900", "1901", "1902"} {
			r.Do(switchsim.Move{Action: "dial", Device: device, To: "+15550000001"})
		}
		time.Sleep(100 * time.Millisecond)
		r.Nodes["a"].Kill()
		for range 2 {
			before := r.Epoch()
			r.Nodes["b"].Lead()
			r.Await(time.Second, "the next epoch", func(*fsm.State) bool { return r.Epoch() > before })
			time.Sleep(100 * time.Millisecond)
			r.Nodes["b"].Resign()
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(2 * lag)
		if n := initiated.Load(); n != 3 {
			t.Errorf("%d ServiceInitiated events were committed for 3 calls", n)
		}
	})
}
