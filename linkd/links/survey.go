package links

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

// ErrNoSurvey is the error of Options.Survey for a node whose release has no surveys.
var ErrNoSurvey = errors.New("the node does not support link surveys")

// Surveyed handles a request that the leader sent with Options.Survey.
func (m *Manager) Surveyed(ctx context.Context, request []byte) ([]byte, error) {
	var s placement.Survey
	if err := json.Unmarshal(request, &s); err != nil {
		return nil, fmt.Errorf("decode a link survey: %w", err)
	}
	if s.For == "" {
		return json.Marshal(m.surveyed(s))
	}
	node := s.For
	s.For = ""
	if m.detoured(node) {
		return nil, fmt.Errorf("node %s has no direct path to %s", m.o.NodeID, node)
	}
	r, err := m.survey(ctx, node, s)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}

// surveyed checks this node's links against a survey, and reports those that work.
func (m *Manager) surveyed(s placement.Survey) placement.Report {
	if m.o.Replica.View().Island() != nil {
		return placement.Report{} // its links are not the cluster's
	}
	if s.LogMS != 0 && m.o.LogTime != nil {
		m.o.LogTime.LeaderTime(s.LogMS)
	}
	if s.Round != nil {
		m.logProbe(s.Round)
	}
	if s.Release != nil {
		m.released.add(s.Release)
	}
	m.notePlans(s.Standbys)
	for _, l := range m.all() {
		sw := l.config.Load().Switch
		if sw == s.Yield && !m.leads() {
			l.yield()
		}
		if others, ok := s.Switches[sw]; ok {
			l.compare(others)
		}
		if heard, ok := s.Driven[sw]; ok {
			l.overlaps(heard)
		}
		if slices.Contains(s.Probe, sw) && (slices.Contains(s.Needed, sw) || !l.costlyProbes()) {
			l.probe()
		}
	}
	return m.paths(s.Needed)
}

// paths reports the best of this node's working links to each switch.
func (m *Manager) paths(needed []string) placement.Report {
	r, busy := placement.Report{}, m.busy()
	for _, l := range m.all() {
		sw := l.config.Load().Switch
		p, ok := l.path(slices.Contains(needed, sw))
		if !ok {
			continue
		}
		p.Links = append(r[sw].Links, l.name)
		slices.Sort(p.Links)
		if !l.besideActiveLink() {
			p.RTT = 0
		}
		if o, known := r[sw]; known {
			p.Starting = p.Starting && o.Starting
			p.Activity, p.Tunnelled = latest(p.Activity, o.Activity), p.Tunnelled && o.Tunnelled
			if o.Standby > p.Standby {
				p.Gap = o.Gap
			}
			if p.Proven = p.Proven || o.Proven; p.Proven {
				p.Gap = false
			}
			p.Servers = append(p.Servers, o.Servers...)
			p.Overlapped = p.Overlapped || o.Overlapped
			p.Standby, p.Uncommitted = max(p.Standby, o.Standby), max(p.Uncommitted, o.Uncommitted)
			if p.RTT == 0 || o.RTT != 0 && o.RTT < p.RTT {
				p.RTT = o.RTT
			}
		}
		p.Busy = busy
		p.SlowDisk = m.o.SlowDisk != nil && m.o.SlowDisk()
		r[sw] = p
	}
	return r
}

// besideActiveLink reports whether the link names the same site as the link in use. Only then does its
// round trip show how near this node is to that link.
func (l *link) besideActiveLink() bool {
	c := l.config.Load()
	active := l.m.link(c.sw.Link)
	return active == nil || active.config.Load().settings.Site == c.settings.Site
}

func latest(a, b placement.Activity) placement.Activity {
	return placement.Activity{Event: min(a.Event, b.Event), Heard: min(a.Heard, b.Heard)}
}

// survey requests another node's report. An older release reports only which switches it reaches.
func (m *Manager) survey(ctx context.Context, node string, s placement.Survey) (placement.Report, error) {
	r := placement.Report{}
	if m.o.Survey != nil {
		request, err := json.Marshal(s)
		if err != nil {
			return nil, err
		}
		switch response, err := m.o.Survey(ctx, node, request); {
		case err == nil:
			return r, json.Unmarshal(response, &r)
		case !errors.Is(err, ErrNoSurvey):
			return nil, err
		}
	}
	if m.o.Reach == nil || s.For != "" {
		return nil, ErrNoSurvey
	}
	switches, err := m.o.Reach(ctx, node)
	for _, sw := range switches {
		r[sw] = placement.Path{Activity: placement.Activity{Event: placement.Never, Heard: placement.Never}}
	}
	return r, err
}

// Reachable lists the switches to which this node has a link that works, and can be the cluster's.
func (m *Manager) Reachable() (switches []string) {
	for sw, p := range m.surveyed(placement.Survey{}) {
		if !p.Tunnelled {
			switches = append(switches, sw)
		}
	}
	slices.Sort(switches)
	return switches
}

// aged returns a report as it reads after some time without news.
func aged(r placement.Report, by time.Duration) placement.Report {
	out := make(placement.Report, len(r))
	for sw, p := range r {
		p.Event, p.Heard = p.Event+by, p.Heard+by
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

// reportedPath returns what a member has last reported directly about a switch, and when it was asked.
func (p *placer) reportedPath(node, sw string) (placement.Path, time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.sources[route{to: node}]; s.fresh() {
		return s.report[sw], s.at
	}
	return placement.Path{}, time.Time{}
}

// drivenSwitches returns how long ago each active link of a term received anything.
func (m *Manager) drivenSwitches(term uint64) map[string]time.Duration {
	heard, v := make(map[string]time.Duration), m.o.Replica.View()
	for sw := range v.Switches() {
		claimed, _ := v.Link(sw.Link)
		if l := m.link(sw.Link); l != nil && sw.Ready && claimed.GetTerm() == term {
			if p, ok := l.path(false); ok && !l.doubted() {
				heard[sw.Name] = p.Heard
			}
		}
	}
	return heard
}
