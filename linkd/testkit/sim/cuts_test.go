package sim

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

var layouts = map[string]Options{
	"plain":          {},
	"witness":        {Witness: true},
	"island":         {Island: true, With: []ClientKind{AppClient}},
	"witness+island": {Witness: true, Island: true},
	"asterisk":       {Protocol: Asterisk, Island: true, With: []ClientKind{AppClient, Router}},
	"freeswitch":     {Protocol: FreeSWITCH, Island: true, With: []ClientKind{AppClient}},
}

// cutEpisodes puts each variant into an episode of its own. Transfers in between vary the leader.
func cutEpisodes(rnd *rand.Rand, variants []int) (all []Episode) {
	for _, v := range variants {
		if rnd.IntN(3) == 0 {
			all = append(all, Episode{{Transfer, rnd.IntN(3), 0, 100, 0}})
		}
		all = append(all, Episode{{Cut, 0, rnd.IntN(1000), 500 + rnd.IntN([]int{3000, 20000, 20000}[rnd.IntN(3)]), v}})
	}
	return all
}

// TestEveryCut gives the seeds each layout in turn, or SIM_LAYOUT. Sixteen seeds of a layout are a round, which
// has every combination of cuts once. Runs alternate between one site and three, and between the model's
// events and the relay.
func TestEveryCut(t *testing.T) {
	const perRun = 4
	if !isSet("SIM_SEEDS") {
		t.Skip("make simulate-cuts runs it")
	}
	names := slices.Sorted(maps.Keys(layouts))
	if chosen := listed(t, "SIM_LAYOUT", names); len(chosen) > 0 {
		names = chosen
	}
	runSeeds(t, 1, func(_ *testing.T, seed uint64, _ *tally.Tally) Options {
		o, run := layouts[names[seed%uint64(len(names))]], seed/uint64(len(names))
		round, part := run/(Cuts/perRun), run%(Cuts/perRun)
		variants := rand.New(rand.NewPCG(round, 3)).Perm(Cuts)[part*perRun:][:perRun]
		o.Seed, o.Strict = seed, true
		o.Relay = round%2 == 1 && o.Protocol == ""
		o.Delay = time.Duration((run+round/2)%2) * betweenSites
		o.Episodes = cutEpisodes(rand.New(rand.NewPCG(seed, 4)), variants)
		return o
	})
}

func TestLeadershipPlacement(t *testing.T) {
	const bridge = 1<<0 | 1<<3 // the leader loses the next node and the switch
	for name, c := range short.FirstNamed(map[string]struct {
		o    Options
		want string
	}{
		"the leader loses its path to the switch": {Options{Episodes: []Episode{{{Cut, 0, 0, 15000, bridge}}}}, "hot standby has the missing events"},
		"through a witness":                       {Options{Witness: true, Episodes: []Episode{{{Cut, 0, 0, 15000, bridge}}}}, "next=n3"},
		"to the node that reaches both others":    {Options{Episodes: []Episode{{{Cut, 0, 0, 15000, 1}}}}, "reaches more members without a detour"},
		"to the switch's site":                    {Options{Delay: 15 * time.Millisecond, Episodes: []Episode{{{Transfer, 1, 0, 100, 0}, {Latency, 2, 100, 45000, 0}}}}, "closer to the switches"},
		"an island forms and heals":               {Options{Island: true, Episodes: []Episode{{{Partition, 0, 0, 15000, 0}}}}, "an island formed or healed"},
		"an island serves Asterisk":               {Options{Protocol: Asterisk, Island: true, With: []ClientKind{AppClient, Router}, Episodes: []Episode{{{Partition, 0, 0, 15000, 0}}}}, "an island formed or healed"},
		"an island serves FreeSWITCH":             {Options{Protocol: FreeSWITCH, Island: true, With: []ClientKind{AppClient}, Episodes: []Episode{{{Partition, 0, 0, 15000, 0}}}}, "an island formed or healed"},
		"a firewall forgets its connections":      {Options{Delay: 15 * time.Millisecond, Episodes: []Episode{{{Firewall, 0, 0, 15000, 0}}}}, "replacing silent connections"},
	}) {
		t.Run(name, func(t *testing.T) {
			c.o.Seed, c.o.Strict = 1, true
			if r := mustHold(t, c.o); !strings.Contains(strings.Join(r.History[r.LastEpisode:], "\n"), c.want) {
				t.Errorf("no node logged %q", c.want)
			}
		})
	}
}

// The line between the leader and a follower is cut. A detour serves that follower, so a move of leadership
// would cause a gap for nothing.
func TestLeaderStaysIfEndingADetourCostsAGap(t *testing.T) {
	for _, trait := range short.Or([]Trait{OneMonitor}, []Trait{OneMonitor, OneAssociation, Cold}) {
		t.Run(string(trait), func(t *testing.T) {
			healsSoon := Episode{{Cut, 0, 0, 1800, 1}, {Nothing, 0, 0, 15000, 0}}
			lasts := Episode{{Cut, 0, 0, 20000, 1}}
			r := mustHold(t, Options{Seed: 1, Traits: []Trait{trait}, Episodes: []Episode{healsSoon, lasts}})
			if r.Gaps > 0 || r.Failovers > 0 {
				t.Errorf("the cuts caused %d gaps and %d new terms, want none", r.Gaps, r.Failovers)
			}
			if !strings.Contains(lastEpisode(r), "connecting through another node") {
				t.Error("no node took a detour")
			}
		})
	}
}

// The leader's path returns just after it has closed its link. Only a standby that it reaches
// through the witness has the events.
func TestPathReturnsAfterTheLinkIsClosed(t *testing.T) {
	short.Skip(t)
	const leaderAndWitness = 1<<0 | 1<<3 | 1<<5
	var episodes []Episode
	for lasts := 1500; lasts <= 2300; lasts += 200 {
		episodes = append(episodes, Episode{{Cut, 0, 425, lasts, leaderAndWitness}})
	}
	mustHold(t, Options{Seed: 27, Strict: true, Relay: true, Witness: true, Delay: 15 * time.Millisecond, Episodes: episodes})
}

// Short cuts inflate the round trips that are known of the leader's tunnel. Then it loses the tunnel,
// and must neither keep it for long nor hand over as if it still worked.
func TestDeadTunnelAfterShortCuts(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 70, Strict: true, Island: true, Episodes: []Episode{
		{{Cut, 0, 573, 19839, 46}}, {{Transfer, 1, 0, 100, 0}}, {{Cut, 0, 663, 1657, 61}}, {{Cut, 0, 841, 1534, 42}}, {{Cut, 0, 309, 8005, 2}},
	}})
}

// A standby's flows are out of step shortly before the leader loses the switch: it is young, or all
// links were silent.
func TestCutSoonAfterAMismatch(t *testing.T) {
	short.Skip(t)
	for seed, episodes := range map[uint64][]Episode{
		117: {{{Cut, 0, 250, 4118, 49}}, {{Cut, 0, 909, 4169, 29}}},
		81:  {{{Cut, 0, 246, 2123, 50}}, {{Cut, 0, 382, 19949, 34}}, {{Transfer, 0, 0, 100, 0}}, {{Cut, 0, 279, 13826, 58}}, {{Cut, 0, 776, 2821, 9}}},
	} {
		o := Options{Seed: seed, Strict: true, Relay: true, Episodes: episodes}
		if seed == 81 {
			o.Delay = 15 * time.Millisecond
		}
		mustHold(t, o)
	}
}

// The kind's bound on the gap applies, and no event may be lost.
func TestSilentLinkIsLeftForALiveSpare(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Strict: true, Relay: true, Episodes: []Episode{{{LinkMute, 0, 0, 10000, 0}}}})
	if !strings.Contains(strings.Join(r.History[r.LastEpisode:], "\n"), "but does on another") || r.Failovers > 0 || r.Needless > 0 {
		t.Errorf("the link was not closed as dead, or there were %d elections and %d needless messagesLost", r.Failovers, r.Needless)
	}
}

// A BER association ends with a release request, for whose response a dead path must not wait.
func TestSilentLinkIsLeftWithoutARelease(t *testing.T) {
	short.Skip(t)
	for name, o := range map[string]Options{"BER": {Protocol: BER}, "explicit": {Settings: `association = "explicit"`}} {
		t.Run(name, func(t *testing.T) {
			o.Strict, o.Relay, o.Episodes = true, true, []Episode{{{LinkMute, 0, 0, 10000, 0}}}
			var gap time.Duration
			for o.Seed = 1; gap == 0 && o.Seed <= 30; o.Seed++ { // the silent link may be the spare
				gap = mustHold(t, o).LongestPause[LinkMute]
			}
			if gap == 0 || gap > 2200*time.Millisecond {
				t.Errorf("events paused for %s, want a pause of up to 2.2 s", gap)
			}
		})
	}
}

// The oracle requires messagesLost for any loss without a quorum.
func TestOnlyGapsAreReported(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Strict: true, Episodes: []Episode{{{Crash, 0, 0, 500, 0}}, {{Transfer, 1, 0, 100, 0}}, {{Outage, 0, 0, 5000, 0}}}})
	const line = "messagesLost sent to a client"
	if before, after := strings.Join(r.History[:r.LastEpisode], "\n"), strings.Join(r.History[r.LastEpisode:], "\n"); strings.Contains(before, line) || strings.Count(after, line) != 1 {
		t.Errorf("messagesLost was sent %d times before the outage and %d times after it", strings.Count(before, line), strings.Count(after, line))
	}
}

// The followers are a witness and a drained node, so leadership stays with the node that needs the tunnel.
func TestBroadWorksKeepsItsChannelsThroughATunnel(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Protocol: BroadWorks, Witness: true, Episodes: []Episode{{{Drain, 1, 0, 30000, 0}, {SwitchCut, 0, 500, 29000, 0}}}})
	_, tunnelled, found := strings.Cut(lastEpisode(r), "tunnelling the link through another node")
	if failures := strings.Count(tunnelled, "event channel error"); !found || failures > 0 {
		t.Errorf("there is a tunnel: %t; its event channels had %d errors", found, failures)
	}
}

// The leader receives nothing from its peers, although they hear it resign. Its standby channel would hold
// a share of the events for longer than its successor waits for their causes.
func TestSuccessorDeletesThePartitionedLeadersStandbyChannel(t *testing.T) {
	const terminatesChannels = 5
	r := mustHold(t, Options{Seed: 1, Protocol: BroadWorks, Control: true, Episodes: []Episode{
		{{OneWay, 0, 60, 3400, 0}, {ChannelFault, 0, 95, 800, terminatesChannels}},
	}})
	if history := lastEpisode(r); !strings.Contains(history, "deleted a silent node's event channel") {
		t.Errorf("the channel was not deleted:\n%s", history)
	}
}
