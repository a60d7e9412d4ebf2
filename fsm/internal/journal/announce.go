package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// event is an event of a call, without its record.
type event struct {
	kind   fsmpb.JournalEvent_Type
	device string
}

// noEvent stands for a change that applications do not receive.
var noEvent event

// announce appends the events of a joined call for a change of one segment. Ringing, answering and leaving
// follow from the record's parties, because they can depend on a join or on another segment.
func (t *Journals) announce(j *joined, segment *fsmpb.CallRecord, e event) {
	if dueMS := startDeadline(j.CallRecord, j.segments[0]); dueMS > t.TimeMS {
		t.SetDeadline(fsmpb.DeadlineKind_TRUNK_JOIN, state.Decimal(j.Id), dueMS)
		return
	}
	t.start(j.record)
	e.device = wiresOf(j.active()).subjectOf(segment, e)
	events := j.partyEvents()
	switch e.kind {
	case fsmpb.JournalEvent_TRANSFERRED, fsmpb.JournalEvent_CONFERENCED:
		events = []event{e}
	case fsmpb.JournalEvent_UPDATED:
		if len(events) == 0 {
			events = []event{e}
		}
	case fsmpb.JournalEvent_QUEUED, fsmpb.JournalEvent_HELD, fsmpb.JournalEvent_RETRIEVED, fsmpb.JournalEvent_DIVERTED, fsmpb.JournalEvent_FAILED:
		if e.device != "" {
			events = slices.DeleteFunc(events, func(o event) bool { return o.device == e.device })
			events = slices.Insert(events, 0, e)
		}
	}
	for _, e := range events {
		r := j.record
		if e == (event{fsmpb.JournalEvent_ANSWERED, j.AnsweredBy}) && j.announced.GetAnsweredBy() == "" {
			r.eventMS = j.AnsweredMs // readers recognise the first answer by its time
		}
		t.emit(r, e.kind, e.device)
	}
}

// subjectOf returns the device of a segment's event for the joined call; empty if it has none there. Both
// servers can report a failure. That of the dialling one counts, because the other's can precede the join.
func (w wires) subjectOf(segment *fsmpb.CallRecord, e event) string {
	from, isDialled := w.dialler(segment)
	failed := e.kind == fsmpb.JournalEvent_FAILED
	switch {
	case failed && isDialled && !from.leg.Connected:
		return ""
	case !w.isWire(segment, e.device):
		return e.device
	case !failed:
		return ""
	}
	for _, leg := range slices.Backward(segment.Legs) {
		if far, ok := w.farEnd(leg); ok && leg.Party == e.device {
			return far.segment.Called
		}
	}
	return ""
}

// partyEvents returns the events that lead from the announced parties to the present ones.
func (j *joined) partyEvents() (events []event) {
	continues := j.HungUpBy == "" && (j.talking() > 1 || j.waiting())
	for _, p := range j.Parties {
		was := partyOf(j.announced, p.Device).GetState()
		switch {
		case p.State == was:
		case p.Left != 0:
			if continues {
				events = append(events, event{fsmpb.JournalEvent_LEFT, p.Device})
			}
		case p.Queue || p.State == fsmpb.ConnectionState_QUEUED_STATE:
			events = append(events, event{fsmpb.JournalEvent_QUEUED, p.Device})
		case p.State == fsmpb.ConnectionState_ALERTING:
			events = append(events, event{fsmpb.JournalEvent_RINGING, p.Device})
		case talks(p.State) && !talks(was) && j.canAnswer(p.Device):
			events = append(events, event{fsmpb.JournalEvent_ANSWERED, p.Device})
		}
	}
	return events
}

// canAnswer reports whether a party that connects is a called person.
func (j *joined) canAnswer(device string) bool {
	isMachine := j.isDialplan(device) || j.kind(device) == fsmpb.DeviceKind_OTHER
	return j.AnsweredBy != "" && device != callerOf(j.CallRecord) && !isMachine
}
