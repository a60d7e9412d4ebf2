package sim

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/internal/testkit/short"
)

// simulate runs one cluster in a bubble of its own. With a log level in SIM_LOG, it prints
// the whole history. If the test fails, the Raft log is kept.
func simulate(t *testing.T, o Options) (r Result) {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "holdline-sim")
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	o.Dir, o.LogLevel = dir, hclog.LevelFromString(os.Getenv("SIM_LOG"))
	o.Trace = o.Trace || os.Getenv("SIM_TRACE") != ""
	synctest.Test(t, func(*testing.T) { r = Run(o) })
	t.Cleanup(func() {
		if t.Failed() {
			keepLog(t, r.Log)
		}
	})
	if o.LogLevel != hclog.NoLevel {
		t.Log(strings.Join(r.History, "\n"))
	}
	return r
}

// mustHold fails the test with all that is needed to study and repeat a violation.
func mustHold(t *testing.T, o Options) Result {
	t.Helper()
	r := simulate(t, o)
	if len(r.Violations) > 0 {
		t.Errorf("seed %d, %s, %d nodes, traits %v: %s\nschedule: %v\nhistory of the last episode:\n%s",
			o.Seed, cmp.Or(o.Protocol, XML), cmp.Or(o.Nodes, 3), o.Traits, strings.Join(r.Violations, "\n"), o.Episodes, strings.Join(r.History[r.LastEpisode:], "\n"))
	}
	return r
}

// runSeeds runs consecutive seeds as subtests, one per CPU at a time, while more is true. Its
// functions are never called concurrently.
func runSeeds(t *testing.T, seed uint64, more func(seed uint64) bool, draw func(seed uint64) Options, count func(Options, Result)) {
	var mu sync.Mutex
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			for more(seed) {
				o, r := draw(seed), Result{}
				seed++
				mu.Unlock()
				t.Run(fmt.Sprint("seed ", o.Seed), func(t *testing.T) { r = mustHold(t, o) })
				mu.Lock()
				count(o, r)
			}
		})
	}
	workers.Wait()
}

func setting(t *testing.T, name string, otherwise int) int {
	t.Helper()
	n, err := strconv.Atoi(cmp.Or(os.Getenv(name), strconv.Itoa(otherwise)))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// traits returns those that SIM_TRAITS lists, or else the seed's, without those that SIM_WITHOUT lists.
func traits(t *testing.T, seed uint64) []Trait {
	t.Helper()
	known := slices.Concat(slices.Concat(choices...), VendorTraits(), protocols[BroadWorks].traits, []Trait{Servers, PacedCalls})
	list := func(variable string) (all []Trait) {
		for name := range strings.FieldsSeq(os.Getenv(variable)) {
			if !slices.Contains(known, Trait(name)) {
				t.Fatalf("%s: %q is no trait; traits.go lists them", variable, name)
			}
			all = append(all, Trait(name))
		}
		return all
	}
	if _, set := os.LookupEnv("SIM_TRAITS"); set {
		return list("SIM_TRAITS")
	}
	return slices.DeleteFunc(DrawTraits(seed), func(trait Trait) bool { return slices.Contains(list("SIM_WITHOUT"), trait) })
}

// chooseProtocol applies SIM_PROTOCOL, which also attaches every kind of client unless SIM_WITH
// lists some, and SIM_SECOND. Without them the seed draws Cisco and application clients.
func chooseProtocol(t *testing.T, o *Options) {
	o.Protocol, o.Second = Protocol(os.Getenv("SIM_PROTOCOL")), Protocol(os.Getenv("SIM_SECOND"))
	names, listed := os.LookupEnv("SIM_WITH")
	if o.Protocol != "" && !listed {
		o.With = ClientKinds()
	} else if !listed && !slices.ContainsFunc(o.Traits, func(t Trait) bool { return slices.Contains(VendorTraits(), t) }) {
		o.With = [][]ClientKind{nil, {CiscoClient}, {AppClient}, {CiscoDesktop, AppClient}}[o.Seed/2%4]
	}
	for name := range strings.FieldsSeq(names) {
		if o.With = append(o.With, ClientKind(name)); !slices.Contains(ClientKinds(), ClientKind(name)) {
			t.Fatalf("SIM_WITH: %q is not one of %v", name, ClientKinds())
		}
	}
	o.Traits = o.Protocol.Supported(o.Traits)
}

// avoidMixedCalls leaves out a known fault, unless SIM_KINDS chooses the faults. After a failover to a link
// without events, snapshots are matched by call IDs that the switch has reused unnoticed.
func avoidMixedCalls(o *Options) {
	if !o.has(LowestIDs) || os.Getenv("SIM_KINDS") != "" {
		return
	}
	stopsEvents := func(f Fault) bool { return f.Kind == LinkStopsEvents }
	for i, e := range o.Episodes {
		if others := slices.DeleteFunc(slices.Clone(e), stopsEvents); len(others) > 0 {
			o.Episodes[i] = others
		}
	}
}

// TestRandomFaults runs seeds from SIM_SEED on until SIM_FAULTS faults are injected.
// SIM_KINDS limits the kinds, SIM_SETTINGS is added to the switch block, and SIM_STRICT
// sets Options.Strict.
func TestRandomFaults(t *testing.T) {
	var from []Kind
	if names := strings.Fields(os.Getenv("SIM_KINDS")); len(names) > 0 {
		for _, name := range names {
			if _, ok := kinds[Kind(name)]; !ok {
				t.Fatalf("SIM_KINDS: %q is not one of %v", name, slices.Sorted(maps.Keys(kinds)))
			}
			from = append(from, Kind(name))
		}
	}
	total := Result{Injected: map[Kind]int{}, InTraffic: map[Kind]int{}, LongestGap: map[Kind]time.Duration{}}
	faults, episodes, wanted := 0, 0, setting(t, "SIM_FAULTS", short.Or(10, 250))
	more := func(uint64) bool { return faults < wanted }
	runSeeds(t, uint64(setting(t, "SIM_SEED", 1)), more, func(seed uint64) Options {
		o := Options{Seed: seed, Nodes: 3, Settings: os.Getenv("SIM_SETTINGS"), Strict: os.Getenv("SIM_STRICT") != ""}
		if seed%5 == 0 {
			o.Nodes = 5
		}
		if seed%3 == 0 { // far enough for the replication pipeline
			o.Delay = 5 * time.Millisecond
		}
		o.Clients = make([]Client, setting(t, "SIM_CLIENTS", int(seed/2%3)))
		o.Traits, o.Hurried = traits(t, seed), seed%4 != 0
		chooseProtocol(t, &o)
		// The control node needs all calls cleared after a gap, so runs without it let calls meet several.
		product, _ := o.product()
		o.Control = setting(t, "SIM_CONTROL", 1) != 0 && product == "" && (seed/3%2 == 0 || !protocols[cmp.Or(o.Protocol, XML)].csta)
		drawn := from
		if drawn == nil {
			drawn = append(Kinds(), o.switchKinds()...)
			drawn = append(drawn, SlowResponse, QuorumLoss)
			if o.links() > 1 {
				drawn = append(drawn, LinkStopsEvents)
			}
			if o.Protocol != "" {
				drawn = append(drawn, Bandwidth, Comeback, Comeback)
			}
		}
		o.Episodes = Generate(seed, o.Nodes, 8, drawn)
		avoidMixedCalls(&o)
		episodes += len(o.Episodes)
		for _, e := range o.Episodes {
			faults += len(e)
		}
		return o
	}, func(o Options, r Result) {
		for _, e := range o.Episodes { // those that struck count instead
			faults -= len(e)
		}
		for kind, n := range r.Injected {
			faults += n
			total.Injected[kind] += n
			total.InTraffic[kind] += r.InTraffic[kind]
			total.LongestGap[kind] = max(total.LongestGap[kind], r.LongestGap[kind])
		}
		total.Failovers, total.Events, total.Requests = total.Failovers+r.Failovers, total.Events+r.Events, total.Requests+r.Requests
		total.Responses, total.Votes, total.Steps = total.Responses+r.Responses, total.Votes+r.Votes, total.Steps+r.Steps
		total.Routed, total.CiscoEvents = total.Routed+r.Routed, total.CiscoEvents+r.CiscoEvents
		total.Gaps += r.Gaps
		total.Needless, total.Resynced = total.Needless+r.Needless, total.Resynced+r.Resynced
		if len(r.Injected) == 0 {
			faults++ // the start failed, which must not repeat for ever
		}
	})
	var table strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(total.Injected)) {
		fmt.Fprintf(&table, "%-14s %8d %14d %12s\n", kind, total.Injected[kind], total.InTraffic[kind], total.LongestGap[kind])
	}
	t.Logf("%d faults, %d new terms, %d events compared, %d requests; %d of %d episodes reported a loss, %d had messagesLost without a loss\n"+
		"kind           injected during traffic  longest gap\n%s", faults, total.Failovers, total.Events, total.Requests, total.Resynced, episodes, total.Needless, &table)
	t.Logf("checked: %d responses, %d votes, %d steps of consultations, %d routed callers, %d Cisco events, %d listed gaps",
		total.Responses, total.Votes, total.Steps, total.Routed, total.CiscoEvents, total.Gaps)
	if total.Events == 0 || total.Responses == 0 || total.Votes == 0 {
		t.Error("nothing was compared")
	}
}
