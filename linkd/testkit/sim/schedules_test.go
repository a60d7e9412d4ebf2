package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// schedules have each exposed a defect. They are {kind, node, at, for, variant}.
var schedules = map[string][]Episode{
	"pause after winning an election (hashicorp/raft#695)": {
		{{"pause", 1, 0, 8000, 0}, {"transfer", 0, 6500, 100, 1}},
		{{"pause", 2, 0, 8000, 0}, {"transfer", 0, 6500, 100, 1}},
	},
	"drain with a dead voter (hashicorp/raft#696)": {
		{{"crash", 1, 0, 14000, 0}, {"drain", 0, 4000, 8000, 0}},
		{{"crash", 2, 0, 14000, 0}, {"drain", 0, 4000, 8000, 0}},
	},
	"leadership returns over silent connections to a node that has just closed its link": {{
		{"silence", 0, 420, 3297, 95}, {"transfer", 2, 536, 490, 97}, {"transfer", 0, 1256, 100, 7}, {"pause", 0, 1571, 1486, 57},
	}},
	"leadership leaves a node before it has claimed its link, and returns": {{
		{"transfer", 1, 0, 100, 0}, {"transfer", 2, 100, 100, 0}, {"transfer", 1, 2000, 100, 0},
	}},
	"leadership returns to a young standby while the last leader is stalled": {{
		{"pause", 1, 101, 3795, 77}, {"join", 1, 369, 312, 25}, {"join", 1, 482, 4481, 22}, {"transfer", 0, 739, 374, 26},
	}},
	"the leader's link is reset, and it could reconnect at once": {{{"link-reset", 0, 0, 100, 0}}, {{"link-reset", 0, 0, 100, 0}}},
	"the leader's link is reset during a slow leadership transfer": {{
		{"slow-disk", 0, 41, 2542, 6}, {"transfer", 1, 83, 100, 0}, {"link-reset", 0, 629, 100, 0},
	}},
	"the leader's link is reset while it replaces silent connections to the other nodes": {
		{{"silence", 0, 0, 2080, 0}, {"link-reset", 0, 345, 100, 0}}, {{"silence", 0, 0, 2080, 0}, {"link-reset", 0, 100, 100, 0}},
		{{"silence", 0, 0, 2080, 0}, {"link-reset", 0, 220, 100, 0}}, {{"silence", 0, 0, 2080, 0}, {"link-reset", 0, 600, 100, 0}},
	},
	"all nodes fail during a planned switchover": {{{"transfer", 1, 0, 100, 0}, {"outage", 0, 150, 5000, 0}}},
	"flipped bits":                                           {{{"bit-flip", 0, 0, 500, 1}}, {{"bit-flip", 0, 0, 500, 2}}, {{"bit-flip", 1, 0, 500, 3}, {"transfer", 1, 3000, 100, 0}}},
	"the first write of a new disk fails":                    {{{"wipe", 0, 0, 160, 24}, {"full-disk", 0, 100, 1500, 0}, {"torn-write", 0, 1059, 3835, 78}}},
	"a client reconnects while its session is being claimed": {{{"silence", 0, 0, 5000, 0}, {"full-disk", 0, 83, 587, 0}, {"torn-write", 0, 1125, 3899, 0}, {"reconnect", 2, 1622, 100, 0}}},
}

// Without the overlay, the order of goroutines differs from run to run, so each schedule runs several times.
func TestSchedules(t *testing.T) {
	for name, episodes := range short.FirstNamed(schedules) {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(setting(t, "SIM_REPEAT", short.Or(1, 3))) {
				mustHold(t, Options{Seed: 7 + seed, Episodes: episodes, Strict: true})
			}
		})
	}
}

// The old leader has offered a switchover and restarts, and a later leader must not rely on the offer.
func TestOutagesDuringASwitchoverOfFiveNodes(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 370, Nodes: 5, Episodes: []Episode{{
		{"transfer", 3, 0, 6350, 1}, {"outage", 4, 27, 1174, 76}, {"latency", 1, 100, 453, 73}, {"full-disk", 4, 220, 3108, 76},
		{"outage", 2, 744, 10880, 76}, {"restart", 4, 1036, 1679, 92}, {"drain", 3, 1124, 1177, 43}, {"torn-write", 0, 1480, 4539, 17},
	}}})
}

func TestSkippedResyncIsDetected(t *testing.T) {
	short.Skip(t)
	o := Options{Seed: 1, Episodes: []Episode{{{"outage", 0, 0, 10000, 0}}, {{"outage", 0, 0, 10000, 0}}}}
	mustHold(t, o)
	o.Planted = daemon.Faults{SkipResync: true}
	r := simulate(t, o)
	if found := strings.Join(r.Violations, "\n"); r.Injected[Outage] == 0 || !strings.Contains(found, "stuck or missing calls") && !strings.Contains(found, "illegal event") {
		t.Errorf("after %d outages without a resync, the violations are %q", r.Injected[Outage], found)
	}
}

// The leader's path to the switch falls silent, and leadership is transferred before it has noticed.
func TestSwitchoverFromASilentLinkIsReported(t *testing.T) {
	short.Skip(t)
	for seed := range uint64(setting(t, "SIM_REPEAT", 2)) {
		r := mustHold(t, Options{Seed: 1 + seed, Traits: []Trait{Warm}, Episodes: []Episode{{{SwitchCut, 0, 0, 5000, 0}, {Transfer, 1, 1000, 100, 0}}}})
		if r.Resynced+r.Needless == 0 {
			t.Errorf("seed %d: the client received no messagesLost", 1+seed)
		}
	}
}

// The old leader, which is the island's node, offers a switchover and crashes. No node reads the
// switch for 5 s. The latency harms a second node, which waives the bound on the gap.
func TestSwitchoverFromARestartedNodeIsReported(t *testing.T) {
	short.Skip(t)
	for seed := range uint64(setting(t, "SIM_REPEAT", 2)) {
		r := mustHold(t, Options{Seed: 1 + seed, Island: true, Gaps: true, Episodes: []Episode{{{Transfer, 1, 0, 100, 0}, {Crash, 0, 100, 5000, 0}, {Latency, 2, 0, 100, 0}}}})
		if r.Resynced+r.Needless == 0 {
			t.Errorf("seed %d: the client received no messagesLost", 1+seed)
		}
	}
}

// The switch allows one association, and the drained node would keep it as a standby.
func TestDrainedNodeYieldsTheOnlyAssociation(t *testing.T) {
	short.Skip(t)
	for seed := range uint64(setting(t, "SIM_REPEAT", 2)) {
		mustHold(t, Options{Seed: 1 + seed, Traits: []Trait{OneAssociation}, Episodes: []Episode{{{Drain, 0, 0, 50000, 0}}}})
	}
}

// The switch keeps its links, and reports "enabled" twice with no other status in between.
func TestSwitchRestartsTwice(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 1, Episodes: []Episode{{{SwitchRestart, 0, 0, 3000, 1}, {SwitchRestart, 1, 1000, 3000, 1}}}})
}

func TestRejoiningLeaderStaysAMemberUntilItsLinkIsClaimed(t *testing.T) {
	short.Skip(t)
	const slowSwitchover = `monitor_lag = "5s"` // for the silent queue and stations
	r := mustHold(t, Options{Seed: 1, Strict: true, Traits: []Trait{Warm}, Settings: slowSwitchover, Script: []Cue{}, Episodes: []Episode{{{Join, 0, 0, 100, 0}}}})
	history := strings.Join(r.History[r.LastEpisode:], "\n")
	if claimed, removed := strings.Index(history, "link claimed"), strings.Index(history, "setting its data aside"); claimed < 0 || removed < claimed {
		t.Errorf("the old leader was removed before the claim:\n%s", history)
	}
}

// The node beside the switch comes back, and is refused its monitors.
func TestNoMoveForProximityWithoutMonitors(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Strict: true, Delay: 15 * time.Millisecond, Traits: []Trait{TwoMonitors}, Episodes: []Episode{
		{{Crash, 0, 0, 5000, 0}, {Latency, 2, 100, 60000, 0}},
	}})
	if strings.Contains(strings.Join(r.History, "\n"), "closer to the switches") {
		t.Error("leadership moved")
	}
}
