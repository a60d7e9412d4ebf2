package placement

import (
	"testing"
	"time"
)

const ms = time.Millisecond

func standby(rtt time.Duration) Report { return Report{"pbx": {Standby: time.Hour, RTT: rtt}} }

// healthy is three sites 30 ms apart, with n1 leading beside the switch.
func healthy() *Cluster {
	return &Cluster{
		Leader: Member{ID: "n1", Site: "east", Voter: true, Report: standby(ms)},
		Others: []Member{
			{ID: "n2", Site: "west", Voter: true, Report: standby(30 * ms), RTT: 30 * ms},
			{ID: "n3", Site: "north", Voter: true, Report: standby(31 * ms), RTT: 30 * ms},
		},
		Switches: []Switch{{Name: "pbx", Served: true}},
	}
}

func TestDecide(t *testing.T) {
	lost := func(c *Cluster) { c.Leader.Report, c.Switches[0].Served = Report{}, false }
	holds := Report{"pbx": {Standby: time.Hour, Uncommitted: time.Second}}
	gap := Report{"pbx": {Standby: time.Hour, Gap: true}}
	slowDisk := Report{"pbx": {Standby: time.Hour, RTT: ms, SlowDisk: true}}
	tunnelled := Report{"pbx": {Tunnelled: true}}
	far := func(c *Cluster) { c.Leader.Report, c.Others[1].Report = standby(30*ms), standby(ms) }
	detourThrough := func(bridge Report) func(*Cluster, *Policy) {
		return func(c *Cluster, _ *Policy) {
			c.Others[0].Through = []string{"n3"}
			c.Others[0].Detoured = true
			c.Others[1].Report = bridge
		}
	}
	for name, test := range map[string]struct {
		change func(*Cluster, *Policy)
		want   Move
		after  time.Duration
	}{
		"all is well": {change: func(*Cluster, *Policy) {}},
		"the nearest node has a slow disk": {
			change: func(c *Cluster, _ *Policy) { far(c); c.Others[1].Report = slowDisk },
		},
		"the preferred site has a slow disk": {
			change: func(c *Cluster, p *Policy) { p.Site, c.Others[1].Report = "north", slowDisk },
		},
		"a drained leader avoids a slow disk": {
			change: func(c *Cluster, _ *Policy) { c.Leader.Drained, c.Others[0].Report = true, slowDisk },
			want:   Move{"n3", "n3", Drained, false},
		},
		"a drained leader avoids a standby without cover": {
			change: func(c *Cluster, _ *Policy) {
				c.Leader.Drained = true
				c.Others[0].Report = Report{"pbx": {Standby: time.Hour, RTT: ms, Gap: true}}
			},
			want: Move{"n3", "n3", Drained, false},
		},
		"a standby on the failed link comes last": {
			change: func(c *Cluster, _ *Policy) {
				lost(c)
				c.Switches[0].Failed = "b"
				c.Others[0].Report = Report{"pbx": {Standby: time.Hour, Proven: true, Links: []string{"b"}}}
				c.Others[1].Report = Report{"pbx": {Standby: time.Hour, Proven: true, Links: []string{"a"}}}
			},
			want: Move{"n3", "n3", Cover, false},
		},
		"only a node with a slow disk reaches the switch": {
			change: func(c *Cluster, _ *Policy) { lost(c); c.Others[0].Report, c.Others[1].Report = slowDisk, Report{} },
			want:   Move{"n2", "n2", Reach, false}, after: connectWait,
		},
		"a standby has the missing events": {
			change: func(c *Cluster, _ *Policy) { lost(c); c.Others[1].Report = holds; c.Others[0].Report = Report{} },
			want:   Move{"n3", "n3", Cover, false},
		},
		"through a witness": {
			change: func(c *Cluster, _ *Policy) {
				lost(c)
				c.Others[0].Report, c.Others[0].Through, c.Others[1].Report, c.Others[1].Drained = holds, []string{"n3"}, Report{}, true
			},
			want: Move{"n2", "n3", Cover, false},
		},
		"no events are missing, so the leader may reconnect": {
			change: func(c *Cluster, _ *Policy) { lost(c) }, want: Move{"n2", "n2", Reach, false}, after: connectWait,
		},
		"no events are missing, but only a standby can prove it": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0].Served, c.Leader.Report = false, Report{"pbx": {}}
				c.Others[0].Report, c.Others[1].Report = gap, Report{"pbx": {Standby: time.Hour, Proven: true}}
			},
			want: Move{"n3", "n3", Cover, false},
		},
		"no events are missing, but only a standby has overlapped the link": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0].Served, c.Leader.Report = false, Report{"pbx": {Standby: 1}}
				c.Others[0].Report, c.Others[1].Report = Report{}, Report{"pbx": {Standby: time.Hour, Overlapped: true}}
			},
			want: Move{"n3", "n3", Cover, false},
		},
		"nobody reaches the switch": {
			change: func(c *Cluster, _ *Policy) { lost(c); c.Others[0].Report, c.Others[1].Report = Report{}, Report{} },
		},
		"standbys that began after the loss": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0] = Switch{Name: "pbx", Down: 2 * time.Hour, Inherited: true}
				c.Leader.Report = Report{"pbx": {}}
			},
		},
		"a new leader without a standby": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0], c.Leader.Report = Switch{Name: "pbx", Inherited: true}, Report{"pbx": {}}
			},
			want: Move{"n2", "n2", Cover, false},
		},
		"a new leader whose standby is old, but has a gap": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0], c.Leader.Report = Switch{Name: "pbx", Inherited: true}, gap
				c.Others[0].Report = gap
			},
			want: Move{"n3", "n3", Cover, false},
		},
		"every standby has a gap": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0], c.Leader.Report = Switch{Name: "pbx", Inherited: true}, gap
				c.Others[0].Report, c.Others[1].Report = gap, gap
			},
		},
		"a standby with a gap is better than none": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0], c.Leader.Report = Switch{Name: "pbx", Inherited: true}, Report{"pbx": {}}
				c.Others[0].Report, c.Others[1].Report = gap, nil
			},
			want: Move{"n2", "n2", Cover, false},
		},
		"drained": {change: func(c *Cluster, _ *Policy) { c.Leader.Drained = true }, want: Move{"n2", "n2", Drained, false}},
		"drained, but the only one with the events": {
			change: func(c *Cluster, _ *Policy) {
				c.Switches[0], c.Leader.Drained = Switch{Name: "pbx", Inherited: true}, true
				c.Others[0].Report, c.Others[1].Report = Report{"pbx": {}}, nil
			},
		},
		"a follower reaches more members": {
			change: func(c *Cluster, _ *Policy) { c.Others[0].Through = []string{"n3"} }, want: Move{"n3", "n3", Contact, true}, after: contactWait,
		},
		"a detour through a hot standby":     {change: detourThrough(standby(30 * ms)), want: Move{"n3", "n3", Detour, true}, after: detourWait},
		"a detour through a limited standby": {change: detourThrough(Report{"pbx": {Standby: time.Hour, Limited: true}})},
		"a detour through a warm standby":    {change: detourThrough(Report{"pbx": {}})},
		"a detour through a cold standby":    {change: detourThrough(Report{})},
		"a detour may hide the only path to a second switch": {
			change: func(c *Cluster, p *Policy) {
				detourThrough(Report{})(c, p)
				c.Switches = append(c.Switches, Switch{Name: "second"})
			},
			want: Move{"n3", "n3", Contact, true}, after: contactWait,
		},
		"a partitioned member comes before a detour": {
			change: func(c *Cluster, _ *Policy) {
				c.Others = append(c.Others,
					Member{ID: "n4", Voter: true, Report: Report{}, Through: []string{"n2", "n3"}, Detoured: true},
					Member{ID: "n5", Voter: true, Report: Report{}, Through: []string{"n3"}})
			},
			want: Move{"n3", "n3", Contact, true}, after: contactWait,
		},
		"the leader tunnels": {
			change: func(c *Cluster, _ *Policy) { c.Leader.Report, c.Others[0].Report = tunnelled, Report{} }, want: Move{"n3", "n3", Direct, true}, after: directWait,
		},
		"the leader tunnels to an island": {change: func(c *Cluster, _ *Policy) { c.Leader.Report, c.Switches[0].Island = tunnelled, true }},
		"nearer":                          {change: func(c *Cluster, _ *Policy) { far(c) }, want: Move{"n3", "n3", Proximity, true}, after: proximityWait},
		"nearer, but turned off":          {change: func(c *Cluster, p *Policy) { far(c); p.Nearest = false }},
		"nearer, but no voter":            {change: func(c *Cluster, _ *Policy) { far(c); c.Others[1].Voter = false }},
		"nearer, but without monitors": {change: func(c *Cluster, _ *Policy) {
			far(c)
			c.Others[1].Report["pbx"] = Path{Standby: time.Hour, RTT: ms, Limited: true}
		}, want: Move{"n3", "n3", Proximity, true}, after: proximityWait},
		"nearer with monitors comes before nearest without": {change: func(c *Cluster, _ *Policy) {
			far(c)
			c.Others[0].Report, c.Others[1].Report = standby(10*ms), Report{"pbx": {Standby: time.Hour, RTT: ms, Limited: true}}
		}, want: Move{"n2", "n2", Proximity, true}, after: proximityWait},
		"nearer with equal events comes before nearest with others": {change: func(c *Cluster, _ *Policy) {
			far(c)
			c.Others[0].Report, c.Others[1].Report = standby(10*ms), Report{"pbx": {Standby: time.Hour, RTT: ms, AwaitsCover: true}}
		}, want: Move{"n2", "n2", Proximity, true}, after: proximityWait},
		"noise on one host":     {change: func(c *Cluster, _ *Policy) { far(c); c.Others[0].RTT, c.Others[1].RTT = ms, ms }},
		"preferred site":        {change: func(_ *Cluster, p *Policy) { p.Site = "west" }, want: Move{"n2", "n2", Preferred, true}, after: proximityWait},
		"at the preferred site": {change: func(c *Cluster, p *Policy) { far(c); p.Site = "east" }},
	} {
		t.Run(name, func(t *testing.T) {
			c, p, began := healthy(), &Policy{Nearest: true}, time.Unix(1e9, 0)
			test.change(c, p)
			p.Begin()
			for after := time.Duration(0); after < time.Hour; after += time.Second {
				if m, due := p.Decide(began.Add(after), c); due {
					if m != test.want || after != test.after {
						t.Errorf("%+v after %s; want %+v after %s", m, after, test.want, test.after)
					}
					return
				}
			}
			if test.want.To != "" {
				t.Errorf("no move; want %+v", test.want)
			}
		})
	}
}

func TestBudgetOutlivesTerms(t *testing.T) {
	for reason, want := range map[Reason]int{Cover: faultBurst, Proximity: 1, Drained: 100} {
		p, moves := new(Policy), 0
		for range 100 {
			if p.Begin(); p.Spend(time.Unix(1e9, 0), Move{Reason: reason}) {
				moves++
			}
		}
		if moves != want {
			t.Errorf("%d moves at once because %s; want %d", moves, reason, want)
		}
	}
}
