package sim

import (
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// episodeRun is the state of one episode from its first fault to its verdict. Where a function takes one, nil
// stands for the start of the run.
type episodeRun struct {
	episode Episode
	began   time.Time
	plans   map[*domain]plan
	// needs is used by the goroutine that judges, and by no other.
	needs promise.Needs

	mu     sync.Mutex
	course course
}

// course is what the simulator has seen during an episode. It can withdraw a row that allows a loss, but add none.
type course struct {
	// statusPromised says that status has promised to survive the fault, and statusWarned that it had a warning.
	statusPromised, statusWarned bool
	// leaderStayed says that no other node than a fault's own led when that fault ended.
	leaderStayed bool
	// struck has the faults that have ended.
	struck []strike
	// claims and linkEnds are the times at which a leader's link became active and ceased to be. The claims
	// include those between the last check and the episode.
	claims, linkEnds []time.Time
	elections        []election
	// withoutLink is the longest time in which no leader had an active link with the status normal.
	withoutLink time.Duration
	// linkEnded is when a leader lost its link, until the next claim. Slow commits can hide that from its state.
	linkEnded time.Time
	// lacksSpare says that the leader had no other connection when a link began to refuse work.
	lacksSpare bool
}

type election struct {
	winner int // the index of a voter
	at     time.Time
}

// strike is a fault with the times of its start and its repair.
type strike struct {
	Fault
	period
}

func (c *course) noteLinkEnd() {
	c.linkEnded = time.Now()
	c.linkEnds = append(c.linkEnds, c.linkEnded)
}

// claimsAfter allows a nil episode.
func (ep *episodeRun) claimsAfter(t time.Time) (claims []time.Time) {
	ep.note(func(c *course) { claims = slices.DeleteFunc(slices.Clone(c.claims), t.After) })
	return claims
}

func (c *course) noteClaim() {
	c.claims = append(c.claims, time.Now())
	if !c.linkEnded.IsZero() {
		c.withoutLink = max(c.withoutLink, time.Since(c.linkEnded))
	}
	c.linkEnded = time.Time{}
}

// conduct is what one client has done and received during an episode.
type conduct struct {
	reported   bool          // it has received a report of a loss
	lastReport time.Time     // of all those since the run began; zero if there was none
	isFirst    bool          // it is a switch's first T-Server
	behind     time.Duration // how far it may have been behind when a connection ended
	expired    bool          // its session or monitors may have expired, or it has confirmed nothing
	noReplay   bool          // its listener promises no replay, or it is a Cisco client that has reset its connection
	namesake   bool          // a second session has its name
}

// situation is all that an exception may consider.
type situation struct {
	plan
	course
	client conduct
	began  time.Time
	// monitored has the devices of the switch's first T-Server.
	monitored []string
	gap       bool // the cluster has listed a gap of the switch
	// islandFormed says that the island's node was partitioned.
	islandFormed bool
	// islandRestarted says that it has started a new process.
	islandRestarted bool
	// islandServed says that it has led an island.
	islandServed bool
}

// note records an observation. It does nothing before the first episode.
func (ep *episodeRun) note(change func(*course)) {
	if ep == nil {
		return
	}
	ep.mu.Lock()
	defer ep.mu.Unlock()
	change(&ep.course)
}

// situation returns that of a switch's client.
func (d *domain) situation(ep *episodeRun, client conduct) *situation {
	ep.mu.Lock()
	defer ep.mu.Unlock()
	return &situation{
		plan: ep.plans[d], course: ep.course, client: client, began: ep.began, monitored: d.monitored,
		gap: len(d.losses.gaps) > 0, islandFormed: d.w.islandFormed.Load(), islandRestarted: d.w.islandRestarted.Load(),
		islandServed: d.w.islandServed.Load(),
	}
}

// terms returns what the exceptions allow a switch's client.
func (d *domain) terms(ep *episodeRun, client conduct) *promise.Terms {
	return promise.NewTerms(ep.needs, d.situation(ep, client).allowances()...)
}

func (s *situation) allowances() (all []promise.Allowance) {
	for _, x := range exceptions {
		if !s.meets(x) {
			continue
		}
		a := promise.Allowance{Exception: x.name, Check: x.check}
		if x.by != nil {
			a.Slack = x.by(s)
		}
		if x.reach != nil {
			x.reach(s, &a)
		}
		switch {
		case x.by != nil && a.Slack <= 0:
		case x.during == nil:
			all = append(all, a)
		default:
			for _, p := range x.during(s) {
				a.From, a.To = p.from, p.to
				all = append(all, a)
			}
		}
	}
	return all
}

// meets reports whether an exception applies. A promise of status overrules those that allow a loss.
func (s *situation) meets(x exception) bool {
	if x.check != promise.NoLoss {
		return x.when(s)
	}
	if s.statusPromised && !x.despiteStatus {
		return false
	}
	return x.when(&situation{plan: s.plan}) // it must not see how the episode has gone
}

// mayLose reports whether the episode may have a gap.
func (s *situation) mayLose() bool { return slices.ContainsFunc(lossExceptions, s.meets) }

// at returns the time of an offset in the schedule.
func (s *situation) at(ms int) time.Time { return s.began.Add(milliseconds(ms)) }

// firstFault returns when the first fault strikes, other than one of clients.
func (s *situation) firstFault() time.Time {
	faults := s.e.without(Nothing, Reconnect)
	if len(faults) == 0 {
		faults = s.e
	}
	return s.at(slices.MinFunc(faults, func(a, b Fault) int { return a.At - b.At }).At)
}

// addresses returns those of the nodes that faults of the kinds strike.
func (s *situation) addresses(strikes func(Kind) bool) []string {
	all := []string{}
	for _, f := range s.e {
		for voter := range s.o.Nodes {
			if strikes(f.Kind) && (kinds[f.Kind].shared || voter == s.voter(f)) {
				all = append(all, voterIP(voter))
			}
		}
	}
	return all
}

// deviation is one that a client or node has shown while the episode ran. It is judged at the end.
type deviation struct {
	promise.Deviation
	text string
}
