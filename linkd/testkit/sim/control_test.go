package sim

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

// singleFaults are the failures that hot standby and a quorum must hide.
var singleFaults = []Kind{Crash, Crash, Restart, Pause, Isolation, Isolation, Partition, TornWrite, SwitchCut, Drain, Transfer, Comeback, LinkReset, SlowDisk, StalledDisk, SlowStorage, StalledStorage, HostPause, HostPause, ProcessStall}

// drawSingleFaults returns a run with hot standby, every kind of client, and one fault per episode.
func drawSingleFaults(t *testing.T, seed uint64, p Protocol, episodes int) Options {
	o := Options{Seed: seed, Protocol: p, Control: true, Hurried: true, Brief: seed%8 != 0, With: ClientKinds(), Clients: []Client{{Listener: "any"}}}
	o.Traits = p.Supported(DrawTraits(seed))
	choose(t, &o)
	o.Traits = slices.DeleteFunc(o.Traits, func(trait Trait) bool {
		return trait.preventsHotStandby() || trait == Restarts || trait == SlowHeartbeat
	})
	if seed%3 == 0 { // a failover between sites takes longer, so more events meet it
		o.Delay = 15 * time.Millisecond
	}
	from := slices.Clone(singleFaults)
	if o.links() > 1 {
		from = append(from, LinkDrop, LinkMute, LinkRefuses)
	}
	if o.has(Sites) {
		from = append(from, slices.Repeat([]Kind{SiteReset, SiteSilent}, 4)...)
	}
	if chosen := listed(t, "SIM_KINDS", slices.Sorted(maps.Keys(kinds))); len(chosen) > 0 {
		from = chosen
	}
	rnd := rand.New(rand.NewPCG(seed, 8))
	for range episodes {
		f := Fault{Kind: from[rnd.IntN(len(from))], At: 300 + rnd.IntN(500), For: 100 + rnd.IntN([]int{500, 2000, 2000, 5000}[rnd.IntN(4)]), Variant: rnd.IntN(100)}
		if rnd.IntN(5) == 0 || f.Kind == Transfer {
			f.Node = 1 + rnd.IntN(2)
		}
		f.prolong(rnd)
		o.Episodes = append(o.Episodes, Episode{f})
	}
	return o
}

// TestFailoverChangesNothing injects single faults, and compares every kind of client with the control node's.
func TestFailoverChangesNothing(t *testing.T) {
	episodes := short.Or(2, 8)
	if isSet("SIM_SEEDS") {
		episodes = 25
	}
	runSeeds(t, short.Or(1, len(protocols)), func(t *testing.T, seed uint64, _ *tally.Tally) Options {
		return drawSingleFaults(t, seed, protocolOf(t, seed), setting(t, "SIM_EPISODES", episodes))
	})
}

// A difference without a fault is an error of the comparison, or an accident in the product.
func TestControlNodeAgreesWithoutFaults(t *testing.T) {
	short.Skip(t)
	for _, p := range directedProtocols() {
		t.Run(string(p), func(t *testing.T) {
			o := drawSingleFaults(t, uint64(setting(t, "SIM_SEED", 1)), p, 0)
			o.Episodes = slices.Repeat([]Episode{{{Nothing, 0, 0, 10000, 0}}}, setting(t, "SIM_FAULTS", 2))
			if r := mustHold(t, o); r.Controlled == 0 {
				t.Error("nothing was compared")
			}
		})
	}
}

// The client's write to the dead node fails, so it closes the connection with events unread.
func TestBusyClientLosesNothingWhenItsNodeFails(t *testing.T) {
	short.Skip(t)
	episodes := []Episode{{{Crash, 0, 1500, 500, 0}}, {{Restart, 0, 1500, 500, 0}}, {{Crash, 0, 1500, 500, 0}}}
	mustHold(t, Options{Seed: 1, Control: true, Hurried: true, Clients: []Client{{"leader", Busy}}, Episodes: episodes})
}

func TestTimesAreRightAfterAnOutage(t *testing.T) {
	short.Skip(t)
	episodes := []Episode{{{Outage, 0, 0, 6000, 0}}, {{Nothing, 0, 0, 2000, 0}}, {{Isolation, 0, 500, 3000, 0}}}
	mustHold(t, Options{Seed: 1, Control: true, Hurried: true, With: []ClientKind{AppClient}, Episodes: episodes})
}

// The node answers probes, but closes its connections before it can commit their positions.
func TestCiscoClientOfANodeWithStalledRaftHasNoGap(t *testing.T) {
	short.Skip(t)
	const whileStepping, stall = 95, 4800 // see pauseLines
	episodes := slices.Repeat([]Episode{{{Pause, 0, 500, stall, whileStepping}}}, 3)
	mustHold(t, Options{Seed: 1, Control: true, Hurried: true, Brief: true, Traits: []Trait{Regulars}, With: []ClientKind{CiscoClient, CiscoDesktop}, Episodes: episodes})
}

// The control node has its own backoff, so it can reconnect seconds after the cluster. Its resync must not
// fall into the next episode's comparison.
func TestComparisonResumesAfterASwitchRestart(t *testing.T) {
	short.Skip(t)
	restart := Episode{{SwitchRestart, 0, 0, 15000, 0}}
	calm := Episode{{Nothing, 0, 0, 10000, 0}}
	for _, p := range []Protocol{Asterisk, FreeSWITCH} {
		for seed := range uint64(setting(t, "SIM_REPEAT", 2)) {
			episodes := slices.Repeat([]Episode{restart, calm}, 3)
			r := mustHold(t, Options{Seed: 4 + seed, Protocol: p, Traits: []Trait{Restarts}, Control: true, Hurried: true, Episodes: episodes})
			if r.Controlled == 0 {
				t.Errorf("%s, seed %d: nothing was compared", p, 4+seed)
			}
		}
	}
}
