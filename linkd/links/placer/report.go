package placer

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
)

// Answer applies a survey to this node's links, and reports those that may stand by.
func (p *Placer) Answer(s placement.Survey) placement.Report {
	v := p.o.Local.View()
	if v.Island() != nil {
		return placement.Report{} // its links are not the cluster's
	}
	// TCP can deliver a former leader's survey long after a partition. Its ages would then pass for recent.
	if s.Term == 0 || s.Term >= v.Term() {
		p.o.Local.Apply(s)
	}
	expected := p.o.Local.Expected() // first, so that a link which resumes now is in one of the two
	r := p.Report(p.o.Local.Links(s.Needed))
	if len(expected) > 0 {
		r[placement.Expected] = placement.Path{Links: expected}
	}
	return r
}

// Report combines the links that may stand by into one path for each switch.
func (p *Placer) Report(links Links) placement.Report {
	v, r := p.o.Local.View(), placement.Report{}
	for name, l := range links {
		if !l.May(health.StandBy) {
			continue
		}
		path := l.Path
		path.Links = []string{name}
		path.Busy, path.SlowDisk = p.o.Local.Busy(), p.o.Local.SlowDisk()
		// Only a round trip to the active link's site shows how near this node is to that link.
		sw, _ := v.Switch(l.Switch)
		if inUse, ok := links[sw.GetLink()]; ok && inUse.Site != l.Site {
			path.RTT = 0
		}
		if other, ok := r[l.Switch]; ok {
			path = best(path, other)
		}
		r[l.Switch] = path
	}
	return r
}

// best returns what a node achieves with the better of two paths, in each respect.
func best(p, o placement.Path) placement.Path {
	p.Links = append(p.Links, o.Links...)
	slices.Sort(p.Links)
	p.Servers = append(p.Servers, o.Servers...)
	p.Activity = latest(p.Activity, o.Activity)
	p.Starting = p.Starting && o.Starting
	p.AwaitsCover = p.AwaitsCover && o.AwaitsCover
	p.Tunnelled = p.Tunnelled && o.Tunnelled
	p.Proven = p.Proven || o.Proven
	p.Overlapped = p.Overlapped || o.Overlapped
	switch {
	case p.Proven:
		p.Gap = false
	case o.Standby > p.Standby:
		p.Gap = o.Gap
	}
	p.Standby = max(p.Standby, o.Standby)
	p.Uncommitted = max(p.Uncommitted, o.Uncommitted)
	if p.RTT == 0 || o.RTT != 0 && o.RTT < p.RTT {
		p.RTT = o.RTT
	}
	return p
}

// latest combines the activity of two links. The one that was heard earlier adds to Steady only if their times
// overlap, because an outage may lie between its last message and a new connection's first.
func latest(a, b placement.Activity) placement.Activity {
	if b.Heard < a.Heard {
		a, b = b, a
	}
	a.Event = min(a.Event, b.Event)
	if b.Heard <= max(a.Steady, a.Heard) {
		a.Steady = max(a.Steady, b.Steady)
	}
	return a
}

// serversHeard returns placement.Survey.ServersHeard.
func serversHeard(members []placement.Member) map[string]time.Duration {
	least := make(map[string]time.Duration)
	for _, m := range members {
		for _, path := range m.Report {
			for link, heard := range path.ServersHeard {
				if known, ok := least[link]; !ok || heard < known {
					least[link] = heard
				}
			}
		}
	}
	return least
}

// aged returns a report as it reads after some time without news.
func aged(r placement.Report, by time.Duration) placement.Report {
	out := make(placement.Report, len(r))
	for sw, p := range r {
		p.Event, p.Heard = p.Event+by, p.Heard+by
		p.ServersHeard = maps.Clone(p.ServersHeard)
		for link := range p.ServersHeard {
			p.ServersHeard[link] += by
		}
		if p.Standby > 0 {
			p.Standby += by
		}
		if p.Uncommitted > 0 {
			p.Uncommitted += by
		}
		out[sw] = p
	}
	return out
}
