package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call that crosses a trunk between two servers is a call on each. These are the segments of a joined call.
//
// A segment's record follows its own server's events by the usual rules, but applications do not see it.
// They see one record, which is derived from all segments after each change. So the result does not depend
// on how the two servers' events interleave in the Raft log.
//
//	legs.go     the external channels of a record, with their SIP dialogs
//	join.go     which segments form a joined call, and whose ID it keeps
//	joinwait.go how long a segment waits for another
//	wires.go    the paths from segment to segment
//	derive.go   the record
//	announce.go its events
//	share.go    what CSTA and Cisco clients learn of the other segments

// joined is a private copy of a joined call.
type joined struct {
	record
	segments  []*fsmpb.CallRecord // never empty; a live one is also in Tables.CallRecords
	announced *fsmpb.CallRecord   // the record before the present change; empty if it has had no event
}

// keptAttempts is the number of ended, unanswered segments that a joined call keeps. The record has their
// parties, and a queue adds one for each phone that it rings.
const keptAttempts = 8

// segment returns a live record or an ended segment, or nil.
func (t *Journals) segment(id uint64) *fsmpb.CallRecord {
	if c := t.get(id); c != nil {
		return c
	}
	for _, c := range t.JoinedCallOf(id).GetSegments() {
		if c.Id == id {
			return c
		}
	}
	return nil
}

// loadJoined returns the joined call of a segment. Any other record becomes the only segment of a new one.
func (t *Journals) loadJoined(c *fsmpb.CallRecord) *joined {
	stored := t.JoinedCallOf(c.Id)
	if stored == nil {
		stored = &fsmpb.JoinedCall{Record: c, Segments: []*fsmpb.CallRecord{c}}
	}
	r := edit(t.Data, stored.Record, lastChange(stored.Record))
	r.Legs, r.Dialogs, r.Ended, r.isDerived = nil, nil, false, true
	t.keepStateAtGap(r)
	j := &joined{record: r, segments: slices.Clone(stored.Segments), announced: new(fsmpb.CallRecord)}
	if before := t.LiveRecord(r.Id); before.GetSequence() > 0 {
		j.announced = before
	}
	return j
}

// putSegment stores a changed record if it is a segment or becomes one, and reports whether it did.
func (t *Journals) putSegment(r record, e event) bool {
	if len(r.Legs) == 0 && t.JoinedCalls.Len() == 0 {
		return false
	}
	merged, partners := t.mergedInto(r), t.partnersOf(r)
	if len(merged)+len(partners) == 0 && t.JoinedCallOf(r.Id) == nil && startDeadline(r.CallRecord, r.CallRecord) <= t.TimeMS {
		return false
	}
	j := t.loadJoined(r.CallRecord)
	t.updateSegment(j, r, e)
	superseded := t.takeMerged(j, merged)
	before := len(j.segments)
	for _, p := range partners {
		j = t.join(j, p)
	}
	j.derive()
	if e == noEvent && len(j.segments) > before {
		e = event{kind: fsmpb.JournalEvent_UPDATED}
	}
	t.announce(j, r.CallRecord, e)
	for _, old := range superseded {
		t.finish(old)
	}
	t.storeJoined(j)
	return true
}

// updateSegment stores a segment's new state.
func (t *Journals) updateSegment(j *joined, r record, e event) {
	j.elapse(lastChange(r.CallRecord))
	if e != noEvent || r.Sequence == 0 {
		r.Sequence++ // it orders the exits of the segment's parties
	}
	if t.takeData(r) {
		j.setData(r.Data)
	}
	i := j.indexOf(r.Id)
	for _, p := range r.Parties {
		if partyOf(j.segments[i], p.Device) == nil {
			j.addFormer(p)
		}
	}
	j.segments[i] = r.CallRecord
	if r.Ended {
		t.tables.CallRecords.Delete(r.Id)
		return
	}
	t.tables.CallRecords.Put(r.CallRecord)
	t.touched = append(t.touched, r.Id)
}

func (j *joined) indexOf(segment uint64) int {
	return slices.IndexFunc(j.segments, func(c *fsmpb.CallRecord) bool { return c.Id == segment })
}

// active lists the segments that have not merged into another call of their server.
func (j *joined) active() []*fsmpb.CallRecord {
	return slices.DeleteFunc(slices.Clone(j.segments), func(c *fsmpb.CallRecord) bool { return c.Into != 0 })
}

// endSegment ends a record if it is a segment or may still become one, and reports whether it did.
func (t *Journals) endSegment(r record) bool {
	if t.JoinedCallOf(r.Id) == nil && (r.Into != 0 || t.endDeadline(r.CallRecord) <= t.TimeMS) {
		return false
	}
	if result := t.get(r.Into); result != nil { // it takes over the other segments first
		t.putSegment(edit(t.Data, r.CallRecord, lastChange(r.CallRecord)), noEvent)
		t.putSegment(edit(t.Data, result, lastChange(result)), noEvent)
	}
	t.unsuspend(r)
	r.release()
	if !t.putSegment(r, noEvent) {
		j := t.loadJoined(r.CallRecord)
		t.updateSegment(j, r, noEvent)
		t.storeJoined(j)
	}
	return true
}

// storeJoined stores a joined call, or ends it after its last segment.
func (t *Journals) storeJoined(j *joined) {
	if !slices.ContainsFunc(j.segments, func(c *fsmpb.CallRecord) bool { return !c.Ended }) {
		dueMS := t.endDeadline(j.segments...)
		if dueMS <= t.TimeMS {
			t.deleteJoined(j.Id)
			t.finish(j.record)
			return
		}
		t.SetDeadline(fsmpb.DeadlineKind_TRUNK_JOIN, state.Decimal(j.Id), dueMS)
	}
	j.dropOldSegments()
	t.tables.JoinedCalls.Put(&fsmpb.JoinedCall{Record: j.CallRecord, Segments: j.segments})
	t.touchedJoined = append(t.touchedJoined, j.Id)
}

func (t *Journals) deleteJoined(id uint64) {
	if t.JoinedCalls.At(id) != nil {
		t.tables.JoinedCalls.Delete(id)
		t.ClearDeadline(fsmpb.DeadlineKind_TRUNK_JOIN, state.Decimal(id))
	}
}

// dropOldSegments bounds the ended segments. The caller's stays, and so does the one with the record's ID.
func (j *joined) dropOldSegments() {
	var attempts, conversations int
	for i := len(j.segments) - 1; i > 0; i-- {
		c, isSurplus := j.segments[i], false
		switch {
		case !c.Ended || c.Id == j.Id:
		case c.AnsweredBy == "" || c.Into != 0:
			attempts++
			isSurplus = attempts > keptAttempts
		default:
			conversations++
			isSurplus = conversations > state.MaxParties
		}
		if isSurplus {
			j.segments = slices.Delete(j.segments, i, i+1)
		}
	}
}
