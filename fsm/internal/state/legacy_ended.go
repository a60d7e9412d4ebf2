package state

import "github.com/holdline/holdline/fsm/fsmpb"

// Below LevelLatestEndedRecord, a call that has ended twice is found under the record that was written
// last, and under none once that is deleted. Data.endedLegacy has the calls for which that differs from
// Data.endedByID.

func (s *Data) legacyEndedNumber(call uint64) uint64 {
	if number, differs := s.endedLegacy.Get(call); differs {
		return number
	}
	return s.endedByID.At(call)
}

func (s *Data) legacyEndedCallChanged(old, c *fsmpb.EndedCall) {
	call, number := c.GetCall(), c.GetNumber()
	if c == nil {
		call = old.Call
		if before := s.legacyEndedNumber(call); before != old.Number {
			number = before
		}
	}
	s.indexEndedCall(old, c)
	if number == s.endedByID.At(call) {
		s.endedLegacy.delete(call)
	} else {
		s.endedLegacy.put(call, number)
	}
}
