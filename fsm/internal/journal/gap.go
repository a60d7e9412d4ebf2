package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The feed reports a gap device by device, for as long as the resync takes. A journal has one GAP event
// for all of them, after the resync. The deadline JOURNAL_GAP exists while that event is owed.

const (
	// gapDelay follows the resync, so that single devices' losses cause at most one event per second.
	gapDelay = state.Second
	// gapStall is how long a resync may go without progress before its gap is reported anyway.
	gapStall = 30 * state.Second
)

func (t *Journals) owesGap(sw string) bool { return t.HasDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, sw) }

// reportsGap reports whether a fact says that events are missing. Other drivers than CSTA's also use
// it to request a snapshot, which is followed by a report only if it corrects something.
func (t *Journals) reportsGap(sw string, lost *fsmpb.EventsLost) bool {
	return lost != nil && (lost.Missed || t.Level < state.LevelOneReset || state.SpeaksCSTA(t.Switches.At(sw)))
}

// noteGap handles a report that events of a switch are missing.
func (t *Journals) noteGap(sw string) {
	switch {
	case t.owesGap(sw):
	case t.Level < state.LevelOneReset:
		t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, sw, t.TimeMS+gapDelay)
	default:
		t.awaitResync(sw)
	}
	t.checkResync(sw)
}

// awaitResync postpones a gap's event, and notes how much of the resync remains.
func (t *Journals) awaitResync(sw string) {
	t.openOutage(sw)
	t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { j.Awaited = t.CountResyncSteps(sw) })
	t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, sw, t.TimeMS+gapStall)
}

// checkResync schedules an owed event once the resync is complete.
func (t *Journals) checkResync(sw string) {
	due := t.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_JOURNAL_GAP, sw)).GetDueMs()
	if due <= t.TimeMS+gapDelay || !t.LinkUp(sw) {
		return
	}
	for range t.ResyncSteps(sw) {
		return
	}
	t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, sw, t.TimeMS+gapDelay)
}

// GapDue handles the deadline of an owed event. The wait is extended only while the switch has no link,
// or while fewer steps remain each time, so constant losses cannot hide a gap.
func (t *Journals) GapDue(sw string) {
	j, ok := t.Journals.Get(sw)
	if ok && t.Level >= state.LevelOneReset {
		if steps := t.CountResyncSteps(sw); !t.LinkUp(sw) || steps > 0 && steps < j.Awaited {
			t.awaitResync(sw)
			return
		}
		if more := t.endUnmatched(sw); more {
			t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, sw, t.TimeMS)
			return
		}
	}
	t.ReportGap(sw)
}

// ReportGap appends the event of a gap.
func (t *Journals) ReportGap(sw string) {
	if !t.HasJournal(sw) {
		return
	}
	t.append(sw, &fsmpb.JournalEvent{Type: fsmpb.JournalEvent_GAP}, nil)
	t.closeOutage(sw)
	if t.Level >= state.LevelOneReset {
		t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { j.LastGap = j.Events.Last })
	}
}

// keepStateAtGap makes the first change of a record after a gap keep the stored one. A reader that
// reaches the gap later needs it, and the call's earlier events may be gone by then.
func (t *Journals) keepStateAtGap(r record) {
	gap := t.Journals.At(r.Switch).LastGap
	if r.SeenGap == gap {
		return
	}
	r.SeenGap, r.AtGap = gap, nil
	if stored := t.LiveRecord(r.Id); stored.GetSequence() > 0 {
		r.AtGap = edit(t.Data, stored, lastChange(stored)).CallRecord
		r.AtGap.AtGap, r.AtGap.Legs = nil, nil
	}
}
