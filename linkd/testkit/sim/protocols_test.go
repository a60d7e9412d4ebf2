package sim

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// directedProtocols are those of the directed tests. FreeSWITCH shares most of its driver with Asterisk,
// so it is among them only if SIM_PROTOCOL names it.
func directedProtocols() []Protocol {
	return slices.DeleteFunc(Protocols(), func(p Protocol) bool { return p == FreeSWITCH && os.Getenv("SIM_PROTOCOL") != string(p) })
}

// Each kind of switch meets single failures of the leader and an outage, with every kind of client.
// The partition lasts until the old leader has tried to open another BroadWorks channel.
func TestEveryProtocolAndClient(t *testing.T) {
	episodes := []Episode{
		{{Crash, 0, 700, 500, 0}}, {{Partition, 0, 700, 6000, 0}}, {{SwitchCut, 0, 700, 3000, 0}}, {{Bandwidth, 0, 0, 2000, 2}}, {{Outage, 0, 700, 2000, 0}},
	}
	for _, p := range short.First(directedProtocols()) {
		t.Run(string(p), func(t *testing.T) {
			r := mustHold(t, Options{Seed: uint64(setting(t, "SIM_SEED", 1)), Protocol: p, With: ClientKinds(), Control: true, Hurried: true, Episodes: episodes})
			if protocols[p].noRoutes {
				r.Routed = -1
			}
			if counts := []int{r.Events, r.ClientEvents, r.CiscoEvents, r.AppEvents, r.Responses, r.Steps, r.Routed, r.Votes, r.Controlled}; slices.Contains(counts, 0) {
				t.Errorf("a check compared nothing: events of four clients, responses, steps, callers, votes and the control node's messages are %v", counts)
			}
		})
	}
}

// Between any two steps of a consultation the leader restarts and leads again. Callers wait for the
// router meanwhile. CSTA switches keep both dialogues themselves.
func TestComebackAtEachStepOfADialogue(t *testing.T) {
	short.Skip(t)
	const steps = 7 // of the first two consultations
	var episodes []Episode
	for i := range steps + 2 {
		episodes = append(episodes, Episode{{Comeback, 0, 0, 100, i}})
	}
	for _, p := range slices.DeleteFunc(directedProtocols(), func(p Protocol) bool { return protocols[p].csta }) {
		t.Run(string(p), func(t *testing.T) {
			r := mustHold(t, Options{Seed: 4 * uint64(setting(t, "SIM_SEED", 1)), Protocol: p, With: []ClientKind{Desk, Router}, Stepwise: true, Episodes: episodes})
			if r.Steps < steps || r.Routed == 0 && !protocols[p].noRoutes {
				t.Errorf("%d steps had their effect, want %d; %d callers were routed", r.Steps, steps, r.Routed)
			}
		})
	}
}

func TestTwoSwitches(t *testing.T) {
	short.Skip(t)
	episodes := []Episode{{{Crash, 0, 700, 500, 0}}, {{Transfer, 1, 700, 100, 0}}, {{Isolation, 0, 700, 3000, 0}}}
	for _, pair := range [][2]Protocol{{XML, Asterisk}, {BroadWorks, BER}} {
		if r := mustHold(t, Options{Seed: uint64(setting(t, "SIM_SEED", 1)), Protocol: pair[0], Second: pair[1], Episodes: episodes}); r.Events == 0 {
			t.Errorf("%v: nothing was compared", pair)
		}
	}
}

// The leader writes a request to a link that carries nothing. The events of that time are not lost.
func TestLeaderLosesItsPathToTheSwitch(t *testing.T) {
	short.Skip(t)
	for _, p := range []Protocol{XML, Asterisk, BroadWorks} {
		r := mustHold(t, Options{Seed: uint64(setting(t, "SIM_SEED", 1)), Protocol: p, Episodes: []Episode{{{SwitchCut, 0, 0, 20000, 0}}}})
		if p == XML && r.Unknown == 0 { // on the others the client leaves before the responses
			t.Errorf("%s: none of %d responses left the outcome open", p, r.Responses)
		}
	}
}

// The leader is on the second link. Its restarted successor claims the first, which has carried nothing since
// before some callers arrived.
func TestRouteSelectOnASilentLinkIsSentAgain(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 1, Protocol: Asterisk, With: []ClientKind{Router}, Traits: []Trait{TwoLinks}, Hurried: true, Episodes: []Episode{
		{{LinkDrop, 0, 0, 100, 0}, {Restart, 1, 100, 100, 0}, {LinkMute, 0, 2000, 4500, 0}, {Transfer, 1, 3000, 100, 0}},
	}})
}

// The second link responds, but has sent no events since before some callers arrived. Then the first one fails.
func TestRouteSelectOnALinkWithoutEventsIsSentAgain(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{Seed: 1, Protocol: Asterisk, With: []ClientKind{Router}, Traits: []Trait{Sites}, Episodes: []Episode{
		{{LinkStopsEvents, 0, 0, 12000, 1}, {LinkDrop, 0, 1900, 100, 0}},
	}})
	if r.Routed == 0 {
		t.Error("no caller was routed")
	}
}

// The leader reconnects before the loss of its link is committed, but only the standbys have overlapped it.
func TestResetAMIConnectionLeavesNoGap(t *testing.T) {
	short.Skip(t)
	reset := Episode{{LinkReset, 0, 0, 100, 0}}
	for _, delay := range []time.Duration{0, 5 * time.Millisecond} {
		mustHold(t, Options{Seed: 1, Protocol: Asterisk, Delay: delay, Episodes: []Episode{reset, reset, reset}})
	}
}

// The leader's AMI connection falls silent, and leadership moves to a node that connects after that.
func TestSilentAMIConnectionOverlapsNoLaterOne(t *testing.T) {
	short.Skip(t)
	t.Run("another standby has the events", func(t *testing.T) {
		r := mustHold(t, Options{Seed: 1, Protocol: Asterisk, Nodes: 5, Episodes: []Episode{
			{{Restart, 1, 0, 1500, 0}, {SwitchCut, 0, 500, 4500, 0}, {Transfer, 1, 3500, 100, 0}},
		}})
		if r.Resynced+r.Needless != 0 {
			t.Errorf("the client received messagesLost:\n%s", strings.Join(r.History[r.LastEpisode:], "\n"))
		}
	})
	t.Run("no node has them", func(t *testing.T) {
		r := mustHold(t, Options{Seed: 1, Protocol: Asterisk, Trace: true, Episodes: []Episode{
			{{SwitchCut, 0, 0, 9000, 0}, {Restart, 1, 100, 100, 0}, {Restart, 2, 1800, 100, 0}, {Transfer, 1, 3800, 100, 0}},
		}})
		history := strings.Join(r.History[r.LastEpisode:], "\n")
		for device := 1000; device < 1000+agents; device++ {
			if !strings.Contains(history, fmt.Sprintf("the events of device %d had a gap", device)) {
				t.Errorf("no gap was reported for device %d", device)
			}
		}
	})
}

// A firewall forgets the connections to an XSP, which still sends events on the leader's old channel.
func TestReopenedBroadWorksChannelReceivesAllEvents(t *testing.T) {
	short.Skip(t)
	episodes := slices.Repeat([]Episode{{{LinkMute, 0, 520, 15000, 0}}}, 2)
	r := mustHold(t, Options{Seed: 3, Protocol: BroadWorks, Brief: true, Episodes: episodes})
	if logged(r, "priority=1 reason") == 0 {
		t.Error("the leader lost no channel")
	}
}
