package links

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

const (
	surveyEvery = 250 * time.Millisecond
	// surveyWait is how long a survey waits for a member that responded to the last one, plus two
	// round trips. A later response counts for the next survey.
	surveyWait  = 250 * time.Millisecond
	surveyLimit = time.Second // of one request, and the age at which a report is void
	// measureEvery is the time between the probes that measure round trips to the switches. They
	// are sent only while the nodes are far apart.
	measureEvery = 5 * time.Second
	// peerSamples is how many surveys a member's round trip is the minimum of.
	peerSamples = 120
)

// placer surveys the members during one term, and moves leadership as placement.Policy decides (moves.go).
type placer struct {
	m     *Manager
	term  uint64
	asks  chan chan<- verdict // for a decision now
	calls sync.WaitGroup
	// abandoned has the abandonment of each switch's last consultation.
	abandoned sync.Map
	// returning has the links of placement.Cluster.Returning as its keys.
	returning sync.Map
	// leading ends with the term.
	leading context.Context

	down     map[string]time.Time // since when each switch has not been served
	retried  map[string]bool      // its links were retried, because another node has one
	measured time.Time
	planner  planner
	tried    attempts

	mu      sync.Mutex
	sources map[route]*source
	lost    bool // a member has stopped responding since the last survey
}

// abandonment names an epoch whose node commits no more events, even if it responds.
type abandonment struct {
	epoch   uint64
	planned bool // that node has given up leadership, so it must not get it back
}

// route is a way to a member: direct, or through another.
type route struct{ to, through string }

// source is what came over a route.
type source struct {
	busy   bool
	silent bool // the last request got no timely response, or needed a detour
	report placement.Report
	at     time.Time
	rtts   []time.Duration
}

func (s *source) fresh() bool {
	return s != nil && s.report != nil && !s.silent && time.Since(s.at) < surveyLimit
}

func (s *source) rtt() time.Duration {
	if s == nil || len(s.rtts) == 0 {
		return 0
	}
	return slices.Min(s.rtts)
}

func newPlacer(m *Manager, term uint64) *placer {
	return &placer{m: m, term: term, asks: make(chan chan<- verdict), retried: make(map[string]bool), tried: attempts{warned: make(map[string]bool)}, sources: make(map[route]*source)}
}

// run surveys and decides until ctx ends.
func (p *placer) run(ctx context.Context) {
	defer p.calls.Wait()
	p.m.policy.Begin()
	tick := time.NewTicker(surveyEvery)
	defer tick.Stop()
	var asked chan<- verdict
	for {
		v := p.place(ctx)
		if asked != nil {
			asked <- v
		}
		select {
		case asked = <-p.asks:
		case <-tick.C:
			asked = nil
		case <-ctx.Done():
			return
		}
	}
}

// survey checks this node's links, sends the survey to all members, and waits for those that are
// expected to respond.
func (p *placer) survey(ctx context.Context) {
	c := p.cluster()
	s := p.request(c)
	p.m.surveyed(s)
	type awaited struct {
		*source
		done chan struct{}
	}
	var all []awaited
	var slowest time.Duration
	p.mu.Lock()
	for _, r := range p.routes(c) {
		from := p.sources[r]
		if from == nil {
			from = &source{silent: p.m.isSilentPredecessor(r.to)}
			p.sources[r] = from
		}
		if from.busy {
			continue
		}
		from.busy = true
		done := make(chan struct{})
		if r.through == "" && !from.silent || from.fresh() {
			all, slowest = append(all, awaited{from, done}), max(slowest, from.rtt())
		}
		p.calls.Go(func() { defer close(done); p.ask(ctx, r, from, s) })
	}
	p.mu.Unlock()
	wait, cancel := context.WithTimeout(ctx, surveyWait+2*slowest)
	defer cancel()
	for _, a := range all {
		select {
		case <-a.done:
		case <-wait.Done():
		}
		p.mu.Lock()
		if a.busy && !a.silent {
			a.silent, p.lost = true, true
		}
		p.mu.Unlock()
	}
}

// routes lists the direct ways to all members, and the indirect ones to those that are silent.
// The caller holds the lock.
func (p *placer) routes(c *placement.Cluster) (all []route) {
	for _, m := range c.Others {
		all = append(all, route{to: m.ID})
		if s := p.sources[route{to: m.ID}]; s == nil || !s.silent {
			continue
		}
		for _, o := range c.Others {
			if p.sources[route{to: o.ID}].fresh() {
				all = append(all, route{m.ID, o.ID})
			}
		}
	}
	return all
}

func (p *placer) ask(ctx context.Context, r route, from *source, s placement.Survey) {
	ctx, cancel := context.WithTimeout(ctx, surveyLimit)
	defer cancel()
	if r.through != "" {
		s.For = r.to
	}
	began := time.Now()
	report, err := p.m.survey(ctx, cmp.Or(r.through, r.to), s)
	p.m.noteLoad(report)
	// A detour hides that the path has failed. Placement reaches such a member through the others instead.
	failed := err != nil || p.m.detoured(cmp.Or(r.through, r.to))
	p.mu.Lock()
	defer p.mu.Unlock()
	from.busy, from.silent = false, failed
	if !failed {
		// Ages count from the request, so a slow response makes nothing look recent.
		from.report, from.at = report, began
		from.rtts = append(from.rtts[max(0, len(from.rtts)+1-peerSamples):], time.Since(began))
	}
}

// request is the next survey.
func (p *placer) request(c *placement.Cluster) placement.Survey {
	s := placement.Survey{Switches: make(map[string]placement.Activity), Driven: p.m.drivenSwitches(p.term)}
	s.Standbys = p.planner.standbys(p.m, p.term, c)
	if p.m.o.LogTime != nil {
		s.LogMS = p.m.o.LogTime.NowMS()
	}
	all := append([]placement.Member{c.Leader}, c.Others...)
	for _, m := range all {
		for sw, path := range m.Report {
			if known, ok := s.Switches[sw]; ok {
				path.Activity = latest(path.Activity, known)
			}
			s.Switches[sw] = path.Activity
		}
	}
	// The way to a switch may have failed with the way to a member.
	p.mu.Lock()
	probe := p.lost
	p.lost = false
	p.mu.Unlock()
	if p.m.o.Nearest && time.Since(p.measured) >= measureEvery && slices.ContainsFunc(c.Others, func(m placement.Member) bool { return m.RTT >= placement.Far }) {
		probe, p.measured = true, time.Now()
	}
	for _, sw := range c.Switches {
		doubted := slices.ContainsFunc(p.m.linksTo(sw.Name), (*link).doubted)
		// The link may be closed and replaced between two surveys, so the standbys report beforehand.
		if !sw.Served || doubted {
			s.Needed = append(s.Needed, sw.Name)
		}
		// An unanswered probe means nothing until another link's is answered.
		if probe || doubted {
			s.Probe = append(s.Probe, sw.Name)
		}
	}
	return s
}

// cluster is what is known now.
func (p *placer) cluster() *placement.Cluster {
	v := p.m.o.Replica.View()
	c := &placement.Cluster{Tunnels: p.m.o.Relay != nil}
	p.mu.Lock()
	for n := range v.CoreNodes() {
		m := placement.Member{ID: n.Id, Site: n.Site, Drained: n.Drained, Voter: p.m.o.Votes == nil || p.m.o.Votes(n.Id)}
		if n.Id == p.m.o.NodeID {
			c.Leader = m
			continue
		}
		from := p.sources[route{to: n.Id}]
		if m.RTT = from.rtt(); !from.fresh() {
			for o := range v.CoreNodes() {
				if s := p.sources[route{n.Id, o.Id}]; s.fresh() {
					from, m.Through = s, append(m.Through, o.Id)
				}
			}
		}
		if from.fresh() {
			m.Report = aged(from.report, time.Since(from.at))
		}
		c.Others = append(c.Others, m)
	}
	p.mu.Unlock()
	p.switches(v, c)
	for link := range p.returning.Range {
		c.Returning = append(c.Returning, link.(string))
	}
	c.Leader.Report = p.m.paths(slices.Collect(maps.Keys(p.down)))
	return c
}

// switches adds the switches that should be served.
func (p *placer) switches(v *fsm.State, c *placement.Cluster) {
	linked, down := make(map[string]bool), make(map[string]time.Time)
	for l := range v.Links() {
		linked[l.Switch] = linked[l.Switch] || !l.Disabled
	}
	for sw := range v.Switches() {
		if !linked[sw.Name] {
			continue
		}
		s := placement.Switch{Name: sw.Name, Island: sw.Island != ""}
		l, claimed := v.Link(sw.Link)
		s.Inherited = claimed && l.Term != p.term
		// A living old leader reads its link until the new one has claimed its own.
		last, _ := p.abandoned.Load(sw.Name)
		planned := last == abandonment{sw.Epoch, true}
		abandoned := planned || last == abandonment{sw.Epoch, false}
		for _, m := range c.Others {
			if planned && m.ID == l.GetNode() {
				delete(m.Report, sw.Name)
			}
		}
		reads := claimed && !abandoned && (l.Node == p.m.o.NodeID && p.m.mayRead(l) || slices.ContainsFunc(c.Others, func(m placement.Member) bool {
			_, has := m.Report[sw.Name]
			return m.ID == l.Node && has && len(m.Through) == 0 && !p.m.o.Ended(m.ID)
		}))
		// The end of this term's link may not have been committed.
		own := !s.Inherited && (!abandoned || claimed && p.m.mayRead(l))
		if s.Served = sw.LinkUp && (reads || own); !s.Served {
			since := time.Now()
			if claimed && !l.Up {
				since = since.Add(-time.Duration(v.TimeMS()-l.SinceMs) * time.Millisecond)
			}
			down[sw.Name] = cmp.Or(p.down[sw.Name], since)
			s.Down = time.Since(down[sw.Name])
		}
		c.Switches = append(c.Switches, s)
	}
	p.down = down
	if len(c.Switches) > 1 { // weights only matter between switches
		for i := range c.Switches {
			c.Switches[i].Calls = v.Census(c.Switches[i].Name).Calls
		}
	}
}

// retry cuts short the pause between two attempts to connect, once another node has succeeded.
func (p *placer) retry(c *placement.Cluster) {
	for _, sw := range c.Switches {
		beaten := !sw.Served && slices.ContainsFunc(c.Others, func(m placement.Member) bool { _, ok := m.Report[sw.Name]; return ok })
		if beaten && !p.retried[sw.Name] {
			p.m.retryLinks(sw.Name)
		}
		p.retried[sw.Name] = beaten
	}
}

// detoured reports whether this node reaches another only through a third.
func (m *Manager) detoured(node string) bool { return m.o.Detoured != nil && m.o.Detoured(node) }

// tunnelNodes lists the other nodes, first those that respond and have a link to the switch. It leaves out
// those behind a detour, so that a link depends on one other node at most.
func (m *Manager) tunnelNodes(sw string) (nodes []string) {
	for n := range m.o.Replica.View().CoreNodes() {
		if n.Id != m.o.NodeID && !m.o.Ended(n.Id) && !m.detoured(n.Id) {
			nodes = append(nodes, n.Id)
		}
	}
	p := m.placer.Load()
	if p == nil {
		return nodes
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rank := func(node string) int {
		s := p.sources[route{to: node}]
		if !s.fresh() {
			return 2
		}
		if _, ok := s.report[sw]; !ok {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(nodes, func(a, b string) int { return rank(a) - rank(b) })
	return nodes
}
