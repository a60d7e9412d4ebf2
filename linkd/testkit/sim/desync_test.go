package sim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// These episodes put a client out of step in ways that random faults reach rarely or never.

const firstCaller, secondCaller = "+15550000001", "+15550000002"

// shortOutage leaves the switch unmonitored from 1 s to at least 4 s.
var shortOutage = []Episode{{{Outage, 0, 1000, 3000, 0}}}

func moves(all ...model.Move) []model.Move { return all }

func act(device, action string) model.Move { return model.Move{Action: action, Device: device} }

func actOn(device, action, to string) model.Move {
	return model.Move{Action: action, Device: device, To: to}
}

func callIn(caller, to string) model.Move { return actOn(caller, "inbound", to) }

func lastEpisode(r Result) string { return strings.Join(r.History[r.LastEpisode:], "\n") }

// mustHoldInBothModes runs with the call model's events and with the relay.
func mustHoldInBothModes(t *testing.T, o Options) {
	for _, o.Relay = range short.First([]bool{false, true}) {
		t.Run(fmt.Sprint("relay ", o.Relay), func(t *testing.T) { mustHold(t, o) })
	}
}

func TestMonitorRestartedAfterItExpiredIsReported(t *testing.T) {
	mustHold(t, Options{Seed: 1, Clients: []Client{{"any", Tardy}}, Episodes: []Episode{{{Reconnect, 0, 0, 100, 0}}}, Script: []Cue{
		{At: 10000, Moves: moves(callIn(firstCaller, stationC), act(stationC, "clear"))},
	}})
}

// The old leader's monitors end before the switch accepts the new leader's.
func TestSwitchoverWithRefusedMonitorsIsReported(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Traits: []Trait{Warm, OneMonitor}, Episodes: []Episode{{{Transfer, 1, 0, 100, 0}}}})
	if r.Resynced+r.Needless == 0 {
		t.Error("the client received no messagesLost")
	}
}

// The seed selects the lag of the late monitors: 0.5 s, then 1.5 s.
func TestHotStandbyPairsTheEventsOfLateMonitors(t *testing.T) {
	short.Skip(t)
	for _, seed := range []uint64{1, 6} {
		r := mustHold(t, Options{Seed: seed, Strict: true, Relay: true, Traits: []Trait{LateMonitors}, Episodes: []Episode{
			{{LinkDrop, 0, 0, 100, 0}}, {{LinkDrop, 0, 0, 100, 1}},
		}})
		if r.Promised != 2 {
			t.Errorf("seed %d: status promised to survive %d faults, want 2", seed, r.Promised)
		}
	}
}

func TestCallIDReusedBetweenSnapshotsAddsNoParty(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 1, Traits: []Trait{LowestIDs, NoLinkage}, Episodes: shortOutage, Script: []Cue{
		{Moves: moves(callIn(firstCaller, stationA), act(stationA, "answer"))},
		{At: 1000, Before: "SnapshotCall", Device: stationA, Moves: moves(act(stationA, "clear"), callIn(secondCaller, stationB))},
	}})
}

// The switch keeps its links, and counts its calls from 1 again.
func TestCallIDReusedAfterASwitchRestartIsANewCall(t *testing.T) {
	short.Skip(t)
	mustHoldInBothModes(t, Options{Seed: 1, Traits: []Trait{CountedIDs, NoLinkage}, Episodes: []Episode{{{SwitchRestart, 0, 1000, 2000, 1}}}, Script: []Cue{
		{Moves: moves(callIn(firstCaller, stationA), act(stationA, "answer"))},
		{At: 900, Before: "MonitorStart", Device: "1000", Moves: moves(callIn(secondCaller, stationB))},
		{Before: "SnapshotDevice", Device: stationA, Moves: moves(act(stationB, "answer"))},
	}})
}

// The gap hides a Delivered and an AgentLoggedOn.
func TestEventsBeforeTheSnapshotFollowReconstructedOnes(t *testing.T) {
	short.Skip(t)
	agent := func(state string) model.Move {
		return model.Move{Action: "agent", Device: stationB, State: state}
	}
	mustHoldInBothModes(t, Options{Seed: 1, Episodes: shortOutage, Script: []Cue{
		{At: 2000, Moves: moves(callIn(firstCaller, stationA), agent("loggedOn"))},
		{Before: "SnapshotDevice", Device: stationA, Moves: moves(act(stationA, "answer"), agent("ready"))},
	}})
}

// The resync is slow, and reaches the device with the call last. Held and Retrieved are lost.
func TestOneMessagesLostFollowsTheLastRepair(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Settings: "resync_rate = 5", Episodes: shortOutage, Script: []Cue{
		{At: 2000, Moves: moves(callIn(firstCaller, stationC), act(stationC, "answer"), act(stationC, "hold"), act(stationC, "retrieve"))},
	}})
	if n := strings.Count(lastEpisode(r), "messagesLost sent to a client"); n != 1 {
		t.Errorf("messagesLost was sent %d times:\n%s", n, lastEpisode(r))
	}
}

// Latency steers the client to n2, which is partitioned before the call ends. The island starts from
// a state without the call.
func TestIslandClearsACallWhoseEndTheClientMissed(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 1, Island: true, Episodes: []Episode{{
		{Latency, 0, 0, 1000, 50}, {Latency, 2, 0, 1000, 50}, {Reconnect, 0, 100, 100, 0}, {Partition, 1, 2000, 10000, 0}, {Partition, 2, 2200, 10000, 0},
	}}, Script: []Cue{
		{At: 1500, Moves: moves(callIn(firstCaller, stationA))},
		{At: 2100, Moves: moves(act(stationA, "clear"))},
	}})
}

// A party leaves during a gap, and a conference omits it before its snapshot. The judge would accept
// the omission as the end of the connection, so the test reads the feed.
func TestPartyThatAConferenceOmitsIsCleared(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Trace: true, Episodes: shortOutage, Script: []Cue{
		{Moves: moves(callIn(firstCaller, stationA), act(stationA, "answer"), actOn(stationA, "join", stationC))},
		{Moves: moves(actOn(stationA, "consult", stationB), act(stationB, "answer"))},
		{At: 2000, Moves: moves(act(stationC, "clear"))},
		{Before: "MonitorStart", Device: stationC, Moves: moves(act(stationA, "conference"))},
	}})
	if !strings.Contains(lastEpisode(r), "FEED CONNECTION_CLEARED 1/"+stationC) {
		t.Errorf("the connection of %s was not cleared:\n%s", stationC, lastEpisode(r))
	}
}

// The run settles only if the active link has all its monitors again.
func TestActiveLinkHasPriorityForMonitors(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 1, Traits: []Trait{FewMonitors}, Episodes: []Episode{{{LinkReset, 0, 0, 100, 0}}}})
	mustHold(t, Options{Seed: 1, Traits: []Trait{OneMonitor}, Episodes: []Episode{{{SwitchRestart, 0, 0, 1000, 0}}}})
}

// The leader gives up its term while the snapshots of a gap are under way.
func TestSuccessorRepairsTheGapOfAHaltedResync(t *testing.T) {
	short.Skip(t)
	for at := 400; at < 1600; at += 300 {
		r := mustHold(t, Options{Seed: 1, Traits: []Trait{Warm, Relayed}, Trace: true, Episodes: []Episode{
			{{Bandwidth, 0, 0, 8000, 1}, {LinkReset, 0, 10, 100, 0}, {Transfer, 1, at, 100, 0}},
		}})
		if logged(r, "the switch returned no snapshot") > 0 {
			t.Errorf("after a switchover at %d ms, a gap ended without its repair", at)
		}
	}
}
