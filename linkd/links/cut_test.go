package links_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The leader dies in the middle of what the switch says of one step: the first event of a
// kind is in the log, and what followed it isn't. The next leader goes on from there.
func TestLeaderDiesInTheMiddle(t *testing.T) {
	inbound := func(r *linktest.Rig) string {
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551901", To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		return call
	}
	consult := func(r *linktest.Rig) (call, second string) {
		call = inbound(r)
		second = r.Do(switchsim.Move{Action: "consult", Device: "1901", Call: call, To: "1902"})
		r.Do(switchsim.Move{Action: "answer", Device: "1902", Call: second})
		return call, second
	}
	for name, c := range map[string]struct {
		after fsmpb.EventType
		ready func(r *linktest.Rig) (step switchsim.Move)
		told  map[string][]string
	}{
		"a transfer is told once": { // the switch sends a copy for each device in the call
			after: fsmpb.EventType_TRANSFERRED,
			ready: func(r *linktest.Rig) switchsim.Move {
				call, second := consult(r)
				return switchsim.Move{Action: "transfer", Device: "1901", Call: call, Other: second}
			},
			told: map[string][]string{"1901": {"transferred"}},
		},
		"a conference is told once": {
			after: fsmpb.EventType_CONFERENCED,
			ready: func(r *linktest.Rig) switchsim.Move {
				return switchsim.Move{Action: "join", Device: "1901", Call: inbound(r), To: "1902"}
			},
			told: map[string][]string{"1901": {"conferenced"}},
		},
		"a call on its way to the next device keeps its ID": {
			after: fsmpb.EventType_TRANSFERRED,
			ready: func(r *linktest.Rig) switchsim.Move {
				call := r.Do(switchsim.Move{Action: "dial", Device: "1901", To: "+19005551901"})
				return switchsim.Move{Action: "transferto", Device: "1901", Call: call, To: "1902"}
			},
			told: map[string][]string{"1901": {"transferred"}, "1902": {"delivered"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.CSTA.NoLinkage, o.Habits.HideCallers = true, true }, "a", "b")
				defer r.Close()
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				step := c.ready(r)
				time.Sleep(3 * anchor.MaxLag)
				from, calls := r.State().Feed().Last(), r.State().Counters().Call
				a := r.Nodes["a"]
				a.Lag(5 * time.Millisecond)
				stop := a.WatchFacts(func(f *fsmpb.Fact) {
					if f.GetCall().GetType() == c.after {
						a.Mute(true) // nothing more of it gets into the log
					}
				})
				r.Do(step)
				time.Sleep(100 * time.Millisecond)
				stop()
				a.Kill()
				r.Leads("b")
				if d := cmp.Diff(c.told, r.Told(from)); d != "" {
					t.Errorf("clients were told (-want +got):\n%s", d)
				}
				if n := r.State().Counters().Call; n != calls {
					t.Errorf("%d new IDs for calls that were there", n-calls)
				}
			})
		})
	}
}

// scenes are played by stations that nobody else calls. A step without a call is about the one of the step before; what
// joins two calls joins that and the one which was held for it.
var scenes = map[string][]switchsim.Move{
	"hold": {
		{Action: "dial", Device: "1900", To: "1901"}, {Action: "answer", Device: "1901"}, {Action: "digits", Device: "1900", Digits: "1"},
		{Action: "hold", Device: "1900"}, {Action: "retrieve", Device: "1900"}, {Action: "clear", Device: "1901"},
	},
	"deflect": {
		{Action: "dial", Device: "1900", To: "1901"}, {Action: "deflect", Device: "1901", To: "1902"}, {Action: "deflect", Device: "1902", To: "1901"},
		{Action: "answer", Device: "1901"}, {Action: "clear", Device: "1900"},
	},
	"transfer": {
		{Action: "dial", Device: "1900", To: "1901"}, {Action: "answer", Device: "1901"}, {Action: "consult", Device: "1901", To: "1902"},
		{Action: "answer", Device: "1902"}, {Action: "transfer", Device: "1901"}, {Action: "transferto", Device: "1902", To: "1901"},
		{Action: "answer", Device: "1901"}, {Action: "clear", Device: "1900"},
	},
	"conference": {
		{Action: "inbound", Device: "+19005550199", To: "1901"}, {Action: "answer", Device: "1901"}, {Action: "consult", Device: "1901", To: "1902"},
		{Action: "answer", Device: "1902"}, {Action: "conference", Device: "1901"}, {Action: "join", Device: "1901", To: "1903"}, {Action: "clearcall"},
	},
	"again": {
		{Action: "dial", Device: "1900", To: "1901"}, {Action: "clear", Device: "1900"}, {Action: "dial", Device: "1900", To: "1901"},
		{Action: "clear", Device: "1900"}, {Action: "dial", Device: "1900", To: "1901"}, {Action: "clear", Device: "1900"},
	},
}

// play plays a scene.
func play(r *linktest.Rig, scene []switchsim.Move) {
	r.T.Helper()
	call, held := "", ""
	for _, m := range scene {
		switch m.Action {
		case "dial", "inbound":
		case "transfer", "conference":
			m.Call, m.Other = held, call
		default:
			m.Call = call
		}
		if m.Action == "consult" {
			held = call
		}
		call = r.Do(m)
	}
}

// The leader dies after each fact of a scene in turn, between the copies of one event too, while the scene goes on.
// Each device is told what happened there, and nothing is stuck.
func TestLeaderDiesAfterEachFact(t *testing.T) {
	habits := map[string]model.Habits{"usual": {}}
	if os.Getenv("HOLDLINE_SOAK") != "" {
		habits["callee first"], habits["IDs again"] = model.Habits{CalleeFirst: true}, model.Habits{ReuseIDs: true}
		habits["caller's"], habits["trunks"] = model.Habits{CallersConnection: true, KeepCaller: true}, model.Habits{TrunkConnections: true}
	}
	for name, scene := range short.FirstNamed(scenes) {
		for habit, h := range short.FirstNamed(habits) {
			for _, noLinkage := range short.First([]bool{false, true}) {
				if h.ReuseIDs && noLinkage {
					continue // nothing tells the calls from each other
				}
				t.Run(fmt.Sprintf("%s, %s, no linkage %t", name, habit, noLinkage), func(t *testing.T) {
					for facts := 1; diesAfter(t, facts, scene, func(o *switchsim.Options) { o.Habits, o.CSTA.NoLinkage = h, noLinkage }); facts++ {
						if t.Failed() {
							return
						}
					}
				})
			}
		}
	}
}

// diesAfter plays a scene in which the leader dies after so many facts; false if it had no more to say.
func diesAfter(t *testing.T, facts int, scene []switchsim.Move, adjust func(*switchsim.Options)) (more bool) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
			o.Agents, o.Rate, o.Speed, o.CSTA.Rename = 10, 0, 4, host.RenameOff
			adjust(o)
		}, "a", "b")
		defer r.Close()
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("a")
		time.Sleep(3 * anchor.MaxLag)
		start, a := r.Now(), r.Nodes["a"]
		left := facts
		stop := a.WatchFacts(func(*fsmpb.Fact) {
			if left--; left == 0 {
				a.Mute(true) // nothing more of it gets into the log
			}
		})
		play(r, scene)
		time.Sleep(100 * time.Millisecond)
		stop()
		more = left <= 0
		a.Kill()
		time.Sleep(300 * time.Millisecond)
		r.Nodes["b"].Lead()
		r.Await(20*time.Second, "all is compared", linktest.Ready)
		time.Sleep(10 * time.Second)
		want, _ := r.Happened(start.Seq)
		got := r.Told(start.Feed)
		for d := range want {
			if diff := cmp.Diff(want[d], got[d]); diff != "" && !strings.HasPrefix(d, "+") {
				t.Errorf("the leader died after %d facts: %s is told otherwise (-switch +told):\n%s", facts, d, diff)
			}
		}
		if n := r.State().CallCount(); n > 0 {
			t.Errorf("the leader died after %d facts: %d calls are left", facts, n)
		}
	})
	return more
}
