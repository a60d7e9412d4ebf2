package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A closed journal's rows are deleted in batches. A new journal of the switch numbers its rows above them.

// row is an entry or an ended call.
type row interface {
	state.Row
	GetSwitch() string
	GetNumber() uint64
}

// emptySpan returns the span with which a switch's new journal starts.
func emptySpan[V row](rows *state.Table[string, V], sw string) *fsmpb.Span {
	if last := rows.LastUpTo(state.JournalKey(sw, ^uint64(0))); last.GetSwitch() == sw {
		return &fsmpb.Span{Floor: last.GetNumber(), Last: last.GetNumber()}
	}
	return new(fsmpb.Span)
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
func sweep[V row](rows *state.Table[string, V], w state.Writer[string, V], sw string, kept *fsmpb.Span) bool {
	var keys []string
	for key, x := range state.RowsUnder(rows, sw+state.Sep) {
		if len(keys) == state.BatchLimit || kept != nil && x.GetNumber() > kept.Floor {
			break
		}
		keys = append(keys, key)
	}
	for _, key := range keys {
		w.Delete(key)
	}
	return len(keys) == state.BatchLimit
}
