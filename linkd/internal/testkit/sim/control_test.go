package sim

import (
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
)

// singleFaults are the failures that hot standby and a quorum must hide.
var singleFaults = []Kind{Crash, Crash, Restart, Pause, Isolation, Isolation, Partition, TornWrite, SwitchCut, Drain, Transfer, Comeback, LinkReset, SlowDisk, StalledDisk, SlowStorage, StalledStorage, HostPause, HostPause, ProcessStall}

// drawSingleFaults returns a run with hot standby, every kind of client, and one fault per episode.
func drawSingleFaults(t *testing.T, seed uint64, p Protocol, episodes int) Options {
	o := Options{Seed: seed, Protocol: p, Control: true, Hurried: true, Brief: seed%8 != 0, With: ClientKinds(), Clients: []Client{{Listener: "any"}}}
	if names, listed := os.LookupEnv("SIM_WITH"); listed {
		o.With = nil
		for name := range strings.FieldsSeq(names) {
			o.With = append(o.With, ClientKind(name))
		}
	}
	o.Traits = slices.DeleteFunc(p.Supported(traits(t, seed)), func(trait Trait) bool {
		return !(&Options{Traits: []Trait{trait}}).hot() || trait == Restarts || trait == SlowHeartbeat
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
	if names := os.Getenv("SIM_KINDS"); names != "" {
		from = nil
		for name := range strings.FieldsSeq(names) {
			from = append(from, Kind(name))
		}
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

// TestFailoverChangesNothing injects SIM_FAULTS single faults on each protocol, or on SIM_PROTOCOL,
// and compares every kind of client with the control node's.
func TestFailoverChangesNothing(t *testing.T) {
	all := Protocols()
	if p := os.Getenv("SIM_PROTOCOL"); p != "" {
		all = []Protocol{Protocol(p)}
	}
	first := uint64(setting(t, "SIM_SEED", 1))
	for _, p := range short.First(all) {
		wanted := setting(t, "SIM_FAULTS", short.Or(2, 10))
		if p == FreeSWITCH { // see directedProtocols
			wanted = setting(t, "SIM_FAULTS", 4)
		}
		perSeed := min(wanted, setting(t, "SIM_EPISODES", 25))
		t.Run(string(p), func(t *testing.T) {
			var total Result
			faults := 0
			runSeeds(t, first, func(seed uint64) bool { return int(seed-first)*perSeed < wanted }, func(seed uint64) Options {
				return drawSingleFaults(t, seed, p, perSeed)
			}, func(_ Options, r Result) {
				for _, n := range r.Injected {
					faults += n
				}
				total.Controlled, total.Duplicates = total.Controlled+r.Controlled, total.Duplicates+r.Duplicates
				total.Reordered, total.Promised = total.Reordered+r.Reordered, total.Promised+r.Promised
				total.Failovers, total.Responses = total.Failovers+r.Failovers, total.Responses+r.Responses
			})
			t.Logf("%d faults, %d that status promised to survive, %d new terms, %d messages equal the control node's, %d duplicates, %d responses, %d episodes in another order",
				faults, total.Promised, total.Failovers, total.Controlled, total.Duplicates, total.Responses, total.Reordered)
			if total.Controlled == 0 {
				t.Error("nothing was compared")
			}
		})
	}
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
