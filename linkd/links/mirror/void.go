package mirror

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The mirror dates a committed fact by when its own node applies it. A node that catches up after
// a partition therefore gives up events as older than the other connection's monitors, although
// their copies follow in the Raft log. Such events are never committed, but for a moment they still
// cancel their copies. Otherwise each copy would leave a credit that a later, similar call could take.

// keepVoid remembers the events of a flow that were given up only because of that date.
func (m *Mirror) keepVoid(s *flow, events []*keptFact) {
	for _, k := range events {
		if !k.at.Before(m.passed) {
			m.voided = time.Now()
			s.void = append(s.void, &keptFact{k.fact, m.voided, k.seq})
		}
	}
}

// cancelVoid cancels the oldest void event among some flows that is a copy of f, and reports
// whether there was one. theirs is the other connection's name of the call, if it is not paired yet.
func (m *Mirror) cancelVoid(f *fsmpb.Fact, calls map[string]*flow, theirs string, now time.Time) bool {
	if now.Sub(m.voided) > settle {
		return false
	}
	isCopy := func(k *keptFact) bool { return now.Sub(k.at) <= settle && same(f, k.fact) }
	own, at := "", 0
	for name, s := range calls {
		i := slices.IndexFunc(s.void, isCopy)
		if i >= 0 && (theirs == "" || m.theirNames[name] == "") && (own == "" || s.void[i].seq < calls[own].void[at].seq) {
			own, at = name, i
		}
	}
	if own == "" {
		return false
	}
	s := calls[own]
	ours := s.void[at].fact
	if s.void, s.last = s.void[at+1:], now; theirs != "" {
		m.pair(theirs, own)
	}
	m.learn(f, ours)
	return true
}
