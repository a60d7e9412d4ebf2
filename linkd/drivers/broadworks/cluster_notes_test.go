package broadworks_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The next step of a call comes before the new leader's first snapshots. Clients receive the same as
// without the failover.
func TestBroadWorksFailoverChangesNoEvent(t *testing.T) {
	type move = switchsim.Move
	const caller, other, colleague = "+19005550100", "+19005550101", "+19005550102"
	answered := func(r *linktest.Rig, from string) string {
		call := r.Do(move{Action: "inbound", Device: from, To: "1900"})
		r.Do(move{Action: "answer", Device: "1900", Call: call})
		return call
	}
	conference := func(r *linktest.Rig, with string) string {
		first := answered(r, caller)
		second := r.Do(move{Action: "consult", Device: "1900", Call: first, To: with})
		time.Sleep(time.Second)
		r.Do(move{Action: "answer", Device: with, Call: second})
		return r.Do(move{Action: "conference", Device: "1900", Call: first, Other: second})
	}
	for name, prepare := range map[string]func(*linktest.Rig) []move{
		"the parties leave a conference": func(r *linktest.Rig) []move {
			call := conference(r, "1901")
			return []move{{Action: "clear", Device: "1901", Call: call}, {Action: "clear", Device: caller, Call: call}}
		},
		"the controller ends a conference": func(r *linktest.Rig) []move {
			return []move{{Action: "clear", Device: "1900", Call: conference(r, colleague)}}
		},
		"a user with two calls holds a conference of which one party has left": func(r *linktest.Rig) []move {
			r.Do(move{Action: "hold", Device: "1900", Call: answered(r, other)})
			call := conference(r, colleague)
			r.Do(move{Action: "clear", Device: caller, Call: call})
			return []move{{Action: "hold", Device: "1900", Call: call}, {Action: "retrieve", Device: "1900", Call: call}}
		},
		"a user with three calls transfers one": func(r *linktest.Rig) []move {
			r.Do(move{Action: "hold", Device: "1900", Call: answered(r, other)})
			first := answered(r, caller)
			second := r.Do(move{Action: "consult", Device: "1900", Call: first, To: "1901"})
			r.Do(move{Action: "answer", Device: "1901", Call: second})
			return []move{{Action: "transfer", Device: "1900", Call: first, Other: second}}
		},
		"a conference begins": func(r *linktest.Rig) []move {
			first := answered(r, caller)
			second := r.Do(move{Action: "consult", Device: "1900", Call: first, To: "1901"})
			r.Do(move{Action: "answer", Device: "1901", Call: second})
			return []move{{Action: "conference", Device: "1900", Call: first, Other: second}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			play := func(failover bool) (events []string) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, func(o *switchsim.Options) { o.Agents = 2; linktest.BroadWorks(o) }, "n1", "n2")
					defer r.Close()
					r.Begin("n1")
					moves := prepare(r)
					time.Sleep(time.Second)
					from := r.End()
					r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5}) // no snapshots
					if failover {
						r.Nodes["n1"].Kill()
						r.Nodes["n2"].Lead()
					}
					for _, m := range moves {
						time.Sleep(time.Second)
						r.Do(m)
					}
					time.Sleep(20 * time.Second)
					r.Await(time.Minute, "the resync", linktest.Ready)
					r.CompareXsi()
					events = r.CallRecords(from)
				})
				return events
			}
			want := play(false)
			if d := cmp.Diff(want, play(true)); d != "" || len(want) == 0 {
				t.Errorf("%d events (-without +with a failover):\n%s", len(want), d)
			}
		})
	}
}

func TestBroadWorksStoresEachDeviceAndCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Nodes["n1"].Start()
		r.Begin("n1")
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		notes := func() []*fsmpb.Note { time.Sleep(time.Second); return slices.Collect(r.State().Notes("sw")) }
		r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
		if got, want := len(notes()), r.State().Census("sw").Monitored+1; got != want {
			t.Errorf("%d notes, want %d: one per device and one for the call", got, want)
		}
	})
}

// The answer to a query could overtake the events that are redelivered after a failover.
func TestBroadWorksNewLeaderQueriesNoServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(time.Second)
		r.OneCall() // its events carry the notes of the answers
		r.Nodes["n1"].Kill()
		var features atomic.Int32
		r.Nodes["n2"].WatchFacts(func(f *fsmpb.Fact) {
			if f.GetFeature() != nil && f.Event == "" {
				features.Add(1)
			}
		})
		r.Leads("n2")
		time.Sleep(10 * time.Second)
		if n := features.Load(); n != 0 {
			t.Errorf("%d services were queried", n)
		}
	})
}
