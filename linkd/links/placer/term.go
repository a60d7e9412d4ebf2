package placer

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
)

const (
	// surveyWait is how long a survey waits for a member that responded to the last one, plus two
	// round trips. A later response counts for the next survey.
	surveyWait = 250 * time.Millisecond
	// measureEvery is the time between the probes that measure round trips to the switches. They
	// are sent only while the nodes are far apart.
	measureEvery = 5 * time.Second
	// peerSamples is how many surveys a member's round trip is the minimum of.
	peerSamples = 120
)

// term surveys the members while this node leads, and moves leadership as placement.Policy decides (moves.go).
type term struct {
	placer *Placer
	o      *Options
	number uint64
	asks   chan chan<- verdict // for a decision now
	calls  sync.WaitGroup
	// abandoned has the abandonment of each switch's last consultation.
	abandoned sync.Map
	// returning has the links of placement.Cluster.Returning as its keys.
	returning sync.Map
	// awaited is why an optional move waits; nil: none does.
	awaited atomic.Pointer[coverWait]
	// leading ends with the term.
	leading context.Context

	// The goroutine of run owns the next fields.

	down     map[string]time.Time // since when each switch has not been served
	retried  map[string]bool      // its links were retried, because another node has one
	measured time.Time
	planner  planner
	tried    attempts
	missed   map[string]time.Time // when each member last failed to report

	mu      sync.Mutex
	sources map[route]*source
	lost    bool // a member has stopped responding since the last survey
	// lastEvents has the result of Placer.LastEvent, by switch.
	lastEvents map[string]time.Time
	// outages has the last one of each switch.
	outages map[string]outage
}

// abandonment names an epoch whose node commits no more events, even if it responds.
type abandonment struct {
	epoch   uint64
	planned bool // that node has given up leadership: see excludeFormerLeader
}

// route is a way to a member: direct, or through another.
type route struct{ to, through string }

// source is the last response on a route.
type source struct {
	busy   bool // a request is under way
	silent bool // the last request got no timely response, or needed a detour
	report placement.Report
	at     time.Time
	rtts   []time.Duration
	// expected has the links of placement.Expected, which is removed from report.
	expected []string
}

func (s *source) fresh() bool {
	return s != nil && s.report != nil && !s.silent && time.Since(s.at) < placement.SurveyLimit
}

func (s *source) rtt() time.Duration {
	if s == nil || len(s.rtts) == 0 {
		return 0
	}
	return slices.Min(s.rtts)
}

func newTerm(ctx context.Context, p *Placer, number uint64) *term {
	return &term{
		placer: p, o: &p.o, number: number, leading: ctx, asks: make(chan chan<- verdict),
		retried: make(map[string]bool), sources: make(map[route]*source), lastEvents: make(map[string]time.Time),
		outages: make(map[string]outage), missed: make(map[string]time.Time),
		planner: planner{background: p.o.Tasks}, tried: attempts{warned: make(map[string]bool)},
	}
}

// run surveys and decides until ctx ends.
func (t *term) run(ctx context.Context) {
	defer t.calls.Wait()
	t.placer.policy.Begin()
	tick := time.NewTicker(placement.SurveyEvery)
	defer tick.Stop()
	var asked chan<- verdict
	for {
		v := t.place(ctx)
		if asked != nil {
			asked <- v
		}
		select {
		case asked = <-t.asks:
		case <-tick.C:
			asked = nil
		case <-ctx.Done():
			return
		}
	}
}

// survey checks this node's links, sends the survey to all members, and waits for those that are
// expected to respond.
func (t *term) survey(ctx context.Context, c *placement.Cluster, links Links) {
	s := t.request(c, links)
	t.o.Local.Apply(s)
	t.placer.noteRoom(c)
	t.noteEvents(s)
	type awaited struct {
		*source
		done chan struct{}
	}
	var all []awaited
	var slowest time.Duration
	t.mu.Lock()
	for _, r := range t.routes(c) {
		from := t.sources[r]
		if from == nil {
			from = &source{silent: t.isSilentPredecessor(r.to)}
			t.sources[r] = from
		}
		if from.busy {
			continue
		}
		from.busy = true
		done := make(chan struct{})
		if r.through == "" && !from.silent || from.fresh() {
			all = append(all, awaited{from, done})
			slowest = max(slowest, from.rtt())
		}
		t.calls.Go(func() {
			defer close(done)
			t.ask(ctx, r, from, s)
		})
	}
	t.mu.Unlock()
	wait, cancel := context.WithTimeout(ctx, surveyWait+2*slowest)
	defer cancel()
	for _, a := range all {
		select {
		case <-a.done:
		case <-wait.Done():
		}
		t.mu.Lock()
		if a.busy && !a.silent {
			a.silent, t.lost = true, true
		}
		t.mu.Unlock()
	}
}

// noteEvents keeps a later time from an earlier survey, because a silent standby is in no report.
func (t *term) noteEvents(s placement.Survey) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for sw, activity := range s.Switches {
		if at := now.Add(-activity.Event); at.After(t.lastEvents[sw]) {
			t.lastEvents[sw] = at
		}
	}
}

// routes lists the direct ways to all members, and the indirect ones to those that are silent.
// The caller holds the lock.
func (t *term) routes(c *placement.Cluster) (all []route) {
	for _, m := range c.Others {
		all = append(all, route{to: m.ID})
		if s := t.sources[route{to: m.ID}]; s == nil || !s.silent {
			continue
		}
		for _, o := range c.Others {
			if t.sources[route{to: o.ID}].fresh() {
				all = append(all, route{m.ID, o.ID})
			}
		}
	}
	return all
}

func (t *term) ask(ctx context.Context, r route, from *source, s placement.Survey) {
	ctx, cancel := context.WithTimeout(ctx, placement.SurveyLimit)
	defer cancel()
	if r.through != "" {
		s.For = r.to
	}
	began := time.Now()
	report, err := t.placer.Request(ctx, cmp.Or(r.through, r.to), s)
	t.placer.noteLoad(report)
	// A detour hides that the path has failed. Placement reaches such a member through the others instead.
	failed := err != nil || t.o.Peers.Detoured(cmp.Or(r.through, r.to))
	t.mu.Lock()
	defer t.mu.Unlock()
	from.busy, from.silent = false, failed
	if !failed {
		from.expected = report[placement.Expected].Links
		delete(report, placement.Expected)
		// Ages count from the request, so a slow response makes nothing look recent.
		from.report, from.at = report, began
		from.rtts = append(from.rtts[max(0, len(from.rtts)+1-peerSamples):], time.Since(began))
	}
}

// request returns the next survey.
func (t *term) request(c *placement.Cluster, links Links) placement.Survey {
	s := placement.Survey{Term: t.number, LogMS: t.o.Local.LogMS(), Switches: make(map[string]placement.Activity)}
	s.Standbys = t.planner.standbys(t.layoutToPlan(c, links), c)
	all := append([]placement.Member{c.Leader}, c.Others...)
	s.ServersHeard, s.WithExpected = serversHeard(all), true
	for _, m := range all {
		for sw, path := range m.Report {
			path.Steady = t.provenSteady(m.ID, sw, path)
			if known, ok := s.Switches[sw]; ok {
				path.Activity = latest(path.Activity, known)
			}
			s.Switches[sw] = path.Activity
		}
	}
	// The way to a switch may have failed with the way to a member.
	t.mu.Lock()
	probe := t.lost
	t.lost = false
	t.mu.Unlock()
	if t.o.Policy.Nearest && time.Since(t.measured) >= measureEvery && slices.ContainsFunc(c.Others, func(m placement.Member) bool { return m.RTT >= placement.Far }) {
		probe, t.measured = true, time.Now()
	}
	for _, sw := range c.Switches {
		doubted := links.any(sw.Name, func(l Link) bool { return l.Probe != health.Answered || l.Silent && l.Role == health.Selected })
		if !sw.Served || doubted || c.Leader.Drained {
			s.Needed = append(s.Needed, sw.Name)
		}
		// An unanswered probe means nothing until another link's is answered.
		if probe || doubted {
			s.Probe = append(s.Probe, sw.Name)
		}
	}
	return s
}

// retry cuts short the pause between two attempts to connect, once another node has succeeded.
func (t *term) retry(c *placement.Cluster) {
	for _, sw := range c.Switches {
		otherHasLink := !sw.Served && slices.ContainsFunc(c.Others, func(m placement.Member) bool {
			_, ok := m.Report[sw.Name]
			return ok
		})
		if otherHasLink && !t.retried[sw.Name] {
			t.o.Local.Retry(sw.Name)
		}
		t.retried[sw.Name] = otherHasLink
	}
}

// isSilentPredecessor reports whether a node holds a switch's last claim, and has fallen silent.
func (t *term) isSilentPredecessor(node string) bool {
	if !t.o.Peers.Unheard(node) {
		return false
	}
	v := t.o.Local.View()
	for sw := range v.Switches() {
		if claimed, _ := v.Link(sw.Link); claimed.GetNode() == node {
			return true
		}
	}
	return false
}
