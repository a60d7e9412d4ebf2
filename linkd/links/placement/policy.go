package placement

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/time/rate"
)

const (
	// settle is how long a standby must have run before an event to be trusted with it.
	settle = time.Second
	// aligned is the age from which the leader's own standby is not compared with others.
	aligned = 5 * time.Second
	// connectWait is how long the leader may try to connect after another node has succeeded.
	connectWait = 5 * time.Second

	// An optional move needs the same successor for this long.
	detourWait    = 2 * time.Second
	contactWait   = 5 * time.Second // a detour begins sooner, with every timing profile
	directWait    = 5 * time.Second
	proximityWait = 30 * time.Second
	// Far is the least round trip between two nodes, and the least gain, that is worth a move.
	// It is compared with minima, which scheduling noise does not raise.
	Far = 4 * time.Millisecond
	// weightTime smooths a switch's share of the traffic.
	weightTime = time.Minute

	// Each node's budget of moves. Being drained costs nothing, since the move cannot be undone.
	faultBurst     = 4
	faultEvery     = 10 * time.Second
	proximityEvery = 10 * time.Minute
)

// Reason is the criterion that decided a move.
type Reason string

// The reasons.
const (
	Reach     Reason = "the target node reaches more switches"
	Cover     Reason = "the target node's hot standby has the missing events"
	Drained   Reason = "this node is drained"
	Contact   Reason = "the target node reaches more members"
	Detour    Reason = "the target node reaches more members without a detour"
	Direct    Reason = "the target node needs fewer tunnels"
	Preferred Reason = "the target node is at the preferred site"
	Proximity Reason = "the target node is closer to the switches"
)

// Switch is a switch with an enabled link, as the leader sees it.
type Switch struct {
	Name  string
	Calls int
	// Served: the leader drives it, or is taking it over from a node that still reads it.
	Served bool
	// Down is how long it has not been served.
	Down time.Duration
	// Failed is the link that has failed in this term, while it is not served.
	Failed string
	// Inherited: its last link was another term's, so there is a gap whether or not it has events yet.
	Inherited bool
	// Island: it is reached through its island's node, whichever node leads.
	Island bool
}

// Member is a node as the leader sees it.
type Member struct {
	ID, Site string
	Voter    bool
	Drained  bool
	Report   Report        // nil: it has not responded, directly or through another
	RTT      time.Duration // shortest recent round trip from the leader
	// Through lists the members that reach it although the leader does not.
	Through []string
	// Detoured is true if the leader sends it the Raft log through another node.
	Detoured bool
}

// direct reports whether the leader reaches the member.
func (m *Member) direct() bool { return m.Report != nil && len(m.Through) == 0 }

// slowDisk reports whether commits would wait for the member's disk if it led.
func (m *Member) slowDisk() bool {
	for _, path := range m.Report {
		if path.SlowDisk {
			return true
		}
	}
	return false
}

// Cluster is the outcome of a survey.
type Cluster struct {
	Leader   Member
	Others   []Member
	Switches []Switch
	// Returning has the links of the separate servers that the leader is about to read after a gap.
	Returning []string
}

// HasQuorum reports whether the leader and the voters that have responded are a majority.
func (c *Cluster) HasQuorum() bool {
	surplus := 1
	for _, m := range c.Others {
		switch {
		case m.Voter && m.Report != nil:
			surplus++
		case m.Voter:
			surplus--
		}
	}
	return surplus > 0
}

// Move is a decision. Next differs from To if the leader cannot reach To: that node then
// decides again.
type Move struct {
	To, Next string
	Reason   Reason
	// Optional moves must not be made unless To reaches every member that the leader does.
	Optional bool
}

// Policy is one node's memory between decisions. It outlives the node's terms.
type Policy struct {
	// Nearest enables moves for proximity. Site, if not empty, is preferred to proximity.
	Nearest bool
	Site    string

	faults, comfort *rate.Limiter
	last            time.Time            // of the last decision
	weights         map[string]float64   // by switch
	beaten          map[string]time.Time // since when another node has had a link that the leader lacks
	favourite       Move                 // of the optional moves
	since           time.Time            // when it became that
}

// Begin starts a term.
func (p *Policy) Begin() {
	if p.faults == nil {
		p.faults, p.comfort = rate.NewLimiter(rate.Every(faultEvery), faultBurst), rate.NewLimiter(rate.Every(proximityEvery), 1)
	}
	p.weights, p.beaten, p.favourite = nil, nil, Move{}
}

// Spend takes a move from the budget, and reports whether it may be made.
func (p *Policy) Spend(now time.Time, m Move) bool {
	p.favourite = Move{}
	switch m.Reason {
	case Drained:
		return true
	case Preferred, Proximity:
		return p.comfort.AllowN(now, 1)
	}
	return p.faults.AllowN(now, 1)
}

// Decide returns the move that is due, if any.
func (p *Policy) Decide(now time.Time, c *Cluster) (Move, bool) {
	p.observe(now, c)
	if m, ok := p.urgent(now, c); ok {
		return m, true
	}
	if m, ok := p.forServers(now, c); ok {
		return m, true
	}
	m, wait := p.optional(c)
	if m != p.favourite {
		p.favourite, p.since = m, now
	}
	return m, m.To != "" && now.Sub(p.since) >= wait
}

func (p *Policy) observe(now time.Time, c *Cluster) {
	share := min(float64(now.Sub(p.last))/float64(weightTime), 1)
	weights, beaten := make(map[string]float64), make(map[string]time.Time)
	for _, sw := range c.Switches {
		weights[sw.Name] = float64(1 + sw.Calls)
		if was, ok := p.weights[sw.Name]; ok {
			weights[sw.Name] = was + share*(weights[sw.Name]-was)
		}
		if !sw.Served && !has(&c.Leader, sw) && slices.ContainsFunc(c.Others, func(m Member) bool { return has(&m, sw) }) {
			beaten[sw.Name] = cmp.Or(p.beaten[sw.Name], now)
		}
	}
	p.last, p.weights, p.beaten = now, weights, beaten
}

func has(m *Member, sw Switch) bool { _, ok := m.Report[sw.Name]; return ok }

// worth counts the switches, and their calls, that a leader would serve; those for which its standby
// is old enough to have the missing events; and those for which it is known to have them all.
type worth struct{ reach, cover, whole int }

func (w worth) compare(o worth) int {
	return cmp.Or(cmp.Compare(w.reach, o.reach), cmp.Compare(w.cover, o.cover), cmp.Compare(w.whole, o.whole))
}

// add counts a switch. intact says that no event is missing, and covers that the standby of path
// is old enough.
func (w *worth) add(sw Switch, path Path, reach, intact, covers bool) {
	if !reach {
		return
	}
	w.reach += 1 + sw.Calls
	if intact = intact || path.Proven; intact || covers {
		w.cover += 1 + sw.Calls
	}
	if intact || covers && !path.Gap {
		w.whole += 1 + sw.Calls
	}
}

// ownWorth is the leader's. It has the benefit of the doubt while it may still connect.
func (p *Policy) ownWorth(now time.Time, c *Cluster) (w worth) {
	for _, sw := range c.Switches {
		since, beaten := p.beaten[sw.Name]
		var missing time.Duration
		others, proven := false, false
		for _, m := range c.Others {
			missing, others = max(missing, m.Report[sw.Name].Uncommitted), others || has(&m, sw)
			proven = proven || m.Report[sw.Name].Proven || m.Report[sw.Name].Overlapped
		}
		// Where continuity needs an anchor or an overlap, a new link has a gap even if no event is missing.
		intact := sw.Served || missing == 0 && !sw.Inherited && !proven
		own := c.Leader.Report[sw.Name]
		w.add(sw, own, sw.Served || has(&c.Leader, sw) || others && (!beaten || now.Sub(since) < connectWait && !c.Leader.Drained),
			intact, own.Standby >= max(sw.Down, min(missing, sw.Down+aligned))+settle)
	}
	return w
}

// worthOf is that of another member, if it were to lead.
func worthOf(m *Member, c *Cluster) (w worth) {
	for _, sw := range c.Switches {
		path, reaches := m.Report[sw.Name]
		own, ours := c.Leader.Report[sw.Name]
		tunnel := m.direct() && (ours && !own.Tunnelled || sw.Served)
		w.add(sw, path, reaches || tunnel, sw.Served && m.direct(), path.Standby >= max(sw.Down, path.Uncommitted)+settle)
	}
	return w
}

// successors are the members that could lead.
func successors(c *Cluster) (all []*Member) {
	for i := range c.Others {
		if m := &c.Others[i]; m.Voter && !m.Drained && m.Report != nil && next(m, c) != "" {
			all = append(all, m)
		}
	}
	return all
}

// next is the voter that leadership goes to on its way to m; empty: there is none.
func next(m *Member, c *Cluster) string {
	if m.direct() {
		return m.ID
	}
	for _, o := range c.Others {
		if o.Voter && o.direct() && slices.Contains(m.Through, o.ID) {
			return o.ID
		}
	}
	return ""
}

// avoidSlowDisks drops each member with a slow disk, unless it is worth more than all members
// without one. Late events are better than lost ones.
func avoidSlowDisks(all []*Member, c *Cluster) []*Member {
	healthy := slices.DeleteFunc(slices.Clone(all), (*Member).slowDisk)
	return slices.DeleteFunc(all, func(m *Member) bool {
		replaces := func(other *Member) bool { return worthOf(other, c).compare(worthOf(m, c)) >= 0 }
		return m.slowDisk() && slices.ContainsFunc(healthy, replaces)
	})
}

// urgent applies the criteria that decide whether clients are served and lose nothing.
func (p *Policy) urgent(now time.Time, c *Cluster) (Move, bool) {
	all := successors(c)
	if c.Leader.Drained { // an intermediate node could be drained too, and hand it back
		all = slices.DeleteFunc(all, func(m *Member) bool { return !m.direct() })
	}
	all = avoidSlowDisks(all, c)
	if len(all) == 0 {
		return Move{}, false
	}
	best := slices.MaxFunc(all, func(a, b *Member) int {
		return cmp.Or(
			worthOf(a, c).compare(worthOf(b, c)),
			cmp.Compare(len(b.Through), len(a.Through)),
			cmp.Compare(len(a.Report), len(b.Report)),
			compareMonitors(a, b, c),
			cmp.Compare(gaps(b), gaps(a)),
			cmp.Compare(independence(a, c), independence(b, c)),
			cmp.Compare(p.distance(b, c), p.distance(a, c)),
			cmp.Compare(b.ID, a.ID),
		)
	})
	m := Move{To: best.ID, Next: next(best, c)}
	switch own, theirs := p.ownWorth(now, c), worthOf(best, c); {
	case c.Leader.Drained:
		m.Reason = Drained
		return m, theirs.compare(own) >= 0
	case theirs.reach > own.reach:
		m.Reason = Reach
	case theirs.compare(own) > 0:
		m.Reason = Cover
	}
	return m, m.Reason != ""
}

// optional applies the other criteria, and returns how long the result must last.
func (p *Policy) optional(c *Cluster) (Move, time.Duration) {
	own := p.ownWorth(p.last, c)
	all := slices.DeleteFunc(successors(c), func(m *Member) bool { return !m.direct() || m.slowDisk() || worthOf(m, c).compare(own) < 0 })
	if m, reason, wait := bridge(all, c); m != nil {
		return optionalMove(m, reason), wait
	}
	// A move to a node without cover will wait. It is proposed last, so that operators learn of it.
	complete := slices.DeleteFunc(slices.Clone(all), func(m *Member) bool { return limited(m, c) || awaitsCover(m, c) })
	if m, wait := p.improvement(complete, c); m.To != "" {
		return m, wait
	}
	return p.improvement(all, c)
}

func optionalMove(to *Member, why Reason) Move {
	return Move{To: to.ID, Next: to.ID, Reason: why, Optional: true}
}

// improvement applies the criteria that restore no service. It modifies all.
func (p *Policy) improvement(all []*Member, c *Cluster) (Move, time.Duration) {
	// A tunnel is one more point of failure, and is kept even after the leader's own path returns.
	ownPaths := directPaths(&c.Leader, c)
	if i := slices.IndexFunc(all, func(m *Member) bool { return directPaths(m, c) > ownPaths }); i >= 0 {
		return optionalMove(all[i], Direct), directWait
	}
	all = slices.DeleteFunc(all, func(m *Member) bool {
		return directPaths(m, c) < ownPaths || len(m.Report) == 0 && len(c.Leader.Report) > 0
	})
	if p.Site != "" {
		if i := slices.IndexFunc(all, func(m *Member) bool { return m.Site == p.Site }); i >= 0 && c.Leader.Site != p.Site {
			return optionalMove(all[i], Preferred), proximityWait
		}
		if c.Leader.Site == p.Site {
			return Move{}, 0
		}
	}
	if all = slices.DeleteFunc(all, func(m *Member) bool { return m.RTT < Far }); !p.Nearest || len(all) == 0 {
		return Move{}, 0
	}
	best := slices.MinFunc(all, func(a, b *Member) int { return cmp.Compare(p.distance(a, c), p.distance(b, c)) })
	if now := p.distance(&c.Leader, c); now < Never && now-p.distance(best, c) >= max(Far, now/4) {
		return optionalMove(best, Proximity), proximityWait
	}
	return Move{}, 0
}

// limited reports whether a node's standby lacks monitors, so that a move to it would cause a gap.
func limited(m *Member, c *Cluster) bool {
	return slices.ContainsFunc(c.Switches, func(sw Switch) bool { return m.Report[sw.Name].Limited || m.Report[sw.Name].Starting })
}

func awaitsCover(m *Member, c *Cluster) bool {
	return slices.ContainsFunc(c.Switches, func(sw Switch) bool { return m.Report[sw.Name].AwaitsCover })
}

// compareMonitors ranks a node whose standbys have all monitors above one whose standbys do not.
func compareMonitors(a, b *Member, c *Cluster) int {
	switch {
	case limited(a, c) == limited(b, c):
		return 0
	case limited(a, c):
		return -1
	}
	return 1
}

// gaps counts the switches whose devices a node's standbys do not all cover.
func gaps(m *Member) (n int) {
	for _, path := range m.Report {
		if path.Gap {
			n++
		}
	}
	return n
}

// independence counts the signs that a node's standbys have not failed with an active link. One on the same
// server may not have noticed its fault yet.
func independence(m *Member, c *Cluster) (signs int) {
	for _, sw := range c.Switches {
		if sw.Failed == "" {
			continue
		}
		path := m.Report[sw.Name]
		if path.Uncommitted > 0 {
			signs++
		}
		if slices.ContainsFunc(path.Links, func(link string) bool { return link != sw.Failed }) {
			signs++
		}
	}
	return signs
}

// directPaths counts the switches that a node reaches without a tunnel, among those that the leader
// serves on a working link.
func directPaths(m *Member, c *Cluster) (n int) {
	for _, sw := range c.Switches {
		if path, ok := m.Report[sw.Name]; ok && !path.Tunnelled && !sw.Island && sw.Served && has(&c.Leader, sw) {
			n++
		}
	}
	return n
}

// distance is a node's mean round trip to the served switches, weighted by their traffic; Never
// if one has not been measured.
func (p *Policy) distance(m *Member, c *Cluster) time.Duration {
	var sum, weights float64
	for _, sw := range c.Switches {
		path, ok := m.Report[sw.Name]
		if !ok {
			path = c.Leader.Report[sw.Name]
		}
		switch {
		case !sw.Served:
			continue
		case path.RTT == 0:
			return Never
		case !ok:
			path.RTT += m.RTT
		}
		sum, weights = sum+p.weights[sw.Name]*float64(path.RTT), weights+p.weights[sw.Name]
	}
	if weights == 0 {
		return Never
	}
	return time.Duration(sum / weights)
}
