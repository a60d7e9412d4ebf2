package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

// TestRandomFaults draws a layout and its episodes for each seed. make simulate runs it.
func TestRandomFaults(t *testing.T) {
	runSeeds(t, short.Or(1, 6), func(t *testing.T, seed uint64, counts *tally.Tally) Options {
		o := DrawLayout(seed, chosenProtocol(t))
		choose(t, &o)
		from := listed(t, "SIM_KINDS", slices.DeleteFunc(slices.Sorted(maps.Keys(kinds)), func(k Kind) bool { return k == Restore }))
		o.LongLog = o.LongLog || slices.Contains(from, SwitchSiteCut)
		drawsAllKinds := len(from) == 0
		if drawsAllKinds {
			from = o.Kinds()
		}
		for name, n := range o.DrawEpisodes(setting(t, "SIM_EPISODES", short.Or(3, 8)), from) {
			counts.Count(exceptionTable(exceptionNamed(name)), name, "needed", n)
		}
		if drawsAllKinds {
			o.DrawRestore()
		}
		return o
	})
}

// runSeeds runs SIM_SEEDS seeds from SIM_SEED on, and writes their tally to the file SIM_REPORT.
func runSeeds(t *testing.T, seeds int, draw func(t *testing.T, seed uint64, counts *tally.Tally) Options) {
	var counts tally.Tally
	first, compared := setting(t, "SIM_SEED", 1), 0
	for i := range setting(t, "SIM_SEEDS", seeds) {
		o := draw(t, uint64(first+i), &counts)
		r := mustHold(t, o)
		countRun(&counts, o, r)
		compared += r.Events
	}
	if compared == 0 && !t.Failed() && os.Getenv("SIM_REPORT") == "" { // one seed alone can have a gap in each episode
		t.Error("nothing was compared")
	}
	if name := os.Getenv("SIM_REPORT"); name != "" {
		report, _ := json.Marshal(counts) // it has only numbers and strings
		if err := os.WriteFile(name, report, 0o600); err != nil {
			t.Error(err)
		}
	}
}

func exceptionNamed(name string) exception {
	return exceptions[slices.IndexFunc(exceptions, func(x exception) bool { return x.name == name })]
}

func exceptionTable(x exception) string { return "exception: " + x.reason.class }

func countRun(counts *tally.Tally, o Options, r Result) {
	counts.Promised += r.UnderPromise
	counts.Unpromised += r.BeyondPromise
	counts.Takeovers += r.Takeovers
	for table, rows := range map[string][]Trait{"protocol": {Trait(cmp.Or(o.Protocol, XML))}, "layout": layoutOf(o)} {
		for _, row := range rows {
			counts.Count(table, string(row), "faults under the promise", r.UnderPromise)
			counts.Count(table, string(row), "takeovers under the promise", r.Takeovers)
			counts.Count(table, string(row), "other faults", r.BeyondPromise)
		}
	}
	for kind, n := range r.Injected {
		counts.Count("fault", string(kind), "injected", n)
		counts.Count("fault", string(kind), "met a call", r.InTraffic[kind])
	}
	for _, x := range exceptions {
		counts.Count(exceptionTable(x), x.name, "needed", r.Needed[x.name])
	}
	for row, n := range map[string]int{
		"events": r.Events, "messages of the control node": r.Controlled, "Cisco events": r.CiscoEvents, "application events": r.AppEvents,
		"responses": r.Responses, "steps of consultations": r.Steps, "routed callers": r.Routed, "votes": r.Votes, "new terms": r.Failovers,
		"gaps": r.Gaps, "episodes with a reported loss": r.Resynced, "episodes with a report but no loss": r.Needless,
		"promises of status": r.Promised,
	} {
		counts.Count("checked", row, "count", n)
	}
	history, log := strings.Join(r.History, "\n"), fmt.Append(nil, r.Log)
	counts.Digest = fmt.Sprintf("history %08x, Raft log %08x, network %08x", crc32.ChecksumIEEE([]byte(history)), crc32.ChecksumIEEE(log), r.Network)
}

// listed returns the words of an environment variable. Each must be known.
func listed[T ~string](t *testing.T, variable string, known []T) (all []T) {
	t.Helper()
	for word := range strings.FieldsSeq(os.Getenv(variable)) {
		if !slices.Contains(known, T(word)) {
			t.Fatalf("%s: %q is not one of %v", variable, word, known)
		}
		all = append(all, T(word))
	}
	return all
}

func isSet(variable string) bool {
	_, set := os.LookupEnv(variable)
	return set
}

// chosenProtocol returns SIM_PROTOCOL, which may be empty.
func chosenProtocol(t *testing.T) Protocol {
	t.Helper()
	if chosen := listed(t, "SIM_PROTOCOL", Protocols()); len(chosen) > 0 {
		return chosen[0]
	}
	return ""
}

// protocolOf returns SIM_PROTOCOL, or else each protocol in turn.
func protocolOf(t *testing.T, seed uint64) Protocol {
	return cmp.Or(chosenProtocol(t), Protocols()[(seed-1)%uint64(len(protocols))])
}

// choose replaces parts of a drawn layout by those that the environment names.
func choose(t *testing.T, o *Options) {
	known := slices.Concat(slices.Concat(choices...), VendorTraits(), protocols[BroadWorks].traits, []Trait{Servers, PacedCalls})
	if isSet("SIM_TRAITS") {
		o.Traits = o.Protocol.Supported(listed(t, "SIM_TRAITS", known))
		o.Island, o.Witness = false, false
		if vendor, _ := o.product(); vendor != "" {
			o.useProfile(vendor)
		}
	}
	o.addTraits(o.Protocol.Supported(listed(t, "SIM_ALSO", known)))
	without := listed(t, "SIM_WITHOUT", known)
	o.Traits = slices.DeleteFunc(o.Traits, func(trait Trait) bool { return slices.Contains(without, trait) })
	if isSet("SIM_WITH") {
		o.With = listed(t, "SIM_WITH", ClientKinds())
	}
	if isSet("SIM_CLIENTS") {
		o.Clients = make([]Client, setting(t, "SIM_CLIENTS", 0))
	}
	o.Control = o.Control && setting(t, "SIM_CONTROL", 1) != 0
	o.Second = Protocol(os.Getenv("SIM_SECOND"))
	o.Settings = os.Getenv("SIM_SETTINGS")
	o.Strict = os.Getenv("SIM_STRICT") != ""
}
