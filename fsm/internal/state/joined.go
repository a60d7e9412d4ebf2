package state

import (
	"cmp"
	"iter"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// JoinedCallOf returns the joined call that has a segment with an ID, or nil. Its record has the ID of a segment.
func (s *Data) JoinedCallOf(id uint64) *fsmpb.JoinedCall {
	if s.JoinedCalls.Len() == 0 {
		return nil
	}
	return s.JoinedCalls.At(s.joinedBySegment.At(id))
}

// RecordID returns the ID of the record in which applications see a call.
func (s *Data) RecordID(call uint64) uint64 {
	if j := s.JoinedCallOf(call); j != nil {
		return j.Record.Id
	}
	return call
}

// LiveRecord returns the live record that applications see under an ID, or nil.
func (s *Data) LiveRecord(id uint64) *fsmpb.CallRecord {
	switch j := s.JoinedCallOf(id); {
	case j == nil:
		return s.CallRecords.At(id)
	case j.Record.Id == id:
		return j.Record
	}
	return nil
}

// LiveRecords yields the live records that applications see, by ID.
func (s *Data) LiveRecords() iter.Seq[*fsmpb.CallRecord] {
	if s.JoinedCalls.Len() == 0 {
		return s.CallRecords.Values()
	}
	isSegment := func(c *fsmpb.CallRecord) bool { return s.JoinedCallOf(c.Id) != nil }
	all := slices.DeleteFunc(slices.Collect(s.CallRecords.Values()), isSegment)
	for j := range s.JoinedCalls.Values() {
		all = append(all, j.Record)
	}
	slices.SortFunc(all, func(a, b *fsmpb.CallRecord) int { return cmp.Compare(a.Id, b.Id) })
	return slices.Values(all)
}

// CallsOfRecord lists the monitored live calls of a joined call, or else the one with an ID.
func (s *Data) CallsOfRecord(id uint64) (calls []*fsmpb.Call) {
	segments := []*fsmpb.CallRecord{{Id: id}}
	if j := s.JoinedCallOf(id); j != nil {
		segments = j.Segments
	}
	for _, segment := range segments {
		if c, ok := s.MonitoredCall(segment.Id); ok {
			calls = append(calls, c)
		}
	}
	return calls
}

// CallsWithChannel lists the live records and the ended segments that have a leg with a channel, by ID.
func (s *Data) CallsWithChannel(sw string, channel uint64) iter.Seq[uint64] {
	return Values(Under(&s.legs, channelPrefix(sw, channel)))
}

// CallsWithDialog is CallsWithChannel for both ends of a SIP dialog.
func (s *Data) CallsWithDialog(sw string, dialog uint64) iter.Seq[uint64] {
	return Values(Under(&s.legs, dialogPrefix(sw, dialog)))
}

func channelPrefix(sw string, channel uint64) string { return sw + Sep + "c" + IDKey(channel) }

func dialogPrefix(sw string, dialog uint64) string { return sw + Sep + "d" + IDKey(dialog) }

// legKeys returns the index keys of a record, which may be nil. A live record and an ended segment have
// different keys, so the two tables can change in either order.
func legKeys(c *fsmpb.CallRecord) (keys []string) {
	for _, leg := range c.GetLegs() {
		suffix := IDKey(c.Id) + strconv.FormatBool(c.Ended)
		keys = append(keys, channelPrefix(c.Switch, leg.Channel)+suffix)
		if leg.Id != 0 {
			keys = append(keys, dialogPrefix(c.Switch, leg.Id)+suffix)
		}
	}
	return keys
}

func (s *Data) indexLegs(old, c *fsmpb.CallRecord) {
	if slices.Equal(old.GetLegs(), c.GetLegs()) {
		return
	}
	for _, key := range legKeys(old) {
		s.legs.delete(key)
	}
	for _, key := range legKeys(c) {
		s.legs.put(key, c.Id)
	}
}

// joinedCallChanged requires that a segment leaves one joined call before it enters another.
func (s *Data) joinedCallChanged(old, j *fsmpb.JoinedCall) {
	for _, segment := range old.GetSegments() {
		if slices.Contains(j.GetSegments(), segment) {
			continue
		}
		s.joinedBySegment.delete(segment.Id)
		if segment.Ended {
			s.indexLegs(segment, nil)
		}
	}
	for _, segment := range j.GetSegments() {
		if slices.Contains(old.GetSegments(), segment) {
			continue
		}
		s.joinedBySegment.put(segment.Id, j.GetRecord().GetId())
		if segment.Ended {
			s.indexLegs(nil, segment)
		}
	}
}
