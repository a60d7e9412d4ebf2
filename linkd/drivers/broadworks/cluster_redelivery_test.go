package broadworks_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// moved is one move at a phone, and what everybody has to be told of it once.
var moved = []struct {
	action string
	told   []string
}{
	{"inbound", []string{"DELIVERED"}},
	{"answer", []string{"ESTABLISHED"}},
	{"hold", []string{"HELD"}},
	{"retrieve", []string{"RETRIEVED"}},
	{"clear", []string{"CONNECTION_CLEARED", "CONNECTION_CLEARED"}},
}

// TestBroadWorksLeaderChanges kills the leader while events are on their way from
// BroadWorks to the log and their answers on the way back, 50 times, and then hands
// leadership over as often: nothing is lost and nothing is told twice.
func TestBroadWorksLeaderChanges(t *testing.T) {
	short.Skip(t)
	t.Run("killed", func(t *testing.T) { changeLeaders(t, (*linktest.Node).Kill) })
	t.Run("handed over", func(t *testing.T) { changeLeaders(t, func(n *linktest.Node) { n.Resign() }) })
}

func changeLeaders(t *testing.T, leave func(*linktest.Node)) {
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(1, 2))
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2", "n3")
		defer r.Close()
		for _, n := range r.Nodes {
			n.Lag(60 * time.Millisecond)
		}
		names := []string{"n1", "n2", "n3"}
		r.Begin("n1")
		changes, told := 0, 0
		for round := range 50 {
			leader, next := names[round%3], names[(round+1)%3]
			at := r.End()
			devices := []string{"1900", "1901", "1902", "1903"}
			calls := make([]string, len(devices))
			killAt := rng.IntN(len(moved) * len(devices))
			for step, m := range moved {
				for i, d := range devices {
					mv := switchsim.Move{Action: m.action, Device: d, Call: calls[i]}
					if m.action == "inbound" {
						mv = switchsim.Move{Action: m.action, Device: fmt.Sprintf("+1900555%02d%02d", round, i), To: d}
					}
					if c := r.Do(mv); m.action == "inbound" {
						calls[i] = c
					}
					time.Sleep(time.Duration(rng.IntN(30)) * time.Millisecond)
					if step*len(devices)+i == killAt {
						leave(r.Nodes[leader])
						changes++
						time.Sleep(time.Duration(rng.IntN(40)) * time.Millisecond)
						r.Nodes[next].Lead()
					}
				}
			}
			r.Await(20*time.Second, "compared", linktest.Ready)
			time.Sleep(3 * time.Second)
			told += onceEach(r, at, len(devices))
			r.CompareXsi()
			if n := r.State().CallCount(); n != 0 {
				t.Fatalf("round %d: %d calls are left", round, n)
			}
			if r.Nodes[leader].Dead {
				r.Revive(leader)
			}
			time.Sleep(time.Second)
		}
		x := r.Sim.Xsi().Counters
		c := r.State().Counters()
		t.Logf("%d changes, %d events told; repeated %d, refused %d, dropped %d, unsynced %d", changes, told, c.RepeatedFacts, x.Refused, x.Dropped, c.Unsynced)
		if c.RepeatedFacts+x.Refused == 0 || x.Dropped != 0 || c.Unsynced != 0 {
			t.Error("no event came again, one was dropped, or something had to be made good")
		}
		compareSubscriptions(r)
		r.Violations()
	})
}

// onceEach checks what was told of the calls since a place in the feed: each event
// once, in order, and none made up. It returns how many were told.
func onceEach(r *linktest.Rig, at fsm.Position, calls int) (n int) {
	r.T.Helper()
	told := make(map[uint64][]string)
	err := r.State().Feed().After(at, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			told[c.Call] = append(told[c.Call], c.Type.String())
			n++
			if c.Reconstructed && c.Type != fsmpb.EventType_CONNECTION_CLEARED {
				r.T.Errorf("made up: %v", c)
			}
		}
		return true
	})
	if err != nil {
		r.T.Fatal(err)
	}
	var want []string
	for _, m := range moved {
		want = append(want, m.told...)
	}
	for call, is := range told {
		if !slices.Equal(is, want) {
			r.T.Errorf("call %d: told %v, want %v", call, is, want)
		}
	}
	if len(told) != calls {
		r.T.Errorf("%d calls were told of, want %d", len(told), calls)
	}
	return n
}

// compareSubscriptions compares the server's subscriptions with what is watched.
func compareSubscriptions(r *linktest.Rig) {
	r.T.Helper()
	r.Settle()
	has := make(map[string]int)
	for _, s := range r.Sim.Xsi().Subscriptions {
		has[strings.TrimSuffix(s.Target, "@pbx.example")]++
	}
	n := 0
	for d := range r.State().Devices("sw") {
		want := 0
		if d.Monitors > 0 {
			want = 1
		}
		if has[d.Id] != want {
			r.T.Errorf("device %s: %d subscriptions, want %d", d.Id, has[d.Id], want)
		}
		n += want
		delete(has, d.Id)
	}
	if n == 0 || len(has) > 0 {
		r.T.Errorf("%d devices are watched; subscriptions that nobody wants: %v", n, has)
	}
}

// Whoever leads inherits the subscriptions: after 20 failovers, over both links, there
// are none too many and none too few, and none had to be made anew.
func TestBroadWorksSubscriptionsAreInherited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2", "n3")
		defer r.Close()
		names := []string{"n1", "n2", "n3"}
		r.Begin("n1")
		first := r.Sim.Xsi().Counters.Subscribed
		for round := range 20 {
			leader, next := names[round%3], names[(round+1)%3]
			switch round % 4 {
			case 3: // the first XSP is gone for a while
				r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 5})
				r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
				time.Sleep(10 * time.Second)
			case 2: // leadership is handed over
				r.Nodes[leader].Resign()
				r.Nodes[next].Lead()
			default:
				r.Nodes[leader].Kill()
				r.Nodes[next].Lead()
				time.Sleep(time.Second)
				r.Revive(leader)
			}
			if round%4 == 3 {
				r.Nodes[leader].Resign()
				r.Nodes[next].Lead()
			}
			time.Sleep(2 * time.Second)
			r.Await(20*time.Second, "compared", linktest.Ready)
			compareSubscriptions(r)
		}
		x := r.Sim.Xsi()
		if n := x.Counters.Subscribed; n != first {
			t.Errorf("%d subscriptions were made, and %d were enough", n, first)
		}
		if len(x.Sets) != 1 {
			t.Errorf("%d channel sets: %v", len(x.Sets), x.Sets)
		}
		lead := 0
		for _, c := range x.Sets[0].Channels {
			if c.Priority == 1 {
				lead++
			}
		}
		if lead != 1 {
			t.Errorf("%d channels of the first priority, want the leader's alone", lead)
		}
		r.Violations()
	})
}
