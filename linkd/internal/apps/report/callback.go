package report

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// A call has been called back once a later call has reached its customer, whoever made it. Only calls
// and numbers that the reader may see count.

// talk is a call in which a person has answered.
type talk struct {
	beganMS int64
	number  uint64            // of an ended call
	live    *fsmpb.CallRecord // or else its record
}

// customerOf returns the party that a missed call should be returned to.
func customerOf(outbound bool, calling, called string) string {
	if outbound {
		return called
	}
	return calling
}

// reached reports whether a call was answered, and its caller did not give up in a queue afterwards.
func reached(c *fsmpb.CallRecord) bool {
	return c.AnsweredBy != "" && (!c.Ended || c.Outcome != fsmpb.CallRecord_ABANDONED)
}

// talksWith returns the conversations that may have a call's customer, in the order of their ends.
func (s *search) talksWith(c *summary) []talk {
	if s.talks == nil {
		s.indexTalks()
	}
	return s.talks[c.customer]
}

func (s *search) indexTalks() {
	wanted := make(map[uint32][]talk)
	for i := range s.all {
		if c := &s.all[i]; s.has(c.beganMS) && allows(s.Outcomes, c.outcome) {
			wanted[c.customer] = nil
		}
	}
	add := func(t talk, keys []uint32) {
		for _, key := range keys {
			if talks, ok := wanted[key]; ok {
				wanted[key] = append(talks, t)
			}
		}
	}
	for i := range s.all {
		if c := &s.all[i]; c.reached && c.beganMS > s.FromMS {
			add(talk{beganMS: c.beganMS, number: c.number}, c.keys)
		}
	}
	for c := range s.v.CallRecords() {
		if c.Switch == s.Viewer.Switch && reached(c) {
			add(talk{beganMS: c.BeganMs, live: c}, keysOf([]string{c.Calling, c.Called}))
		}
	}
	s.talks = wanted
}

// calledBack reports whether a later conversation has a call's customer. A colleague's own calls return nothing.
func (s *search) calledBack(c *summary, call *appevent.Call) bool {
	customer := customerOf(c.direction == fsmpb.CallRecord_OUTBOUND, call.Calling, call.Called)
	reader := appevent.Viewer{Switch: s.Viewer.Switch, Rights: s.Viewer.Rights}
	for _, t := range slices.Backward(s.talksWith(c)) {
		if t.beganMS <= c.beganMS {
			continue
		}
		record := t.live
		if record == nil {
			record, _ = s.v.EndedCall(reader.Switch, t.number)
		}
		if record == nil {
			continue
		}
		later := reader.Call(s.v, record)
		if later != nil && (phone.Same(later.Called, customer) || c.direction != fsmpb.CallRecord_INTERNAL && phone.Same(later.Calling, customer)) {
			return true
		}
	}
	return false
}
