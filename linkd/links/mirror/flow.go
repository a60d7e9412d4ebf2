package mirror

import (
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/evidence"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"google.golang.org/protobuf/proto"
)

// FlowOf is the flow of an event: the monitored device whose copy it is, and
// its call, or what it is about instead. The device is empty if it is no event.
func FlowOf(f *fsmpb.Fact) (via, name string) {
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		return b.Call.Via, b.Call.Subject.GetCall()
	case *fsmpb.Fact_Agent:
		return b.Agent.Via, "\x00agent"
	case *fsmpb.Fact_Feature:
		return b.Feature.Via, "\x00feature"
	case *fsmpb.Fact_Private:
		return b.Private.Via, "\x00private"
	case *fsmpb.Fact_Other:
		return b.Other.Via, "\x00other"
	}
	return "", ""
}

func isCall(f *fsmpb.Fact) bool { return f.GetCall() != nil }

// flow finds a flow, or begins it with a fact. It is aligned from the
// beginning if both connections' monitors on the device are up and it begins with
// our own event that begins a call, or they were up for so long that the log has what
// came before. Later it becomes so when it was quiet, or when nothing is left of it at a
// moment, and nothing was given up lately. None of this holds while copies are overdue.
func (m *Mirror) flow(in map[string]map[string]*flow, via, name string, ours *fsmpb.Fact, now time.Time) *flow {
	calls := in[via]
	if calls == nil {
		calls = make(map[string]*flow)
		in[via] = calls
	}
	s := calls[name]
	switch {
	case s == nil:
		both, long := m.monitored(via, now)
		s = &flow{aligned: !m.Overdue(via) && (long || both && ours != nil && begins(ours))}
		calls[name] = s
	case len(s.waiting) > 0:
	case now.Sub(s.last) > Quiet:
		m.writeOff(via, s.credits)
		s.credits, s.aligned, s.provisional = nil, !m.Overdue(via) && (s.aligned || !m.predates(via, now.Add(-m.late))), false
	case !s.aligned && now.Sub(s.over) > Quiet:
		if _, long := m.monitored(via, now); long {
			expired := 0
			for expired < len(s.credits) && now.Sub(s.credits[expired].at) > creditLife {
				expired++
			}
			m.writeOff(via, s.credits[:expired])
			s.credits = s.credits[expired:]
			s.aligned = len(s.credits) == 0 && !m.Overdue(via)
		}
	}
	return s
}

// realign is called after a fact and its copy have cancelled each other. If they came at about the
// same time and nothing else is left, both connections are at the same point of the flow.
func (m *Mirror) realign(device string, s *flow, arrived, proposed time.Time) {
	if s.aligned || len(s.waiting)+len(s.credits) > 0 || arrived.Sub(proposed).Abs() > settle {
		return
	}
	// An event from before the other connection's monitor may only resemble the fact.
	both, _ := m.monitored(device, arrived)
	s.aligned, s.provisional = both && arrived.Sub(m.theirMonitors[device]) > settle, true
}

// monitored tells whether both connections' monitors on a device are up, and whether
// they have been for long.
func (m *Mirror) monitored(device string, now time.Time) (both, long bool) {
	u, theirs := m.ownMonitors[device], m.theirMonitors[device]
	_, both = m.theirMonitors[device]
	both = both && u.fact != nil
	return both, both && !m.predates(device, now.Add(-m.late)) && now.Sub(theirs) > settle
}

// predates reports whether a fact that was proposed at some time may be older than our monitor on a device.
func (m *Mirror) predates(device string, proposed time.Time) bool {
	u := m.ownMonitors[device]
	return u.fact == nil || proposed.Sub(u.at) <= settle
}

// begins tells whether an event is one that only the beginning of a call at its
// device brings.
func begins(f *fsmpb.Fact) bool {
	switch f.GetCall().GetType() {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_OFFERED:
		return true
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_QUEUED:
		e := f.GetCall()
		return e.GetVia() == e.GetSubject().GetDevice()
	}
	return false
}

// find is the place of a fact's copy among those that wait; -1 if there is none. On an
// aligned flow only the next one can be it.
func (s *flow) find(f *fsmpb.Fact) int {
	return s.place(slices.IndexFunc(s.waiting, func(k *keptFact) bool { return same(f, k.fact) }))
}

// owed is the place of the fact that took effect, and whose copy f is.
func (s *flow) owed(f *fsmpb.Fact, now time.Time) int {
	return s.place(slices.IndexFunc(s.credits, func(c keptFact) bool {
		return (s.aligned || now.Sub(c.at) <= creditLife) && same(c.fact, f)
	}))
}

func (s *flow) place(i int) int {
	if s.aligned && i > 0 {
		return -1
	}
	return i
}

func (s *flow) credit(f *fsmpb.Fact, now, proposed time.Time) {
	if len(s.credits) < maxCredits {
		s.credits = append(s.credits, keptFact{fact: f, at: now, proposed: proposed})
	} else {
		s.aligned, s.over = false, now
	}
}

// dropCredits forgets what took effect and will have no copy.
func (s *flow) dropCredits() { s.credits, s.over = nil, time.Now() }

// first is when the oldest event of a flow came, for a choice among several.
func (s *flow) first() time.Time {
	if len(s.waiting) > 0 {
		return s.waiting[0].at
	}
	return s.credits[0].at
}

// ownName is our name of the call that a fact of the other connection is about.
// On one link both have the same.
func (m *Mirror) ownName(f *fsmpb.Fact, name string) (own string, met bool) {
	if !isCall(f) || f.Link == m.link {
		return name, true
	}
	own, met = m.ownNames[name]
	return own, met
}

// candidate is the flow that has what a fact looks for, and whose name is not
// paired yet: the one whose event came first.
func (m *Mirror) candidate(calls map[string]*flow, has func(*flow) bool, paired map[string]string) (name string) {
	var best *flow
	for n, s := range calls {
		if _, taken := paired[n]; taken || !has(s) {
			continue
		}
		if best == nil || s.first().Before(best.first()) || s.first().Equal(best.first()) && n < name {
			best, name = s, n
		}
	}
	return name
}

// pair notes that two names mean one call, and compares what came under both.
func (m *Mirror) pair(theirs, own string) {
	m.ownNames[theirs], m.theirNames[own] = own, theirs
	for via, calls := range m.unpaired {
		o := calls[theirs]
		if o == nil {
			continue
		}
		delete(calls, theirs)
		s := m.flow(m.flows, via, own, nil, time.Now())
		if s.last.Before(o.last) {
			s.last = o.last
		}
		if !o.aligned && len(o.credits) > 0 && !begins(o.credits[0].fact) {
			s.aligned = false // some of it may be from before our monitor
		}
		for _, c := range o.credits {
			switch i := s.find(c.fact); {
			case i >= 0:
				if m.took(s, i+1); i > 0 {
					s.over = time.Now()
				}
			case len(s.waiting) == 0:
				s.credits = append(s.credits, c)
			case s.aligned:
				m.disagree(via, own)
			}
		}
	}
}

// rename notes that our connection calls a call by another name now. Nobody said
// so: it may be a mistake.
func (m *Mirror) rename(via, theirs, before, now string) {
	delete(m.theirNames, before)
	m.pair(theirs, now)
	m.disagree(via, before)
	m.disagree(via, now)
}

// took takes the first n facts that wait off a flow: they took effect.
func (m *Mirror) took(s *flow, n int) {
	clear(s.waiting[:n])
	s.waiting = s.waiting[n:]
	m.waiting -= n
}

// disagree notes that the two connections don't bring the same of a call, as seen
// at a device: from here on nothing of it is aligned, for a while. What is no call
// is each device's own.
func (m *Mirror) disagree(via, own string) {
	m.mismatches++
	for device, calls := range m.flows {
		if s := calls[own]; s != nil && (device == via || !strings.HasPrefix(own, "\x00")) {
			s.aligned, s.over = false, time.Now()
		}
	}
}

// same reports whether two events are copies of one. Without the relay, private data counts too.
func same(old, new *fsmpb.Fact) bool {
	relayed := old.Verbatim != nil && new.Verbatim != nil
	return evidence.Same(old, new) && (relayed || proto.Equal(old.GetAgent(), new.GetAgent()) && proto.Equal(old.GetPrivate(), new.GetPrivate()))
}

// learn pairs the other calls that two copies of one event name: a transfer may
// give the call a new name.
func (m *Mirror) learn(theirs, ours *fsmpb.Fact) {
	if theirs.Link == m.link {
		return
	}
	a, b := anchor.CallIDs(theirs), anchor.CallIDs(ours)
	if len(a) != len(b) {
		return
	}
	for i, name := range a {
		if _, met := m.ownNames[name]; name != "" && b[i] != "" && !met && m.theirNames[b[i]] == "" {
			m.pair(name, b[i])
		}
	}
}
