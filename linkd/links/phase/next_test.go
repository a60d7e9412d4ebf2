package phase

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var start = time.Unix(1000, 0)

func selectedState() State {
	return State{Phase: Selected, Setup: Setup{Origin: Standby, ConnectTimeout: 2 * time.Second, MonitorLag: time.Second}}
}

func TestWaysToTheClaim(t *testing.T) {
	const ms = time.Millisecond
	const planned = "Confirming AwaitingOffer Overlapping Settling"
	for name, test := range map[string]struct {
		change   func(o *Observation, elapsed time.Duration)
		phases   string // between Selected and Assessing
		handover Handover
		takes    time.Duration
	}{
		"planned switchover":  {func(*Observation, time.Duration) {}, planned, Overlapped, 300 * ms},
		"crash":               {func(o *Observation, _ time.Duration) { o.Previous.Reading = NotRead }, "", Abrupt, 0},
		"redelivering switch": {func(o *Observation, _ time.Duration) { o.NeedsOverlap = false }, "Confirming", Abrupt, 0},
		"pending request": {func(o *Observation, d time.Duration) {
			o.NeedsOverlap, o.Previous.Pending = false, d < 400*ms
		}, "Confirming AwaitingResponses", Abrupt, 400 * ms},
		"request without a response": {func(o *Observation, _ time.Duration) {
			o.NeedsOverlap, o.Previous.Pending = false, true
		}, "Confirming AwaitingResponses", Abrupt, 1000 * ms},
		"pending request, no offer": {func(o *Observation, _ time.Duration) {
			o.NeedsOverlap, o.Previous.Pending, o.Previous.Reading = false, true, MayBeRead
		}, "Confirming AwaitingResponses", Abrupt, 250 * ms},
		"pending request in a failover": {func(o *Observation, _ time.Duration) {
			o.NeedsOverlap, o.Previous.Pending, o.Previous.Interrupted = false, true, true
		}, "Confirming", Abrupt, 0},
		"pending request in an overlap": {func(o *Observation, d time.Duration) { o.Previous.Pending = d < 400*ms }, planned, Overlapped, 400 * ms},
		"softswitch that has stopped responding": {func(o *Observation, _ time.Duration) {
			o.NeedsOverlap, o.Doubted = false, true
		}, "Confirming", Abrupt, 2000 * ms},
		"dead host":            {func(o *Observation, _ time.Duration) { o.Previous.Unheard = true }, "Confirming", Abrupt, 0},
		"blip":                 {func(o *Observation, _ time.Duration) { o.Previous.Interrupted, o.Proven = true, true }, "Confirming", Abrupt, 0},
		"blip without a proof": {func(o *Observation, _ time.Duration) { o.Previous.Interrupted = true }, planned, Overlapped, 300 * ms},
		"lost site of a softswitch": {func(o *Observation, _ time.Duration) {
			o.Previous.Unheard, o.NeedsOverlap, o.Doubted = true, false, true
		}, "Confirming", Abrupt, 2000 * ms},
		"silent path":      {func(o *Observation, _ time.Duration) { o.Doubted = true }, planned, Overlapped, 2300 * ms},
		"no offer":         {func(o *Observation, _ time.Duration) { o.Previous.Reading = MayBeRead }, "Confirming AwaitingOffer", Abrupt, 250 * ms},
		"no offer, young":  {func(o *Observation, _ time.Duration) { o.Previous.Reading, o.Young = MayBeRead, true }, "Confirming AwaitingOffer", Abrupt, 1000 * ms},
		"slow monitors":    {func(o *Observation, d time.Duration) { o.MonitorsUp = d >= 5000*ms }, planned, Overlapped, 5300 * ms},
		"missing monitors": {func(o *Observation, _ time.Duration) { o.MonitorsUp = false }, "Confirming AwaitingOffer Overlapping", Complete, 20250 * ms},
		"never anchored":   {func(o *Observation, _ time.Duration) { o.Unsettled = true }, planned, Overlapped, 4000 * ms},
		"anchored after a pause of the switch": {func(o *Observation, d time.Duration) {
			o.Unsettled, o.Resumed = d < 6500*ms, start.Add(min(d, 6000*ms))
		}, planned, Overlapped, 6500 * ms},
		"endless pause":      {func(o *Observation, d time.Duration) { o.Unsettled, o.Resumed = true, start.Add(d) }, planned, Overlapped, 20250 * ms},
		"full buffer":        {func(o *Observation, d time.Duration) { o.BufferFull = d >= 100*ms }, planned, Complete, 100 * ms},
		"freeze after offer": {func(o *Observation, d time.Duration) { o.Previous.Silent = d >= 100*ms }, planned, Complete, 300 * ms},
		"late probe":         {func(o *Observation, d time.Duration) { o.Previous.ProbedAt = start.Add(d - 700*ms) }, planned, Overlapped, 700 * ms},
		"outdated offer":     {func(o *Observation, _ time.Duration) { o.Previous.Outdated = true }, planned, Complete, 300 * ms},
	} {
		s, now := selectedState(), start
		var phases []string
		for s.Phase != Assessing && now.Sub(start) < time.Minute {
			o := Observation{Previous: Previous{Reading: Offered, ProbedAt: now}, NeedsOverlap: true, MonitorsUp: true}
			test.change(&o, now.Sub(start))
			step := s.Next(o, now)
			if step.Phase == s.Phase {
				now = now.Add(ms)
			} else if step.Phase != Assessing {
				phases = append(phases, string(step.Phase))
			}
			s = step.State
		}
		if got := strings.Join(phases, " "); got != test.phases || s.Handover != test.handover || now.Sub(start) != test.takes {
			t.Errorf("%s: %q to handover %d in %s, want %q to %d in %s", name, got, s.Handover, now.Sub(start), test.phases, test.handover, test.takes)
		}
	}
}

// observations lists every observation that differs from the uneventful one in up to three ways.
func observations() []Observation {
	changes := []func(*Observation){
		func(o *Observation) { o.Result = Failed },
		func(o *Observation) { o.Result = Replaced },
		func(o *Observation) { o.Deposed = true },
		func(o *Observation) { o.Broken = true },
		func(o *Observation) { o.Previous.Reading = MayBeRead },
		func(o *Observation) { o.Previous.Reading = Offered },
		func(o *Observation) { o.Previous.Reading, o.Previous.Pending = Offered, true },
		func(o *Observation) { o.Previous.Unheard = true },
		func(o *Observation) { o.Previous.Interrupted, o.Proven = true, true },
		func(o *Observation) { o.Previous.Silent = true },
		func(o *Observation) { o.Previous.Outdated = true },
		func(o *Observation) { o.Previous.ProbedAt = start.Add(time.Hour) },
		func(o *Observation) { o.NeedsOverlap = true },
		func(o *Observation) { o.Doubted = true },
		func(o *Observation) { o.Young = true },
		func(o *Observation) { o.MonitorsUp = true },
		func(o *Observation) { o.Unsettled = true },
		func(o *Observation) { o.BufferFull = true },
		func(o *Observation) { o.MayLose = true },
		func(o *Observation) { o.Superseded = true },
		func(o *Observation) { o.Reselected = true },
		func(o *Observation) { o.Isolated, o.HasRoom = true, true },
	}
	all := []Observation{{}}
	for i, first := range changes {
		for j, second := range changes[:i+1] {
			for _, third := range changes[:j+1] {
				var o Observation
				first(&o)
				second(&o)
				third(&o)
				all = append(all, o)
			}
		}
	}
	return all
}

// explore visits every transition of every order of observations, before and after each deadline.
// done lists the actions since the selection, without StartMonitors, and including those of step.
func explore(visit func(from State, o Observation, now time.Time, step Step, done []Action)) {
	all := observations()
	seen := make(map[string]bool)
	var walk func(s State, done []Action)
	walk = func(s State, done []Action) {
		key := fmt.Sprint(s.Phase, s.Setup.Origin, s.Setup.Exclusive, s.Handover, done)
		if seen[key] || s.Phase == Closed || s.Phase == Standby {
			return
		}
		seen[key] = true
		for _, o := range all {
			for _, now := range []time.Time{s.Since, s.Since.Add(isolatedLimit)} {
				step := s.Next(o, now)
				next := slices.DeleteFunc(slices.Concat(done, step.Actions), func(a Action) bool { return a == StartMonitors })
				visit(s, o, now, step, next)
				if step.Phase == Selected {
					next = nil
				}
				walk(step.State, next)
			}
		}
	}
	for _, exclusive := range []bool{false, true} {
		s := selectedState()
		s.Since, s.Setup.Exclusive = start, exclusive
		walk(s, nil)
	}
}

func TestEveryOrderOfObservations(t *testing.T) {
	explore(func(from State, o Observation, now time.Time, step Step, done []Action) {
		require := func(when, then bool, rule string) {
			if when && !then {
				t.Fatalf("%s to %s after %v, observing %+v, breaks the rule: %s", from.Phase, step.Phase, done, o, rule)
			}
		}
		did := func(a Action) bool { return slices.Contains(done, a) }
		stays := step.Phase == from.Phase
		hasEpoch := did(Serve) || did(RestoreEpoch)
		require(true, len(slices.Compact(slices.Sorted(slices.Values(done)))) == len(done), "no action is repeated")
		require(stays, step.WakeAt.After(now), "every wait has a timer")
		require(stays && now.After(from.Since), from.Phase == Settling && o.Previous.ProbedAt.IsZero(), "only a probe is awaited beyond the deadline")
		require(stays, !o.Broken, "a closed connection does not wait")
		require(stays && o.Deposed, step.Phase.Drains(), "a deposed leader only drains")
		require(did(Claim), did(UnwatchPrevious), "the probes of the previous node end before the claim")
		require(did(Claim) && from.Setup.Origin == Draining, did(FlushEpoch), "an epoch is flushed before the next one")
		require(from.Phase == Assessing && o.MayLose, !did(Claim), "a claim that may lose events is consulted")
		require(step.Phase == Active, from.Phase == Claiming && o.Result != Failed, "only a committed claim is served")
		require(step.Phase == Closed, (did(Release) != did(EndEpoch)) == hasEpoch && did(Discard) != hasEpoch, "a connection is closed once, and its epoch with it")
		require(slices.Contains([]Phase{Closed, Standby, Draining}, step.Phase), did(Deselect), "unsent requests are taken back")
		require(step.Phase == Draining, did(Offer) && !from.Setup.Exclusive, "draining is offered, and blocks no association")
		require(from.Phase == Active && !o.Deposed, did(AbandonRequests), "a leader resolves the requests of a link that it leaves")
		require(did(Discard) && o.Deposed, did(RestoreStandby), "a deposed leader tries to keep its buffer")
		require(did(Discard) && o.Deposed && !from.Setup.Exclusive, from.Setup.Origin != Draining, "a deposed leader goes on draining")
		require(did(RestoreEpoch), did(FlushEpoch) && !did(Serve), "only an unclaimed connection returns to its earlier epoch")
		alive := o.Previous.Reading != NotRead && !o.Previous.Silent && !o.Previous.ProbedAt.IsZero()
		require(step.Handover == Overlapped && from.Handover != Overlapped, from.Phase == Settling && alive, "an overlap needs a living reader")
	})
}

func TestDiagramShowsEveryTransition(t *testing.T) {
	design, err := os.ReadFile("../DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	drawn := make(map[[2]Phase]bool)
	for _, arrow := range regexp.MustCompile(`(?m)^ +(\w+) --> (\w+)`).FindAllStringSubmatch(string(design), -1) {
		drawn[[2]Phase{Phase(arrow[1]), Phase(arrow[2])}] = true
	}
	grouped := []Phase{Resuming, Confirming, AwaitingResponses, AwaitingOffer, Overlapping, Settling, Consulting, Claiming}
	taken := map[[2]Phase]bool{{Standby, Selected}: true}
	explore(func(from State, _ Observation, _ time.Time, step Step, _ []Action) {
		switch {
		case step.Phase == from.Phase:
		case slices.Contains(grouped, from.Phase) && slices.Contains([]Phase{Closed, Returning, Draining}, step.Phase):
			taken[[2]Phase{"Takeover", step.Phase}] = true
		default:
			taken[[2]Phase{from.Phase, step.Phase}] = true
		}
	})
	if diff := cmp.Diff(drawn, taken); diff != "" {
		t.Errorf("DESIGN.md's diagram differs from Next (-drawn +taken):\n%s", diff)
	}
}
