package report

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// A call has been called back once a later call has reached its customer, whoever made it. Only calls
// and numbers that the reader may see count.

// talk is an ended call that has reached a person.
type talk struct {
	number  uint64
	beganMS int64
}

// reached reports whether a call was answered, and its caller did not give up in a queue afterwards.
func reached(c *fsmpb.CallRecord) bool {
	return c.AnsweredBy != "" && (!c.Ended || c.Outcome != fsmpb.CallRecord_ABANDONED)
}

// ends are a call's calling and called parties.
type ends struct{ calling, called string }

// endsOf returns the ends that a reader sees of a call, which may be nil.
func endsOf(c *appevent.Call) ends {
	if c == nil {
		return ends{}
	}
	return ends{c.Calling, c.Called}
}

// endsArePublic reports whether every reader of a call sees its ends: no number is withheld, and neither
// end has joined after a DN had left.
func endsArePublic(c *fsmpb.CallRecord) bool {
	var joined uint32
	for _, p := range c.Parties {
		if p.Device == c.Calling || p.Device == c.Called {
			joined = max(joined, p.Joined)
		}
	}
	missedThem := func(p *fsmpb.CallParty) bool { return p.Dn && p.Left < joined }
	return !c.CallingWithheld && len(c.Withheld) == 0 && !slices.ContainsFunc(c.Parties, missedThem)
}

// visibleEnds returns the ends of an ended call that the reader may see.
func (s *Search) visibleEnds(c *summary) ends {
	switch {
	case !s.permitted.sees(c):
		return ends{}
	case c.public:
		return c.ends
	}
	return endsOf(s.permitted.show(c))
}

// calledBack reports whether a later conversation has a call's customer.
func (s *Search) calledBack(c *summary) bool {
	own, direction := s.visibleEnds(c), fsmpb.CallRecord_Direction(c.direction)
	customer := own.calling
	if direction == fsmpb.CallRecord_OUTBOUND {
		customer = own.called
	}
	if direction == fsmpb.CallRecord_INBOUND && !phone.Identifies(customer) {
		return false
	}
	returns := func(later ends) bool { // a colleague's own calls return nothing
		return phone.Same(later.called, customer) || direction != fsmpb.CallRecord_INTERNAL && phone.Same(later.calling, customer)
	}
	key := phone.Key(customer)
	for _, t := range slices.Backward(s.index.talksWith(key)) {
		if t.beganMS <= c.beganMS {
			continue
		}
		if i := above(s.calls, t.number-1); i < len(s.calls) && s.calls[i].number == t.number && returns(s.visibleEnds(&s.calls[i])) {
			return true
		}
	}
	return slices.ContainsFunc(s.liveTalks(key), func(later *fsmpb.CallRecord) bool {
		return later.BeganMs > c.beganMS && returns(endsOf(s.permitted.Call(s.v, later)))
	})
}

// liveTalks returns the live conversations that may have a number.
func (s *Search) liveTalks(key uint32) []*fsmpb.CallRecord {
	if s.live == nil {
		s.live = make(map[uint32][]*fsmpb.CallRecord)
		for c := range s.v.CallRecords() {
			if c.Switch == s.Viewer.Switch && reached(c) {
				for _, key := range keysOf([]string{c.Calling, c.Called}) {
					s.live[key] = append(s.live[key], c)
				}
			}
		}
	}
	return s.live[key]
}
