package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Ended calls are numbered in the order of their ends, and expire in that order. A backup's calls arrive
// newest first, and are merged in at the journal's old end for as long as there is room. They cause no events.

// Restore adds a backup's part to the journal of its switch, which must exist. The part has passed CheckRecords.
func (t *Journals) Restore(c *fsmpb.Restore) {
	t.open(c.Switch)
	for _, a := range c.Archives {
		if ArchiveQueue(t.Data, a.Client, c.Switch).Archive == nil {
			t.ArchiveProgress(&fsmpb.ArchiveProgress{Client: a.Client, Switch: c.Switch, Backlog: a.Backlog})
		}
	}
	t.tables.Journals.Edit(t.Journals.At(c.Switch), func(j *fsmpb.Journal) {
		if rows := t.missingCalls(c); len(rows) > 0 {
			t.mergeCalls(j, rows)
		}
	})
	if c.Coverage != nil {
		t.restoreCoverage(t.Journals.At(c.Switch), c.Coverage)
	}
}

// datedCall is an ended call with the wall time of its end.
type datedCall struct {
	*fsmpb.EndedCall
	endedMS int64
}

func byEnd(a, b datedCall) int { return cmp.Compare(a.endedMS, b.endedMS) }

// missingCalls converts the records that the cluster lacks.
func (t *Journals) missingCalls(part *fsmpb.Restore) []datedCall {
	rows := make([]datedCall, 0, len(part.Calls))
	seen := make(map[uint64]bool, len(part.Calls)) // never ranged over
	for _, encoded := range part.Calls {
		c := readSavedCall(t.encoded, encoded, part.Switch)
		t.encoded = c.record
		stored := state.RestoredCall(c.publicID)
		if stored == 0 || seen[stored] || t.HasEndedCall(stored) {
			continue
		}
		if own := t.CallOfPublicID(c.publicID); t.HasEndedCall(own) || t.get(own) != nil {
			continue
		}
		seen[stored] = true
		age := max(t.Now().WallMS-c.endedMS, 0)
		row := &fsmpb.EndedCall{Call: stored, Record: slices.Clone(c.record), Uncounted: c.uncounted, StoredMs: max(t.TimeMS-age, 1)}
		rows = append(rows, datedCall{row, c.endedMS})
	}
	return rows
}

// mergeCalls adds ended calls to a journal that the caller owns. It renumbers the calls that are older than
// the newest of them, which a new cluster does not have.
func (t *Journals) mergeCalls(j *fsmpb.Journal, rows []datedCall) {
	// restoredRoom leaves enough numbers below a journal's calls for every later restore.
	const restoredRoom = 1 << 32
	j.EndedEpoch = t.Index
	if j.Ended.Floor >= uint64(len(rows)) {
		rows = append(t.takeCallsBefore(j, slices.MaxFunc(rows, byEnd).endedMS), rows...)
	} else {
		rows = append(rows, t.takeCallsBefore(j, 1<<63-1)...)
		j.Ended.Floor, j.Ended.Last = j.Ended.Floor+restoredRoom, j.Ended.Last+restoredRoom
	}
	slices.SortStableFunc(rows, byEnd)
	limit := t.callLimit(j)
	for _, c := range slices.Backward(rows) {
		if j.Ended.Last-j.Ended.Floor >= limit || j.Ended.Bytes >= limit*bytesPerItem {
			j.CoveredMs = max(j.CoveredMs, min(c.endedMS, t.Now().WallMS)+1)
			return
		}
		c.Switch, c.Number = j.Switch, j.Ended.Floor
		t.tables.EndedCalls.Put(c.EndedCall)
		j.Ended.Floor--
		j.Ended.Bytes += sizeOfCall(c.EndedCall)
	}
}

// takeCallsBefore removes the oldest calls of a journal that the caller owns, up to a wall time.
func (t *Journals) takeCallsBefore(j *fsmpb.Journal, ms int64) (rows []datedCall) {
	for ; j.Ended.Floor < j.Ended.Last; j.Ended.Floor++ {
		c, ok := t.EndedCalls.Get(j.Switch, j.Ended.Floor+1)
		if !ok {
			continue // it was erased
		}
		endedMS := min(RecordOf(c).ChangedMs, 1<<63-2)
		if endedMS >= ms {
			break
		}
		rows = append(rows, datedCall{c, endedMS})
		j.Ended.Bytes -= sizeOfCall(c)
		t.tables.EndedCalls.Delete(j.Switch, j.Ended.Floor+1)
	}
	return rows
}

// restoreCoverage extends the coverage of a journal back over a backup's. The time
// between the two is an outage.
func (t *Journals) restoreCoverage(j *fsmpb.Journal, c *fsmpb.RestoredCoverage) {
	from, own := c.FromMs, j.CoveredMs
	if c.OldestCall != 0 && !t.HasEndedCall(t.CallOfPublicID(c.OldestCall)) { // not all had room
		oldest, ok := t.EndedCalls.Get(j.Switch, j.Ended.Floor+1)
		if !ok {
			return
		}
		from = max(from, RecordOf(oldest).ChangedMs+1)
	}
	if from <= 0 || from >= own {
		return
	}
	j = t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.CoveredMs = from })
	if t.Level < state.LevelGapList {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { addRestoredOutages(j, c, own) })
		return
	}
	t.restoreOutages(j.Switch, c, own)
}
