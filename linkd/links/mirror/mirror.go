package mirror

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Limits of what a mirror remembers.
const (
	// Quiet is longer than the two connections' copies of an event can be apart. A
	// flow on which nothing came for so long holds nothing that is under way.
	Quiet = 5 * time.Second
	// settle is how long after a monitor came up the log may bring what the switch said
	// before. If it takes longer, the two connections seem to disagree.
	settle = time.Second
	// creditLife bounds a credit on a flow that isn't aligned.
	creditLife = 2 * time.Second
	maxCredits = 256 // on one flow
	maxNames   = 1 << 16
)

// Mirror recognises which events of a connection of our own took effect already,
// as the copies that another connection to the switch brought. Its owner locks it.
type Mirror struct {
	link  string
	limit int // of events that wait

	// flows are those of our connection, by monitored device and our name of the
	// call; unpaired are those of the other one, by its name, as long as nothing tells
	// which of ours they belong to.
	flows, unpaired      map[string]map[string]*flow
	ownNames, theirNames map[string]string   // the other connection's name of a call → ours, and back
	ownMonitors          map[string]keptFact // our monitors that are up
	ownTally             fsm.Tally           // of ownMonitors
	newest               time.Time           // when the last of them came up
	// theirMonitors are the other ones that are up, and since when; beforeMonitors are
	// those of the epoch before.
	theirMonitors, beforeMonitors map[string]time.Time
	single                        []*keptFact // facts that have no copy

	unread map[string][]unread // events of ours that nobody read yet, by monitored device
	spare  [][]byte            // for their texts
	differ time.Time           // until then nothing waits unread: the two connections write otherwise

	epoch        uint64 // of the facts that took effect last
	stamps       stamps // of that epoch
	beforeStamps stamps // of the one before
	followed     stamps // that Follow took last
	seq          uint64 // counts what came
	waiting      int
	lastTheirs   time.Time     // event of the other connection
	lastProposed time.Time     // the same by log time, which is earlier on a node that is catching up
	late         time.Duration // how far the node lagged at the last fact
	lastOwn      time.Time
	began        time.Time            // the epoch's first fact took effect
	passed       time.Time            // of what ours brought before that, nothing is to take effect any more
	overtaken    time.Time            // our connection has received the copies of facts applied well after this
	compared     map[string]time.Time // the switch told which calls a device has, and that took effect

	overdue map[string]time.Time // since when a device's copies may arrive without a credit

	// behind holds the devices with events that were dropped although the Raft log lacks them, until it
	// has a later event or a snapshot of the device.
	behind map[string]bool

	forgot  time.Time // when all that waited was last dropped
	dropped bool      // Left has left out events that the Raft log may lack

	mismatches uint64 // calls on which the two connections disagreed
}

// flow is what one monitored device hears of one call, or of its agents, in
// order.
type flow struct {
	// aligned: all that both connections bring of it is compared one by one. It
	// isn't if it may have begun before our monitor did, or after a disagreement;
	// it is again once it was quiet, nothing was left over of it for as long, or realign says so.
	aligned bool
	// provisional: a single match aligned it, so it may be off by a cycle of repeating events.
	provisional bool
	over        time.Time   // when something was left over: it was given up without its copy
	waiting     []*keptFact // of ours, that did not take effect yet
	credits     []keptFact  // that took effect, and that ours did not bring yet
	last        time.Time
}

// keptFact is a fact and when it came.
type keptFact struct {
	fact     *fsmpb.Fact
	at       time.Time
	seq      uint64
	proposed time.Time // of a credit: at, less the node's lag
	started  time.Time // of a monitor: at, which Forget does not move
}

// New makes a mirror for a connection of a link, which keeps at most limit events.
func New(link string, limit int) *Mirror {
	return &Mirror{
		link: link, limit: limit, flows: make(map[string]map[string]*flow), unpaired: make(map[string]map[string]*flow),
		ownNames: make(map[string]string), theirNames: make(map[string]string), ownMonitors: make(map[string]keptFact), compared: make(map[string]time.Time), theirMonitors: make(map[string]time.Time),
		unread: make(map[string][]unread), overdue: make(map[string]time.Time), behind: make(map[string]bool),
	}
}

// Commit takes a fact that took effect: it cancels its copy, or leaves a credit.
func (m *Mirror) Commit(f *fsmpb.Fact) { m.CommitLate(f, 0) }

// CommitLate is Commit on a node that applies the fact some time after it was proposed. Our events
// of that time are newer than the other connection's epoch, monitors and snapshots, and must be kept.
func (m *Mirror) CommitLate(f *fsmpb.Fact, late time.Duration) {
	now := time.Now()
	proposed := now.Add(-late)
	m.late = late
	if f.Epoch != m.epoch {
		m.readAll(now)
		m.newEpoch(f, proposed)
	}
	if h := f.GetInheritance(); fsm.Inherits(h, f.Ordinal) {
		m.inherited(h)
	}
	if u := f.GetMonitor(); u != nil {
		m.readAll(now) // it says nothing of what came before
		m.theirMonitor(u, proposed)
	}
	if s := f.GetDeviceSnapshot(); s.GetCallsKnown() {
		m.compared[s.Device] = proposed
		delete(m.behind, s.Device)
	}
	via, name := FlowOf(f)
	if via == "" {
		return
	}
	m.lastTheirs, m.lastProposed = now, proposed
	defer delete(m.behind, via)
	if m.recognise(f, via, name, now) {
		return
	}
	waits := func(s *flow) bool { return s.find(f) >= 0 }
	own, met := m.ownName(f, name)
	if !met {
		for name, s := range m.flows[via] {
			m.passOver(via, name, s)
		}
		if own = m.candidate(m.flows[via], waits, m.theirNames); own == "" {
			s := m.flow(m.unpaired, via, name, nil, now)
			s.last = now
			s.credit(f, now, proposed)
			return
		}
		m.pair(name, own)
	}
	s := m.flow(m.flows, via, own, nil, now)
	s.last = now
	m.passOver(via, own, s)
	switch i := s.find(f); {
	case i >= 0 && proposed.Before(m.ownMonitors[via].started) && s.waiting[i].at.Sub(proposed) > settle:
		// The fact predates our monitor, so that event only resembles it.
	case i == 0:
		ours := s.waiting[0]
		if s.aligned { // else it may be the copy of a later one
			m.pass(ours.at, now)
		}
		if m.took(s, 1); ours.fact.TextSum != f.TextSum {
			m.differ = now.Add(Quiet)
		}
		s.credits = slices.DeleteFunc(s.credits, func(c keptFact) bool { return m.predates(via, c.proposed) })
		m.learn(f, ours.fact)
		m.realign(via, s, ours.at, proposed)
	case i > 0: // the other one passed over those before
		arrived := s.waiting[i].at
		m.took(s, i+1)
		s.dropCredits()
		m.realign(via, s, arrived, proposed)
	case len(s.waiting) > 0 && s.aligned:
		m.disagree(via, own)
		s.credit(f, now, proposed)
	default:
		if s.aligned && isCall(f) && f.Link != m.link {
			if renamed := m.candidate(m.flows[via], waits, m.theirNames); renamed != "" {
				m.rename(via, name, own, renamed)
				m.took(m.flows[via][renamed], 1)
				return
			}
		}
		s.credit(f, now, proposed)
	}
}

// Arrive takes an event of our own connection. It says true if it is the copy of
// one that took effect; otherwise it waits for that, if keep says so.
func (m *Mirror) Arrive(f *fsmpb.Fact, keep bool) (twin bool) {
	via, _ := FlowOf(f)
	if via == "" {
		return false
	}
	now := time.Now()
	m.readAll(now)
	m.seq++
	return m.arrive(f, now, m.seq, keep)
}

func (m *Mirror) arrive(f *fsmpb.Fact, now time.Time, seq uint64, keep bool) (twin bool) {
	via, name := FlowOf(f)
	m.lastOwn = now
	s := m.flow(m.flows, via, name, f, now)
	s.last = now
	if len(s.credits) == 0 && isCall(f) && m.theirNames[name] == "" {
		owes := func(s *flow) bool { return s.owed(f, now) >= 0 }
		if theirs := m.candidate(m.unpaired[via], owes, m.ownNames); theirs != "" {
			m.pair(theirs, name)
		} else if len(m.theirNames) == 0 {
			// Both connections are of one link.
		} else if before := m.candidate(m.flows[via], owes, nil); before != "" && m.theirNames[before] != "" {
			m.rename(via, m.theirNames[before], before, name)
			m.flows[via][before].dropCredits()
			return true
		}
	}
	if i := s.owed(f, now); i >= 0 {
		took := s.credits[i]
		if s.aligned {
			m.overtake(took.at)
		}
		if s.credits = s.credits[i+1:]; i > 0 {
			s.over = now
		}
		m.learn(took.fact, f)
		m.realign(via, s, now, took.proposed)
		return true
	} else if len(s.credits) > 0 {
		if s.aligned {
			m.disagree(via, name)
		}
		s.dropCredits() // it is later than all of them
	}
	if keep {
		s.waiting = append(s.waiting, &keptFact{fact: f, at: now, seq: seq})
		m.waiting++
	}
	return false
}

// pass notes that an event of ours took effect.
func (m *Mirror) pass(arrived, applied time.Time) {
	if at := arrived.Add(-settle); m.passed.Before(at) {
		m.passed = at
	}
	m.overtake(applied)
}

// overtake notes that our connection has received the copy of a fact that was applied at that time.
func (m *Mirror) overtake(applied time.Time) {
	if at := applied.Add(-settle); m.overtaken.Before(at) {
		m.overtaken = at
	}
}

// expire drops the overtaken credits of a provisional flow. They would cancel later events of a flow
// that repeats itself, such as an agent's states. On other flows they mean only that a monitor lags.
func (m *Mirror) expire(via, name string, s *flow, now time.Time) {
	stale := func() bool {
		return s.aligned && s.provisional && len(s.credits) > 0 && s.credits[0].at.Before(m.overtaken)
	}
	if !stale() || m.ownMonitors[via].fact == nil {
		return
	}
	if m.readAll(now); stale() {
		m.disagree(via, name)
		s.dropCredits()
	}
}

// passOver drops what waits on a flow although the log has what came a second later. And what came before
// the other connection heard of the device, once the log has a snapshot of that: nobody will bring it, as with
// calls that began while no link was driven. Told after the next claim their first events would begin them
// anew.
func (m *Mirror) passOver(via, name string, s *flow) {
	if len(s.waiting) == 0 {
		return
	}
	heard := m.theirMonitors[via]
	if heard.Before(m.began) {
		heard = m.began
	}
	until, n := m.passed, 0
	if at, ok := m.compared[via]; ok && !at.Before(heard) && until.Before(heard) {
		until = heard
	}
	for n < len(s.waiting) && isCall(s.waiting[n].fact) && s.waiting[n].at.Before(until) {
		n++
	}
	if n == 0 {
		return
	}
	missed := s.aligned && !s.waiting[n-1].at.Before(heard) // the other connection was to bring it
	if m.took(s, n); missed {
		m.behind[via] = true
		m.disagree(via, name)
	}
}

func (m *Mirror) passOverAll() {
	for via, calls := range m.flows {
		for name, s := range calls {
			m.passOver(via, name, s)
		}
	}
}

// newEpoch begins with another connection on the other side.
func (m *Mirror) newEpoch(first *fsmpb.Fact, began time.Time) {
	m.began, m.compared = began, make(map[string]time.Time)
	if m.epoch != 0 {
		m.beforeMonitors, m.theirMonitors = m.theirMonitors, make(map[string]time.Time)
		clear(m.unpaired)
		m.forgetNames() // they are good on one connection
	}
	m.beforeStamps = m.stamps
	m.epoch, m.stamps = first.Epoch, stamps{link: first.Link, monitors: first.Epoch, names: first.Epoch}
	if m.followed.epoch == m.epoch { // the mirror began in the middle of it
		m.stamps = m.followed
	}
}

// Name is our name of a call that the other connection names so; empty if it isn't
// known for sure.
func (m *Mirror) Name(device string, theirs *fsmpb.CallName) string {
	switch own := m.ownNames[theirs.Call]; {
	case theirs.Epoch != m.stamps.names:
		return ""
	case theirs.Link == m.link:
		return theirs.Call
	case m.flows[device][own] != nil && !m.flows[device][own].aligned:
		return ""
	default:
		return own
	}
}

// Theirs returns the other connection's link and its ID of one of our calls; the ID is empty
// unless the two have been paired.
func (m *Mirror) Theirs(own string) (link, call string) { return m.stamps.link, m.theirNames[own] }

// Watched says that the other connection's monitor on a device has been up in an epoch
// for nobody knows how long.
func (m *Mirror) Watched(device string, epoch uint64) {
	if m.epoch == 0 {
		m.epoch, m.stamps = epoch, stamps{monitors: epoch, names: epoch}
	}
	if _, known := m.theirMonitors[device]; !known {
		m.theirMonitors[device] = time.Time{}
	}
}

// Mismatches counts the calls on which the two connections disagreed.
func (m *Mirror) Mismatches() uint64 { return m.mismatches }

// theirMonitor notes a monitor of the other connection.
func (m *Mirror) theirMonitor(u *fsmpb.UpstreamMonitor, now time.Time) {
	if !u.Up {
		delete(m.theirMonitors, u.Device)
	} else if _, up := m.theirMonitors[u.Device]; !up {
		if m.theirMonitors[u.Device] = now; u.Stood {
			m.theirMonitors[u.Device] = m.beforeMonitors[u.Device]
		}
	}
}

// Keep takes what has no copy: it stands in its place among the events.
func (m *Mirror) Keep(f *fsmpb.Fact) {
	now := time.Now()
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		m.readAll(now)
		m.ownMonitor(f, now)
	case *fsmpb.Fact_Status: // the present one is told at the claim
		switch b.Status.Status {
		case fsm.StatusEnabled, fsm.StatusDisabled: // our monitors are gone with it
			clear(m.ownMonitors)
			m.ownTally = fsm.Tally{}
			m.Forget()
		}
	case *fsmpb.Fact_Lost:
		m.Forget()
	default:
		m.seq++
		m.single = append(m.single, &keptFact{fact: f, at: now, seq: m.seq})
	}
}

// Forget drops all that waits: nothing is aligned any more.
func (m *Mirror) Forget() {
	m.mismatches++
	m.forgot = time.Now()
	for _, flows := range []map[string]map[string]*flow{m.flows, m.unpaired} {
		for device, calls := range flows {
			for _, s := range calls {
				m.writeOff(device, s.credits)
			}
		}
		clear(flows)
	}
	clear(m.unread)
	m.waiting, m.single = 0, nil
	m.newest = time.Now()
	for d, u := range m.ownMonitors {
		u.at = m.newest
		m.ownMonitors[d] = u
	}
}

// Restart is Forget for when it isn't known any more what took effect.
func (m *Mirror) Restart() {
	m.Forget()
	m.mismatches--
	m.epoch, m.stamps = 0, stamps{}
	clear(m.theirMonitors)
	clear(m.beforeMonitors)
	clear(m.compared)
	m.forgetNames()
}

func (m *Mirror) forgetNames() {
	clear(m.ownNames)
	clear(m.theirNames)
}

// Full tells whether no more may wait.
func (m *Mirror) Full() bool { return m.waiting+len(m.single) >= m.limit }

// Forgot returns when the mirror last dropped all its events; zero: it never has.
func (m *Mirror) Forgot() time.Time { return m.forgot }

// Dropped reports whether Left omitted events because it could not compare them with the Raft log.
func (m *Mirror) Dropped() bool { return m.dropped || len(m.behind) > 0 }

// WouldDrop reports whether Left would omit such events now.
func (m *Mirror) WouldDrop() bool {
	m.readAll(time.Now())
	m.passOverAll()
	for device, calls := range m.flows {
		for _, s := range calls {
			if !s.aligned && len(s.waiting) > 0 && m.ownMonitors[device].fact != nil {
				return true
			}
		}
	}
	return m.NeedsProbe() || len(m.behind) > 0
}

// WaitsSince tells whether a copy that came before at still waits.
func (m *Mirror) WaitsSince(at time.Time) bool {
	m.readAll(at)
	for _, calls := range m.flows {
		for _, s := range calls {
			if len(s.waiting) > 0 && s.waiting[0].at.Before(at) {
				return true
			}
		}
	}
	return false
}

// Oldest returns when the oldest event arrived that a claim would commit; zero if there is none.
func (m *Mirror) Oldest() (at time.Time) {
	m.readAll(time.Now())
	m.passOverAll()
	for _, calls := range m.flows {
		for _, s := range calls {
			if s.aligned && len(s.waiting) > 0 && (at.IsZero() || s.waiting[0].at.Before(at)) {
				at = s.waiting[0].at
			}
		}
	}
	return at
}

// Unheard counts the devices of which ours brought something before at that the other
// connection doesn't: it has brought nothing at all since.
func (m *Mirror) Unheard(at time.Time) (n int) {
	m.readAll(at)
	for _, calls := range m.flows {
		for _, s := range calls {
			if s.aligned && len(s.waiting) > 0 && s.waiting[0].at.Before(at) && m.lastTheirs.Before(s.waiting[0].at) {
				n++
				break
			}
		}
	}
	return n
}

// Sweep forgets flows on which nothing came for long, though other events did.
// What still waits on one shows that the two connections disagree.
func (m *Mirror) Sweep() {
	now := time.Now()
	m.readAll(now.Add(-settle))
	m.passOverAll()
	over := func(s *flow) bool { return now.Sub(s.last) > Quiet+settle } // what came since may be unread
	for via, calls := range m.flows {
		for name, s := range calls {
			switch m.expire(via, name, s, now); {
			case !over(s):
			case m.ownMonitors[via].fact == nil && len(s.waiting) == 0: // ours doesn't bring it
				delete(calls, name)
			case len(s.waiting) > 0 && m.lastProposed.Sub(s.last) > Quiet,
				len(s.credits) > 0 && m.lastOwn.Sub(s.last) > Quiet:
				if s.aligned {
					m.disagree(via, name)
				}
				fallthrough
			case len(s.waiting) == 0 && len(s.credits) == 0:
				m.waiting -= len(s.waiting)
				m.writeOff(via, s.credits)
				delete(calls, name)
			}
		}
		if len(calls) == 0 {
			delete(m.flows, via)
		}
	}
	maps.DeleteFunc(m.unpaired, func(via string, calls map[string]*flow) bool {
		for name, s := range calls {
			if over(s) {
				m.writeOff(via, s.credits)
				delete(calls, name)
			}
		}
		return len(calls) == 0
	})
	if len(m.ownNames) > maxNames {
		m.forgetNames()
	}
}
