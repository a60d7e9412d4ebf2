package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A closed journal's rows are deleted in batches. A new journal of the switch numbers its rows above them.

// emptySpan returns the span with which a switch's new journal starts.
func emptySpan[V state.NumberedRow](rows *state.History[V], sw string) *fsmpb.Span {
	last := rows.Last(sw)
	return &fsmpb.Span{Floor: last, Last: last}
}

// Sweep deletes a batch of the rows of a switch's closed journals. In place of a switch it takes the key of
// a backlog, of which it deletes what no queue needs.
func (t *Journals) Sweep(sw string) {
	for _, w := range t.backlogs() {
		if w.Kept.Key == sw {
			t.trimBacklog(w)
			return
		}
	}
	j := t.Journals.At(sw)
	if sweep(&t.JournalEntries, t.tables.Entries, sw, j.GetEvents()) || sweep(&t.EndedCalls, t.tables.EndedCalls, sw, j.GetEnded()) {
		t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_SWEEP, sw, t.TimeMS)
	}
}

// sweep deletes a batch of the rows below a span, which may be nil, and reports whether more may remain.
func sweep[V state.NumberedRow](rows *state.History[V], w state.HistoryWriter[V], sw string, kept *fsmpb.Span) bool {
	var numbers []uint64
	for x := range rows.From(sw, 0) {
		if len(numbers) == state.BatchLimit || kept != nil && x.GetNumber() > kept.Floor {
			break
		}
		numbers = append(numbers, x.GetNumber())
	}
	for _, number := range numbers {
		w.Delete(sw, number)
	}
	return len(numbers) == state.BatchLimit
}
