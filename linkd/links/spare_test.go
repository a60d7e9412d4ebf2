package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The leader loses one of two links, again and again, with at least 20 events and a
// whole call in each gap: its spare heard them, so that no event is lost, none is
// doubled, and the order is kept.
func TestSpare_LosesNothing(t *testing.T) {
	t.Parallel() // it takes a core for long
	drop, hang := switchsim.Fault{Kind: "drop"}, switchsim.Fault{Kind: "hang", Seconds: 10}
	names := map[int]string{1: "l1", 2: "l2"}
	for name, c := range short.FirstNamed(map[string]struct {
		fault  switchsim.Fault
		rename host.Rename
		lag    time.Duration // of the log
		habits model.Habits
		plain  bool // the switch gives no linkage IDs
	}{
		"dropped":         {fault: drop, rename: host.RenameOff, lag: 5 * time.Millisecond},
		"slow log":        {fault: drop, rename: host.RenameDistinct, lag: 80 * time.Millisecond},
		"hung":            {fault: hang, rename: host.RenameDistinct},
		"names of others": {fault: hang, rename: host.RenameSwapped},
		"no linkage":      {fault: hang, rename: host.RenameDistinct, plain: true},
		"other habits": {fault: hang, rename: host.RenameOff,
			habits: model.Habits{KeepCaller: true, CalleeFirst: true, CallersConnection: true}},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
					o.Agents, o.Rate, o.Speed, o.CSTA.Rename, o.Habits = 40, 10, 4, c.rename, c.habits
					o.CSTA.NoLinkage = c.plain
				}, "a", "b")
				defer r.Close()
				r.Configure("keepalive", "1s")
				r.Configure("failback", "manual")
				r.Configure("edition", "6") // who says the first word after a hang settles it else
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				start := r.Now()
				total := 0
				for i := range linktest.InSoak(kills(), 2) { // each link is lost
					r.Nodes["a"].Lag(c.lag)
					time.Sleep(time.Second)
					from, to := 1+i%2, 2-i%2
					gap := r.Sim.Truth().Seq
					c.fault.Link = from
					r.Fault(c.fault)
					passGap(r, gap)
					r.Await(10*time.Second, "the other link", linktest.LinkUp(names[to]))
					standsBy(r, "a", names[from])
					time.Sleep(2*anchor.MaxLag + time.Duration(i)*137*time.Millisecond)
					r.Sim.SetRate(0) // the switch remembers a part of its history only
					r.Nodes["a"].Lag(0)
					time.Sleep(time.Second)
					total += r.SameEvents(start)
					start = r.Now()
					r.Sim.SetRate(10)
				}
				nothingLost(r, total, c.plain)
			})
		})
	}
}

// The other link is lost a second after the first one is back: what its spare heard of a
// call that was up before counts, too, as all that the lost one brought is known.
func TestSpare_LostSoonAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("keepalive", "1s")
		r.Configure("edition", "6")
		r.Nodes["a"].Start()
		r.Begin("a")
		call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		r.Await(time.Second, "the other link", linktest.LinkUp("l2"))
		standsBy(r, "a", "l1")
		time.Sleep(time.Second)
		from := r.State().Feed().Last()
		r.Fault(switchsim.Fault{Kind: "hang", Link: 2, Seconds: 10})
		want := []string{"held", "retrieved", "held"}
		for _, action := range []string{"hold", "retrieve", "hold"} {
			r.Do(switchsim.Move{Action: action, Device: "1901", Call: call})
		}
		r.Await(10*time.Second, "the first link", linktest.LinkUp("l1"))
		if d := cmp.Diff(want, r.Told(from)["1901"]); d != "" {
			t.Errorf("what 1901 did (-switch +told):\n%s", d)
		}
	})
}

// All links are lost at once after they worked: nothing is waited for before they are
// opened again.
func TestAllLinksLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		time.Sleep(time.Minute)
		epoch := r.Epoch()
		r.Fault(switchsim.Fault{Kind: "drop"})
		r.Await(50*time.Millisecond, "a link is driven again", func(*fsm.State) bool { return r.Epoch() != epoch })
	})
}

// standsBy waits until a node has a link open and monitors every device there.
func standsBy(r *linktest.Rig, node, link string) {
	r.T.Helper()
	r.Await(time.Minute, link+" stands by", func(*fsm.State) bool {
		l := r.Nodes[node].Link(link)
		return l.State == links.Spare && l.Monitors == len(r.Sim.Truth().Devices)
	})
}
