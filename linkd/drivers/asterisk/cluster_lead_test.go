package asterisk_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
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

// callEvents are the events of calls that clients could hear, made up ones marked.
func callEvents(r *linktest.Rig) (events []string) {
	v := r.State()
	_ = v.Feed().After(v.Feed().Floor(), func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			line := fmt.Sprintf("%s %s", strings.ToLower(c.Type.String()), c.Device)
			if c.Reconstructed {
				line += " made up"
			}
			events = append(events, line)
		}
		return true
	})
	return events
}

var eventsOfOneCall = []string{"delivered 1900", "established 1900", "connection_cleared 1900", "connection_cleared +19005551900 made up"}

// A call that comes and goes while nobody leads is told to its end, whatever becomes of who leads next.
func TestAsteriskCallsWithoutALeader(t *testing.T) {
	for name, x := range map[string]struct {
		between func(*linktest.Rig)
		calls   int
	}{
		"the next one leads":   {func(*linktest.Rig) {}, 1},
		"for longer than 30 s": {func(r *linktest.Rig) { time.Sleep(40 * time.Second); r.OneCall() }, 2},
		"the next one dies before it told anything": {func(r *linktest.Rig) {
			before := r.Epoch()
			r.Nodes["n2"].Lag(50 * time.Millisecond)
			r.Nodes["n2"].Lead()
			for r.Epoch() == before {
				synctest.Sleep(time.Millisecond)
			}
			r.Nodes["n2"].Kill()
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, linktest.Asterisk, "n1", "n2", "n3")
				defer r.Close()
				r.Begin("n1")
				time.Sleep(40 * time.Second)
				r.Nodes["n1"].Kill()
				r.OneCall()
				x.between(r)
				r.Leads("n3")
				time.Sleep(time.Second)
				if got, want := callEvents(r), slices.Repeat(eventsOfOneCall, x.calls); !slices.Equal(got, want) {
					t.Errorf("told\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			})
		})
	}
}

// More may be left to tell at a takeover than the sink keeps.
func TestAsteriskTellsMoreThanIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "n1", "n2")
		defer r.Close()
		r.Configure("handover_events", "2")
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("n1")
		r.Nodes["n1"].Kill()
		r.OneCall()
		r.Leads("n2")
		time.Sleep(time.Second)
		if got := callEvents(r); !slices.Equal(got, eventsOfOneCall) {
			t.Errorf("told %q", got)
		}
	})
}

// A connection that began while a transferred call rang knows the call by its name.
func TestAsteriskBeginsWhileItRings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		move := func(m switchsim.Move) string {
			id := r.Do(m)
			time.Sleep(time.Second)
			return id
		}
		call := move(switchsim.Move{Action: "dial", Device: "1900", To: "+19005550001"})
		move(switchsim.Move{Action: "answer", Device: "+19005550001", Call: call})
		second := move(switchsim.Move{Action: "consult", Device: "1900", Call: call, To: "1902"})
		move(switchsim.Move{Action: "transfer", Device: "1900", Call: call, Other: second})
		r.Nodes["n2"].Restart()
		time.Sleep(time.Second)
		move(switchsim.Move{Action: "answer", Device: "1902"})
		r.Nodes["n1"].Kill()
		move(switchsim.Move{Action: "hold", Device: "1902"})
		move(switchsim.Move{Action: "retrieve", Device: "1902"})
		r.Leads("n2")
		time.Sleep(time.Second)
		got := callEvents(r)
		if want := []string{"established 1902", "held 1902", "retrieved 1902"}; !slices.Equal(got[max(0, len(got)-3):], want) {
			t.Errorf("told\n%s\nwant at the end\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})
}

// One channel's end ends the other one: the call is cleared all the same.
func TestAsteriskClearsACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1")
		defer r.Close()
		r.Begin("n1")
		p := linktest.Phones{Rig: r}
		for _, state := range []string{"alerting", "connected"} {
			call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
			if state == "connected" {
				r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
			}
			time.Sleep(time.Second)
			got := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: &fsmpb.Conn{Call: p.CallAt("1900", state), Device: "1900"}}), 6*time.Second)
			if got.GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
				t.Errorf("%s: %v", state, got)
			}
		}
	})
}

// Whoever leads, and however often that changes, each device is told the same of the same traffic.
func TestAsteriskToldAsByOneLeader(t *testing.T) {
	seeds := []int{0, 1, 79, 95} // in one somebody comes back into a call, in the other one a takeover cuts a conference in two
	for seed := 0; os.Getenv("HOLDLINE_SOAK") != "" && seed < 100; seed++ {
		seeds = append(seeds, seed)
	}
	for _, seed := range short.First(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			want, got := toldByDevice(t, uint64(seed), false), toldByDevice(t, uint64(seed), true)
			for _, d := range slices.Sorted(maps.Keys(want)) {
				a, b, i := want[d], got[d], 0
				for i < min(len(a), len(b)) && a[i] == b[i] {
					i++
				}
				if i < max(len(a), len(b)) {
					t.Errorf("%s: of %d events the one after %q is\n%q, and with other leaders\n%q", d, len(a), a[max(0, i-2):i], a[i:min(len(a), i+3)], b[i:min(len(b), i+3)])
				}
			}
		})
	}
}

// toldByDevice plays a minute of traffic. With changes nodes die or resign all the time.
func toldByDevice(t *testing.T, seed uint64, changes bool) map[string][]string {
	told := make(map[string][]string)
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 1))
		r := linktest.New(t, func(o *switchsim.Options) { linktest.Asterisk(o); o.Seed = seed + 1 }, "n1", "n2", "n3")
		defer r.Close()
		r.Begin("n1")
		start := time.Now().Truncate(time.Second).Add(5 * time.Second)
		time.Sleep(time.Until(start))
		r.Sim.SetRate(3)
		for leader, names := "n1", []string{"n1", "n2", "n3"}; changes && time.Since(start) < 40*time.Second; {
			time.Sleep(time.Duration(1500+random.IntN(4000)) * time.Millisecond)
			r.Nodes[leader].Lag(time.Duration(random.IntN(20)) * time.Millisecond)
			time.Sleep(time.Duration(100+random.IntN(50)) * time.Millisecond)
			others := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == leader })
			next, dies := others[random.IntN(2)], random.IntN(3) > 0
			if dies {
				r.Nodes[leader].Kill()
			} else {
				r.Nodes[leader].Resign()
			}
			r.Nodes[leader].Lag(0)
			time.Sleep(time.Duration(random.IntN(700)) * time.Millisecond)
			r.Leads(next)
			if dies {
				r.Revive(leader)
			}
			leader = next
		}
		time.Sleep(time.Until(start.Add(time.Minute)))
		r.Sim.SetRate(0)
		time.Sleep(time.Minute)
		v := r.State()
		_ = v.Feed().After(v.Feed().Floor(), func(rec *fsm.Record) bool {
			if c := rec.GetCall(); c != nil && len(c.Device) == 4 {
				told[c.Device] = append(told[c.Device], fmt.Sprintf("%s %s calling %s", c.Type, c.State, c.Calling.GetId()))
			}
			if a := rec.GetAgent(); a != nil {
				told["agent "+a.Device] = append(told["agent "+a.Device], a.Type.String())
			}
			return true
		})
	})
	if len(told) < 10 {
		t.Fatalf("only %d devices were told anything", len(told))
	}
	return told
}

// All switches share the table of event IDs, so a busy one evicts those of an idle one.
func TestAsteriskStandbyDoesNotReplayEventsWhoseIDsWereEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rememberedEvents = 16384
		r := linktest.New(t, linktest.Asterisk, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(5 * time.Second)
		r.OneCall()
		time.Sleep(5 * time.Second)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "busy", Protocol: "asterisk"}}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "b1", Switch: "busy", Address: "busy:1"}}}})
		epoch := r.State().Counters().Epoch + 1
		busy := []*fsmpb.Command{{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "busy", Link: "b1", Node: "n1", Term: 1}}}}
		for i := range uint64(rememberedEvents) {
			busy = append(busy, &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{
				Link: "b1", Epoch: epoch, Ordinal: i + 1, Event: fmt.Sprint("e", i), Part: 1, Last: true,
			}}})
		}
		if err := r.Log.Put(busy...)[rememberedEvents].Err; err != nil {
			t.Fatal(err)
		}
		at := r.End()
		r.Nodes["n1"].Kill()
		r.Leads("n2")
		time.Sleep(5 * time.Second)
		if got := r.CallsTold(at); got != "" || len(r.ReportedGaps(at)) > 0 {
			t.Errorf("an idle switch produced %q, and gaps at %v", got, r.ReportedGaps(at))
		}
	})
}
