package sim

import (
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

var impairments = []Kind{SlowFollower, SlowFollower, CutLine, LinkRefuses}

// drawImpaired returns a run on three sites in which each episode loses a node or site during an impairment.
func drawImpaired(t *testing.T, seed uint64, p Protocol, episodes int) Options {
	o := drawSingleFaults(t, seed, p, 0)
	o.Traits = slices.DeleteFunc(o.Traits, func(trait Trait) bool { return trait == Sites || trait == Edge })
	o.Traits = append(o.Traits, Sites)
	o.Brief, o.Witness = true, seed%2 == 0
	from := slices.Clone(impairments)
	if names := os.Getenv("SIM_KINDS"); names != "" {
		from = slices.DeleteFunc(from, func(k Kind) bool { return !slices.Contains(strings.Fields(names), string(k)) })
	}
	if o.Witness = o.Witness || slices.Equal(from, []Kind{CutLine}); !o.Witness {
		from = slices.DeleteFunc(from, func(k Kind) bool { return k == CutLine })
	}
	losses := []Kind{Crash, Isolation, SiteReset, SiteSilent, SiteSilent}
	rnd := rand.New(rand.NewPCG(seed, 9))
	for range episodes {
		impairment := Fault{Kind: from[rnd.IntN(len(from))], Node: 1 + rnd.IntN(2), At: 300, Variant: rnd.IntN(100)}
		loss := Fault{Kind: losses[rnd.IntN(len(losses))], For: 2000 + rnd.IntN(10000), Variant: rnd.IntN(100)}
		loss.At = impairment.At + 100 + rnd.IntN(4000)
		if rnd.IntN(4) == 0 {
			loss.At += int(settledImpairment.Milliseconds())
		}
		if rnd.IntN(3) == 0 {
			loss.Node = 1 + rnd.IntN(2)
		}
		impairment.For = loss.At + loss.For + rnd.IntN(2000)
		o.Episodes = append(o.Episodes, Episode{impairment, loss})
	}
	return o
}

// TestLossDuringAnImpairment injects an impairment and a loss in each episode.
func TestLossDuringAnImpairment(t *testing.T) {
	if !isSet("SIM_SEEDS") {
		t.Skip("make simulate-impairments runs it")
	}
	runSeeds(t, 1, func(t *testing.T, seed uint64, _ *tally.Tally) Options {
		return drawImpaired(t, seed, protocolOf(t, seed), setting(t, "SIM_EPISODES", 10))
	})
}

// Either follower may be the one whose standby outlives the leader's site.
func TestLostSiteBesideASlowFollowerLosesNothing(t *testing.T) {
	const sync700ms, sync1s = 6, 7 // see followerSync
	for name, test := range short.FirstNamed(map[string]struct {
		witness       bool
		node, variant int
	}{
		"first follower":            {node: 1, variant: sync700ms},
		"second follower":           {node: 2, variant: sync1s},
		"beside a witness":          {witness: true, node: 1, variant: sync1s},
		"second, or is the witness": {witness: true, node: 2, variant: sync1s},
	}) {
		t.Run(name, func(t *testing.T) {
			r := mustHold(t, Options{Seed: 1, Traits: []Trait{Sites}, Witness: test.witness, Delay: 15 * time.Millisecond, Episodes: []Episode{
				{{Nothing, 0, 0, 35000, 0}}, // leadership moves to the site of the preferred link
				{{SlowFollower, test.node, 0, 50000, test.variant}, {SiteSilent, 0, 16000, 34000, 0}},
			}})
			if r.Promised != 2 || logged(r, "would delay them") != 1 {
				t.Errorf("status made %d promises and warned of a delay %d times, want 2 and 1", r.Promised, logged(r, "would delay them"))
			}
		})
	}
}

func TestCutLineBesideAWitnessIsDetoured(t *testing.T) {
	short.Skip(t)
	r := mustHold(t, Options{
		Seed: 2, Traits: []Trait{Sites}, Witness: true, Delay: 15 * time.Millisecond, Control: true, With: []ClientKind{AppClient},
		Episodes: []Episode{{{CutLine, 0, 500, 20000, 0}}},
	})
	if r.Failovers > 0 || logged(r, "connecting through another node") == 0 || logged(r, "isolated") > 0 {
		t.Errorf("%d elections, %d detours and %d isolated nodes; want only detours", r.Failovers, logged(r, "connecting through another node"), logged(r, "isolated"))
	}
}

// Leadership moves to a node whose standby has just stopped receiving events, before its heartbeat shows that.
func TestSwitchoverDoesNotClaimALinkThatHasJustBegunToRefuse(t *testing.T) {
	short.Skip(t)
	var episodes []Episode
	for link := range 2 {
		for node := 1; node <= 2; node++ {
			episodes = append(episodes, Episode{{LinkRefuses, 0, 0, 4000, link}, {Transfer, node, 800, 100, 0}})
		}
	}
	r := mustHold(t, Options{Seed: 21, Protocol: Asterisk, Traits: []Trait{Sites}, Delay: 15 * time.Millisecond, Episodes: episodes})
	if r.Resynced+r.Needless > 0 {
		t.Errorf("the client received messagesLost in %d episodes", r.Resynced+r.Needless)
	}
	for i, history := range strings.Split(strings.Join(r.History, "\n"), "FAULT link-refuses")[1:] {
		during, _, _ := strings.Cut(history, "END link-refuses")
		refusing := []string{"a", "b"}[episodes[i][0].Variant]
		if strings.Contains(during, "link claimed: link="+refusing) {
			t.Errorf("episode %d: link %s was claimed while it refused work", i+1, refusing)
		}
	}
}

// The new leader selects a link while the switch pauses, and learns only afterwards which one has lost its monitors.
func TestFailoverInAPauseLeavesALinkThatRefuses(t *testing.T) {
	for link := range 2 {
		r := mustHold(t, Options{Seed: 1, Traits: []Trait{TwoLinks}, Episodes: []Episode{
			{{SwitchPause, 0, 0, 4400, 0}, {LinkRefuses, 0, 100, 2000, link}, {Crash, 0, 2500, 4000, 0}},
		}})
		if r.Resynced+r.Needless > 0 {
			t.Errorf("link %d refused work, and the client received messagesLost", link)
		}
	}
}

// A refusal of everything does not show that the caller has left, so the next link sends the selection again.
func TestRouteSelectionOutlivesARefusingLink(t *testing.T) {
	short.Skip(t)
	var episodes []Episode
	for i := range 6 {
		episodes = append(episodes, Episode{{LinkRefuses, 0, 3000 + 250*i, 4000, i}})
	}
	r := mustHold(t, Options{Seed: 2, Protocol: Asterisk, Traits: []Trait{Sites}, Brief: true, With: []ClientKind{Router}, Episodes: episodes})
	if r.Routed == 0 {
		t.Error("no caller was routed")
	}
}

// Either XSP may be reached first, while the dead channel is at the other.
func TestTunnelledLinkDeletesTheChannelAtAnotherXSP(t *testing.T) {
	short.Skip(t)
	episodes := slices.Repeat([]Episode{{{SwitchCut, 0, 772, 15000, 0}}}, 2)
	r := mustHold(t, Options{Seed: 1, Protocol: BroadWorks, Traits: []Trait{TwoLinks}, Brief: true, Episodes: episodes})
	if n := logged(r, "cannot delete a previous leader's event channel"); n > 0 {
		t.Errorf("%d dead channels were left", n)
	}
}

// The lost leader returns while a slow follower still has the only copy of the events.
func TestReturningLeaderCausesNoGap(t *testing.T) {
	short.Skip(t)
	for name, o := range map[string]Options{
		"its draining link was silent": {
			Seed: 2000, Witness: true, Episodes: []Episode{{{SlowFollower, 1, 300, 10766, 39}, {Isolation, 0, 3658, 6025, 19}}},
		},
		"it has just started": {
			Seed: 2001, Protocol: Asterisk, Delay: betweenSites, Episodes: []Episode{{{SlowFollower, 1, 300, 13886, 14}, {SiteSilent, 0, 2026, 10410, 29}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o.Traits, o.Brief = []Trait{Sites}, true
			if r := mustHold(t, o); r.Promised == 0 {
				t.Error("status promised nothing")
			}
		})
	}
}
