package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An outage opens when the switch is reported down or events are reported missing, and closes when the
// resync is complete. A loss is noticed late, so the outage counts from the last event before it. A
// failover that loses no event opens none.

// maxOutages bounds a journal's list. Beyond it the oldest outages merge, so that none is forgotten.
const maxOutages = 64

// openOutageOf returns the outage that lasts, or nil.
func openOutageOf(j *fsmpb.Journal) *fsmpb.Outage {
	if n := len(j.Outages); n > 0 && j.Outages[n-1].ToMs == 0 {
		return j.Outages[n-1]
	}
	return nil
}

// lastEventMS is the wall time up to which a journal is known to have received the switch's events.
func (t *Journals) lastEventMS(j *fsmpb.Journal) int64 {
	ms := j.CoveredMs
	if x, ok := t.JournalEntries.Get(state.JournalKey(j.Switch, j.Events.Last)); ok {
		ms = EventOf(x).TimeMs
	}
	return min(ms, t.Now().WallMS)
}

// noteLinkChange notes from when an outage would count. A journal that has waited for its first link
// begins with that link instead.
func (t *Journals) noteLinkChange(sw string) {
	if t.Level < state.LevelOutages {
		return
	}
	t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) {
		if o := openOutageOf(j); o != nil && o.FromMs == j.CoveredMs && j.Events.Last+j.Ended.Last == 0 {
			j.CoveredMs, j.Outages = t.Now().WallMS, nil
		}
		j.LinkChangedMs = cmp.Or(j.LinkChangedMs, t.noticedMS(sw))
		j.UnsureFromMs = cmp.Or(j.UnsureFromMs, t.lastEventMS(j))
	})
}

func (t *Journals) openOutage(sw string) {
	j := t.Journals.At(sw)
	if t.Level < state.LevelOutages || openOutageOf(j) != nil {
		return
	}
	t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
		j.SeenUntilMs = cmp.Or(j.LinkChangedMs, t.noticedMS(sw))
		addOutages(j, &fsmpb.Outage{FromMs: cmp.Or(j.UnsureFromMs, t.lastEventMS(j))})
	})
}

// closeOutage notes that the journal receives all events again.
func (t *Journals) closeOutage(sw string) {
	j := t.Journals.At(sw)
	if t.Level < state.LevelOutages || j == nil || !t.LinkUp(sw) {
		return
	}
	t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
		j.UnsureFromMs, j.LinkChangedMs = 0, 0
		if o := openOutageOf(j); o != nil {
			o.ToMs = max(t.Now().WallMS, o.FromMs+1)
		}
	})
}

// addOutages merges outages into a journal that the caller owns, and drops those before its coverage.
func addOutages(j *fsmpb.Journal, more ...*fsmpb.Outage) {
	all := slices.Concat(j.Outages, more)
	slices.SortStableFunc(all, func(a, b *fsmpb.Outage) int { return cmp.Compare(a.FromMs, b.FromMs) })
	end := func(o *fsmpb.Outage) int64 { return cmp.Or(o.ToMs, 1<<63-1) }
	var merged []*fsmpb.Outage
	for _, o := range all {
		switch n := len(merged); {
		case end(o) <= j.CoveredMs:
		case n == 0 || o.FromMs > end(merged[n-1]):
			merged = append(merged, &fsmpb.Outage{FromMs: o.FromMs, ToMs: o.ToMs})
		case end(o) > end(merged[n-1]):
			merged[n-1].ToMs = o.ToMs
		}
	}
	if extra := len(merged) - maxOutages; extra > 0 {
		merged[extra].FromMs = merged[0].FromMs
		merged = merged[extra:]
	}
	j.Outages = merged
}
