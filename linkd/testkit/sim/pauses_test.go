package sim

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// betweenSites is the one-way delay of a 30 ms round trip.
const betweenSites = 15 * time.Millisecond

// onTheLeader returns episodes with one fault each, which meet the heartbeats at different moments.
func onTheLeader(kind Kind, ms, times int) (episodes []Episode) {
	for i := range times {
		episodes = append(episodes, Episode{{kind, 0, 700 + 37*i, ms, i}})
	}
	return episodes
}

// timesToClaim returns the virtual time from each fault to the first claim after it.
func timesToClaim(t *testing.T, r Result) (times []time.Duration) {
	var fault float64
	for _, line := range r.History {
		isFault, isClaim := strings.Contains(line, " FAULT "), strings.Contains(line, "link claimed")
		if !isFault && !isClaim {
			continue
		}
		at, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
		switch {
		case err != nil:
			t.Fatal(err)
		case isFault:
			fault = at
		case fault > 0:
			times = append(times, time.Duration((at-fault)*1000)*time.Millisecond)
			fault = 0
		}
	}
	return times
}

func TestSilentLeaderIsReplacedInItsTime(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range short.FirstNamed(map[string]struct {
		kind        Kind
		o           Options
		least, most time.Duration
	}{
		"absent host":               {Isolation, Options{}, 450 * ms, 620 * ms},
		"absent host, far":          {Isolation, Options{Delay: betweenSites}, 500 * ms, 900 * ms},
		"absent host, warm standby": {Isolation, Options{Traits: []Trait{Warm}}, 900 * ms, 1200 * ms},
		"stalled process":           {ProcessStall, Options{}, 900 * ms, 1200 * ms},
		"lost site":                 {SiteSilent, Options{Traits: []Trait{Sites}, Delay: betweenSites}, 500 * ms, 1200 * ms},
		"lost site, equal links":    {SiteSilent, Options{Seed: 2, Traits: []Trait{Sites}, Delay: betweenSites}, 500 * ms, 1200 * ms},
		"lost site, Asterisk":       {SiteSilent, Options{Traits: []Trait{Sites}, Delay: betweenSites, Protocol: Asterisk}, 500 * ms, 1200 * ms},
	}) {
		t.Run(name, func(t *testing.T) {
			c.o.Seed = max(c.o.Seed, 1)
			c.o.Brief = true
			c.o.Episodes = onTheLeader(c.kind, 3000, setting(t, "SIM_FAULTS", 2))
			times := timesToClaim(t, mustHold(t, c.o))
			t.Log(times)
			if len(times) != len(c.o.Episodes) {
				t.Errorf("%d claims after %d faults", len(times), len(c.o.Episodes))
			}
			for _, took := range times {
				if took < c.least || took > c.most {
					t.Errorf("the link was claimed after %v, want %v to %v", took, c.least, c.most)
				}
			}
		})
	}
}

func TestShortSilenceCausesNoElection(t *testing.T) {
	for name, o := range short.FirstNamed(map[string]Options{
		"host pauses":      {Episodes: onTheLeader(HostPause, 400, 6)},
		"host pauses, far": {Episodes: onTheLeader(HostPause, 400, 6), Delay: betweenSites},
		"process stalls":   {Episodes: onTheLeader(ProcessStall, 600, 6)},
		"packet loss":      {Episodes: onTheLeader(PacketLoss, 30000, 1), Delay: 40 * time.Millisecond},
	}) {
		t.Run(name, func(t *testing.T) {
			o.Seed, o.Brief, o.Hurried = uint64(setting(t, "SIM_SEED", 1)), true, true
			if r := mustHold(t, o); r.Failovers > 0 {
				t.Errorf("%d elections:\n%s", r.Failovers, strings.Join(r.History, "\n"))
			}
		})
	}
}
