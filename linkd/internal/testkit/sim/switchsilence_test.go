package sim

import (
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// onEachSwitch runs the cases that a protocol supports.
func onEachSwitch(t *testing.T, cases map[string]Options, check func(*testing.T, Options, Result)) {
	for _, p := range short.Or([]Protocol{Asterisk}, []Protocol{XML, Asterisk, FreeSWITCH}) {
		for name, o := range short.FirstNamed(cases) {
			if len(p.Supported(o.Traits)) < len(o.Traits) {
				continue
			}
			t.Run(string(p)+"/"+name, func(t *testing.T) {
				o.Seed, o.Protocol, o.Brief = uint64(setting(t, "SIM_SEED", 1)), p, true
				check(t, o, mustHold(t, o))
			})
		}
	}
}

func TestSilentSwitchCostsNoEvent(t *testing.T) {
	pause := Fault{SwitchPause, 0, 300, 12000, 0}
	outage := func(ms, variant int) Episode { return Episode{{SwitchUnreachable, 0, 300, ms, variant}} }
	brief := []Episode{{pause}, outage(5500, 0), outage(3500, 2), outage(14000, 3)}
	long := []Episode{{pause}, outage(7000, 0), outage(14000, 0), outage(14000, 2)}
	failovers := []Episode{
		{pause, {Crash, 0, 3000, 2000, 0}}, {pause, {Isolation, 0, 600, 15000, 0}}, {pause, {Transfer, 1, 4000, 100, 0}},
		append(outage(8000, 0), Fault{Crash, 0, 7000, 500, 0}),
	}
	onEachSwitch(t, map[string]Options{
		"cold":              {Episodes: brief, Traits: []Trait{Cold, TwoLinks}},
		"warm":              {Episodes: brief, Traits: []Trait{Warm, TwoLinks}},
		"one node":          {Episodes: brief, Nodes: 1},
		"one link":          {Episodes: long},
		"sites":             {Episodes: long, Traits: []Trait{Sites}, Delay: betweenSites},
		"servers":           {Episodes: long, Traits: []Trait{Servers}},
		"failovers":         {Episodes: failovers},
		"failovers, sites":  {Episodes: failovers, Traits: []Trait{Sites}},
		"failovers, server": {Episodes: failovers, Traits: []Trait{Servers}},
	}, func(t *testing.T, _ Options, r Result) {
		if r.Gaps+r.Resynced+r.Needless > 0 {
			t.Errorf("%d gaps, %d losses, %d needless reports", r.Gaps, r.Resynced, r.Needless)
		}
	})
}

func TestDeadConnectionIsReplacedInItsTime(t *testing.T) {
	onEachSwitch(t, map[string]Options{
		"cold, second server": {Episodes: onTheLeader(ServerSilent, 35000, 1), Traits: []Trait{Cold, TwoLinks}},
		"cold, tunnel":        {Episodes: onTheLeader(SwitchCut, 35000, 1), Traits: []Trait{Cold}},
		"cold, same server":   {Episodes: onTheLeader(LinkMute, 35000, 1), Traits: []Trait{Cold}},
		"hot, second server":  {Episodes: onTheLeader(ServerSilent, 10000, 1), Traits: []Trait{TwoLinks}},
		"one node":            {Episodes: onTheLeader(ServerSilent, 10000, 1), Traits: []Trait{TwoLinks}, Nodes: 1},
	}, func(t *testing.T, o Options, r Result) {
		limit := 7500 * time.Millisecond // a heartbeat, its tolerance, and a failed dial
		if o.Protocol == XML && o.has(Cold) {
			limit = 33 * time.Second
		}
		times := timesToClaim(t, r)
		t.Log(times)
		if len(times) != 1 || times[0] > limit {
			t.Errorf("want one claim within %v", limit)
		}
	})
}

// A MonitorStart or a snapshot that times out in a pause is only late. Its retry must start no second monitor,
// and the gap's report must follow its repair.
func TestPauseDuringAResyncRepairsEachDeviceOnce(t *testing.T) {
	o := Options{Seed: 1, Traits: []Trait{Warm}, Settings: "resync_rate = 4", Brief: true}
	o.Switch = func(s *switchsim.Options) { s.Rate, s.Speed = 4, 8 }
	for at := 900; at < 2100; at += 300 {
		o.Episodes = append(o.Episodes, Episode{{Isolation, 0, 0, 3000, 0}, {SwitchPause, 0, at, 9000, 0}})
	}
	mustHold(t, o)
}
