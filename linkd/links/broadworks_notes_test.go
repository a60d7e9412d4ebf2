package links

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// callRecords lists the feed's call events and messagesLost after a position.
func (r *rig) callRecords(from fsm.Position) (lines []string) {
	r.t.Helper()
	if err := r.state().Feed().After(from, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			lines = append(lines, c.Type.String()+" "+c.Device+" "+c.Cause+map[bool]string{true: " reconstructed"}[c.Reconstructed])
		} else if rec.GetStatus().GetStatus() == fsm.StatusMessagesLost {
			lines = append(lines, "messagesLost")
		}
		return true
	}); err != nil {
		r.t.Fatal(err)
	}
	return lines
}

// The next step of a call comes before the new leader's first snapshots. Clients receive the same as
// without the failover.
func TestBroadWorksFailoverChangesNoEvent(t *testing.T) {
	type move = switchsim.Move
	const caller, other, colleague = "+19005550100", "+19005550101", "+19005550102"
	answered := func(r *rig, from string) string {
		call := r.do(move{Action: "inbound", Device: from, To: "1900"})
		r.do(move{Action: "answer", Device: "1900", Call: call})
		return call
	}
	conference := func(r *rig, with string) string {
		first := answered(r, caller)
		second := r.do(move{Action: "consult", Device: "1900", Call: first, To: with})
		time.Sleep(time.Second)
		r.do(move{Action: "answer", Device: with, Call: second})
		return r.do(move{Action: "conference", Device: "1900", Call: first, Other: second})
	}
	for name, prepare := range map[string]func(*rig) []move{
		"the parties leave a conference": func(r *rig) []move {
			call := conference(r, "1901")
			return []move{{Action: "clear", Device: "1901", Call: call}, {Action: "clear", Device: caller, Call: call}}
		},
		"the controller ends a conference": func(r *rig) []move {
			return []move{{Action: "clear", Device: "1900", Call: conference(r, colleague)}}
		},
		"a user with two calls holds a conference of which one party has left": func(r *rig) []move {
			r.do(move{Action: "hold", Device: "1900", Call: answered(r, other)})
			call := conference(r, colleague)
			r.do(move{Action: "clear", Device: caller, Call: call})
			return []move{{Action: "hold", Device: "1900", Call: call}, {Action: "retrieve", Device: "1900", Call: call}}
		},
		"a user with three calls transfers one": func(r *rig) []move {
			r.do(move{Action: "hold", Device: "1900", Call: answered(r, other)})
			first := answered(r, caller)
			second := r.do(move{Action: "consult", Device: "1900", Call: first, To: "1901"})
			r.do(move{Action: "answer", Device: "1901", Call: second})
			return []move{{Action: "transfer", Device: "1900", Call: first, Other: second}}
		},
		"a conference begins": func(r *rig) []move {
			first := answered(r, caller)
			second := r.do(move{Action: "consult", Device: "1900", Call: first, To: "1901"})
			r.do(move{Action: "answer", Device: "1901", Call: second})
			return []move{{Action: "conference", Device: "1900", Call: first, Other: second}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			play := func(failover bool) (events []string) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, func(o *switchsim.Options) { o.Agents = 2; broadworks(o) }, "n1", "n2")
					defer r.close()
					r.begin("n1")
					moves := prepare(r)
					time.Sleep(time.Second)
					from := r.end()
					r.fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5}) // no snapshots
					if failover {
						r.nodes["n1"].kill()
						r.nodes["n2"].lead()
					}
					for _, m := range moves {
						time.Sleep(time.Second)
						r.do(m)
					}
					time.Sleep(20 * time.Second)
					r.await(time.Minute, "the resync", ready)
					r.compareXsi()
					events = r.callRecords(from)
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

// A leader of 0.12 would leave the notes outdated. From level 13 they follow the calls.
func TestBroadWorksNotesNeedTheirLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRigAt(t, fsm.LevelUserViews-1, broadworks, "n1")
		defer r.close()
		r.nodes["n1"].start()
		r.begin("n1")
		call := r.do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		notes := func() []*fsmpb.Note { time.Sleep(time.Second); return slices.Collect(r.state().Notes("sw")) }
		if got := notes(); len(got) != 0 {
			t.Errorf("at level 12 there are the notes %v", got)
		}
		r.raise(fsm.LevelUserViews)
		r.do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
		if got, want := len(notes()), r.state().Census("sw").Monitored+1; got != want {
			t.Errorf("%d notes, want %d: one per device and one for the call", got, want)
		}
	})
}

// The answer to a query could overtake the events that are redelivered after a failover.
func TestBroadWorksNewLeaderQueriesNoServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, broadworks, "n1", "n2")
		defer r.close()
		r.begin("n1")
		time.Sleep(time.Second)
		r.oneCall() // its events carry the notes of the answers
		r.nodes["n1"].kill()
		var features atomic.Int32
		r.nodes["n2"].WatchFacts(func(f *fsmpb.Fact) {
			if f.GetFeature() != nil && f.Event == "" {
				features.Add(1)
			}
		})
		r.leads("n2")
		time.Sleep(10 * time.Second)
		if n := features.Load(); n != 0 {
			t.Errorf("%d services were queried", n)
		}
	})
}
