package sim

import (
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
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
	brief := []Episode{{pause}, outage(5500, 0), outage(3500, 2), outage(14000, 3), outage(8000, 0)}
	long := []Episode{{pause}, outage(7000, 0), outage(14000, 0), outage(14000, 2)}
	site := func(node, ms int) Episode { return Episode{{SwitchSiteCut, node, 300, ms, 0}} }
	sites := []Episode{site(0, 19000), site(1, 19000)}
	failovers := []Episode{
		{pause, {Crash, 0, 3000, 2000, 0}}, {pause, {Isolation, 0, 600, 15000, 0}}, {pause, {Transfer, 1, 4000, 100, 0}},
		append(outage(8000, 0), Fault{Crash, 0, 7000, 500, 0}),
		append(outage(11000, 0), Fault{Restart, 0, 500, 2900, 0}, Fault{Transfer, 2, 1150, 100, 0}),
	}
	onEachSwitch(t, map[string]Options{
		"cold":              {Episodes: brief, Traits: []Trait{Cold, TwoLinks}},
		"warm":              {Episodes: brief, Traits: []Trait{Warm, TwoLinks}},
		"cold, long path":   {Episodes: []Episode{outage(18000, 0)}, Traits: []Trait{Cold}, Delay: 24 * time.Millisecond},
		"warm, long path":   {Episodes: []Episode{outage(18000, 0)}, Traits: []Trait{Warm, TwoLinks}, Delay: 24 * time.Millisecond},
		"one node":          {Episodes: brief, Nodes: 1},
		"site":              {Episodes: sites, LongLog: true},
		"site of two links": {Episodes: append(sites, site(0, 45000)), LongLog: true, Traits: []Trait{TwoLinks}, Delay: betweenSites},
		"site of servers":   {Episodes: sites, LongLog: true, Traits: []Trait{Servers}},
		"site, warm":        {Episodes: []Episode{site(0, 19000), site(1, 8000)}, Traits: []Trait{Warm}},
		"one link":          {Episodes: long},
		"sites":             {Episodes: long, Traits: []Trait{Sites}, Delay: betweenSites},
		"servers":           {Episodes: long, Traits: []Trait{Servers}},
		"failovers":         {Episodes: failovers},
		"failovers, sites":  {Episodes: failovers, Traits: []Trait{Sites}},
		"failovers, server": {Episodes: failovers, Traits: []Trait{Servers}},
	}, wantNoGap)
}

// No claim is made during the pause, so the first leader selects its draining link, and is deposed again.
func TestLeadershipThatReturnsInAPauseCostsNoEvent(t *testing.T) {
	episodes := []Episode{{
		{SwitchPause, 0, 300, 8000, 0}, {Transfer, 1, 1500, 100, 0}, {Transfer, 0, 3000, 100, 0}, {Transfer, 1, 4500, 100, 0},
	}}
	onEachSwitch(t, map[string]Options{
		"hot":     {Episodes: episodes},
		"warm":    {Episodes: episodes, Traits: []Trait{Warm}},
		"servers": {Episodes: episodes, Traits: []Trait{Servers}},
	}, wantNoGap)
}

// The figures are those of the manual's table.
func TestLongestOutageOfEachLayoutCostsNoEvent(t *testing.T) {
	short.Skip(t)
	lasting := func(kind Kind, node, seconds int) Episode { return Episode{{kind, node, 300, seconds * 1000, 0}} }
	pause, unreachable := lasting(SwitchPause, 0, 29), lasting(SwitchUnreachable, 0, 25)
	withLeader := func(seconds int) Episode { return lasting(SwitchSiteCut, 0, seconds) }
	withFollower := func(seconds int) Episode { return lasting(SwitchSiteCut, 1, seconds) }
	onEachSwitch(t, map[string]Options{
		"hot":            {Episodes: []Episode{pause, unreachable, withLeader(28), withFollower(55)}, LongLog: true},
		"hot, two links": {Episodes: []Episode{withLeader(55)}, LongLog: true, Traits: []Trait{TwoLinks}},
		"warm":           {Episodes: []Episode{pause, unreachable, withLeader(25), withFollower(25)}, Traits: []Trait{Warm}},
		"cold":           {Episodes: []Episode{pause, unreachable, withFollower(25)}, Traits: []Trait{Cold}},
	}, wantNoGap)
}

// The island's node is next to the switch, so its seventh retransmission comes after 25.4 s whatever the sites' delay.
func TestIslandOutlastsOnlyTheOutageOfAShortPath(t *testing.T) {
	for ms, gaps := range map[int]int{25000: 0, 26300: 1} {
		outage := Episode{{SwitchUnreachable, 0, 300, ms, 0}}
		r := mustHold(t, Options{Seed: 1, Island: true, Delay: 5 * time.Millisecond, Episodes: []Episode{outage}, Brief: true})
		if r.Gaps != gaps {
			t.Errorf("an outage of %d ms caused %d gaps, want %d", ms, r.Gaps, gaps)
		}
	}
}

func TestSwitchThatEndsASilentLinkCausesAListedGap(t *testing.T) {
	for ms, gaps := range map[int]int{12000: 0, 20000: 1} {
		outage := Episode{{SwitchUnreachable, 0, 300, ms, 0}}
		r := mustHold(t, Options{Seed: 1, Traits: []Trait{"hipath-3000"}, Episodes: []Episode{outage}, Brief: true})
		if r.Gaps != gaps {
			t.Errorf("an outage of %d ms caused %d gaps, want %d", ms, r.Gaps, gaps)
		}
	}
}

func wantNoGap(t *testing.T, _ Options, r Result) {
	if r.Gaps+r.Resynced+r.Needless > 0 {
		t.Errorf("%d gaps, %d losses, %d needless reports", r.Gaps, r.Resynced, r.Needless)
	}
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

// The switch is unreachable for a moment, as while routes converge, and the leader is lost meanwhile. Its
// successor opens a connection before the standbys' next retransmission.
func TestBriefOutageBeforeALostLeaderCostsNoEvent(t *testing.T) {
	var episodes []Episode
	for _, ms := range short.Or([]int{1600}, []int{700, 1100, 1500, 1600, 1700, 2500, 3100}) {
		episodes = append(episodes, Episode{{SwitchUnreachable, 0, 0, ms, 0}, {Isolation, 0, 80, 4000, 0}})
	}
	for _, p := range short.Or([]Protocol{XML}, []Protocol{XML, Asterisk, FreeSWITCH}) {
		r := mustHold(t, Options{Seed: uint64(setting(t, "SIM_SEED", 1)), Protocol: p, Traits: []Trait{Sites}, Episodes: episodes, Brief: true})
		if r.Gaps > 0 {
			t.Errorf("%s: %d gaps", p, r.Gaps)
		}
	}
}

// The restarted leader's new connections work for 10 s before the standbys resume. Their carriers' probes have
// timed out by then, so only the servers' own connections show that the switch responds.
func TestServersThatResumeLateKeepTheirEvents(t *testing.T) {
	episode := Episode{{SwitchUnreachable, 0, 0, 15800, 1}, {Isolation, 0, 80, 4000, 0}, {Crash, 0, 3000, 9000, 0}}
	onEachSwitch(t, map[string]Options{"servers": {Episodes: []Episode{episode}, Traits: []Trait{Servers}}}, wantNoGap)
}

// Leadership moves just before a pause, and back during it. The first leader has closed its link by then and cannot
// open another. The third node is drained, so only the second leader's link will have the events.
func TestLeaderWithoutALinkLeavesASilentOneOpen(t *testing.T) {
	episode := Episode{
		{Drain, 1, 0, 15000, 0}, {Transfer, 2, 250, 100, 1}, {SwitchPause, 0, 350, 8000, 0}, {SwitchUnreachable, 0, 1700, 4500, 2},
		{Transfer, 0, 2200, 100, 1},
	}
	onEachSwitch(t, map[string]Options{"one link": {Episodes: []Episode{episode}, Delay: 5 * time.Millisecond}}, wantNoGap)
}

func TestForgottenConnectionIsReplacedWithinSeconds(t *testing.T) {
	forgotten := onTheLeader(SwitchFirewall, 35000, 1)
	onEachSwitch(t, map[string]Options{
		"hot":  {Episodes: forgotten, Traits: []Trait{Sites}, Delay: betweenSites},
		"warm": {Episodes: forgotten, Traits: []Trait{Warm}},
	}, func(t *testing.T, _ Options, r Result) {
		if times := timesToClaim(t, r); len(times) != 1 || times[0] > 8*time.Second || r.Gaps != 1 {
			t.Errorf("claims after %v and %d gaps, want one of each within 8 s", times, r.Gaps)
		}
	})
}

func TestRestartEndsTheWaitForAHostThatWasReset(t *testing.T) {
	const down = 16 * time.Second
	for _, p := range short.Or([]Protocol{Asterisk}, []Protocol{Asterisk, FreeSWITCH}) {
		reset := Episode{{SwitchRestart, 0, 0, int(down.Milliseconds()), 2}}
		r := mustHold(t, Options{Seed: 1, Protocol: p, Traits: []Trait{Restarts}, Episodes: []Episode{reset}, Brief: true})
		if times := timesToClaim(t, r); len(times) != 1 || times[0] > down+4*time.Second {
			t.Errorf("%s: claims after %v, want one within 4 s of the return", p, times)
		}
	}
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

// The switch has acknowledged the probe, and a scout works between two outages. The second one delays the response.
func TestLineThatFlapsAfterAPauseCostsNoEvent(t *testing.T) {
	var episodes []Episode
	for _, at := range []int{0, 250, 500, 750} { // the probes have a rhythm of their own
		episodes = append(episodes, Episode{
			{SwitchPause, 0, at, 2500, 0}, {SwitchUnreachable, 0, at + 2000, 2000, 0}, {SwitchUnreachable, 0, at + 5400, 6000, 0},
		})
	}
	onEachSwitch(t, map[string]Options{"one link": {Episodes: episodes}}, wantNoGap)
}

// Requests expire during the outage. The spare's connection is dead, although it
// seems to cover, so only the active link will have the events.
func TestExpiredRequestDoesNotEndTheLastWorkingLink(t *testing.T) {
	episode := Episode{{SwitchUnreachable, 0, 0, 20000, 0}, {LinkDrop, 0, 500, 25000, 1}}
	for _, p := range short.Or([]Protocol{XML}, []Protocol{XML, Asterisk}) {
		o := Options{Seed: 1, Protocol: p, Nodes: 1, Traits: []Trait{TwoLinks}, Episodes: []Episode{episode}, Brief: true}
		wantNoGap(t, o, mustHold(t, o))
	}
}

// The standby server refuses connections until it takes over, 15 s after the active one has fallen silent.
// Once the silent link has been given up, the selection must not wait for a new attempt on it.
func TestStandbyServerIsUsedSoonAfterItOpens(t *testing.T) {
	const opens = 15 * time.Second
	episodes := []Episode{{{LinkClosed, 0, 0, int(opens.Milliseconds()), 1}, {ServerSilent, 0, 10, 45000, 0}}}
	onEachSwitch(t, map[string]Options{
		"hot":      {Episodes: episodes, Traits: []Trait{Sites}},
		"warm":     {Episodes: episodes, Traits: []Trait{Sites, Warm}},
		"no spare": {Episodes: episodes, Traits: []Trait{Sites}, Nodes: 1, Settings: "spares = 0", Gaps: true},
	}, func(t *testing.T, o Options, r Result) {
		limit := opens + 6*time.Second
		if o.Protocol == XML && (o.has(Warm) || o.Nodes == 1) { // no standby has monitors, so the keepalives decide
			limit = 31 * time.Second
		}
		if times := timesToClaim(t, r); len(times) != 1 || times[0] > limit {
			t.Errorf("claims after %v, want one within %v", times, limit)
		}
	})
}

// The new leader's standby is on the lost site's link. It has no monitors, so its retransmission could bring no event.
func TestLostSiteCausesNoWaitForAWarmStandby(t *testing.T) {
	r := mustHold(t, Options{Seed: 1, Traits: []Trait{Sites, Warm}, Episodes: []Episode{{{SiteSilent, 0, 0, 10000, 0}}}, Brief: true})
	if times := timesToClaim(t, r); len(times) != 1 || times[0] > 3500*time.Millisecond {
		t.Errorf("claims after %v, want one within 3.5 s", times)
	}
}
