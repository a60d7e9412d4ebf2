package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call leaves three traces: its record, its journal entries and its records in the feed. Retention
// drops each from the old end. Erasure keeps the places of entries and feed records, because cursors
// count them.

// retentionEvery is how long a trace may outlast Settings.CallRetentionMs.
const retentionEvery = state.Minute

// MaxErased bounds each list of an Erase.
const MaxErased = state.BatchLimit

// storedMS is the time from which a new row ages. It is log time, which a step of the wall clock does
// not move. Below LevelRetention a row has none, and the times in it are log times.
func (t *Journals) storedMS() int64 {
	if t.Level < state.LevelRetention {
		return 0
	}
	return t.TimeMS
}

// scheduleRetention makes sure that DeleteOld runs while the setting is on.
func (t *Journals) scheduleRetention() {
	if t.Settings.CallRetentionMs > 0 && !t.HasDeadline(fsmpb.DeadlineKind_RETENTION, "") {
		t.SetDeadline(fsmpb.DeadlineKind_RETENTION, "", t.TimeMS+retentionEvery)
	}
}

// DeleteOld deletes a batch of the traces that have reached their age, even if a webhook still needs them.
func (t *Journals) DeleteOld() {
	if t.Settings.CallRetentionMs == 0 {
		return
	}
	limitMS, room := t.TimeMS-t.Settings.CallRetentionMs, state.BatchLimit
	for _, j := range slices.Collect(t.Journals.Values()) {
		oldCall := func(j *fsmpb.Journal) bool {
			c, ok := t.EndedCalls.Get(j.Switch, j.Ended.Floor+1)
			return j.Ended.Floor < j.Ended.Last && (!ok || cmp.Or(c.StoredMs, RecordOf(c).ChangedMs) <= limitMS)
		}
		oldEntry := func(j *fsmpb.Journal) bool {
			x, ok := t.JournalEntries.Get(j.Switch, j.Events.Floor+1)
			return ok && t.tooOld(x)
		}
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
			for ; room > 0 && oldCall(j); room-- {
				t.dropOldestCall(j)
			}
			for ; room > 0 && oldEntry(j); room-- {
				t.dropOldestEntry(j.Switch, j.Events)
			}
		})
	}
	for _, w := range t.backlogs() {
		t.trimBacklog(w)
	}
	old := t.countOldRecords(limitMS, room)
	if t.DropRecords(old); old == room {
		t.SetDeadline(fsmpb.DeadlineKind_RETENTION, "", t.TimeMS)
	}
}

// countOldRecords counts the feed's records up to a log time, as far as every session has received them.
func (t *Journals) countOldRecords(limitMS int64, most int) (n int) {
	delivered := t.Feed.Last()
	for s := range t.Sessions.Values() {
		if at := state.PositionOf(s.Delivered); s.Delivered != nil && at.Before(delivered) {
			delivered = at
		}
	}
	_ = t.Feed.After(t.Feed.Floor(), func(x *fsmpb.Record) bool { // the floor is always valid
		if n == most || x.TimeMs > limitMS || delivered.Before(state.PositionOf(x.Position)) {
			return false
		}
		n++
		return true
	})
	return n
}

// Erase removes the traces that a command lists.
func (t *Journals) Erase(c *fsmpb.Erase) state.Result {
	switch {
	case t.Level < state.LevelRetention:
		return state.Refuse("operation", "serviceNotSupported", "erase calls: it needs feature level %d; upgrade all nodes first", state.LevelRetention)
	case max(len(c.Calls), len(c.Entries), len(c.Records)) > MaxErased:
		return state.Refuse("operation", "valueOutOfRange", "erase calls: a command may list %d of each kind", MaxErased)
	}
	for _, x := range c.Records {
		if x.Erased && x.Switch == c.Switch {
			t.ReplaceRecord(x)
		}
	}
	if j, ok := t.Journals.Get(c.Switch); ok {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
			for _, id := range c.Calls {
				t.eraseRecord(j, id)
			}
			for _, number := range c.Entries {
				if number > j.Events.Floor {
					j.Events.Bytes -= t.eraseEntry(j.Switch, number)
				}
			}
		})
		t.eraseFromBacklogs(c.Switch, c.Entries)
	}
	return state.Result{}
}

// eraseRecord deletes an ended call of a journal that the caller owns.
func (t *Journals) eraseRecord(j *fsmpb.Journal, id uint64) {
	if c := t.EndedCall(j.Switch, id); c.GetNumber() > j.Ended.Floor {
		j.Ended.Bytes, j.Erased = j.Ended.Bytes-sizeOfCall(c), j.Erased+1
		t.tables.EndedCalls.Erase(j.Switch, c.Number)
	}
}

// eraseEntry empties an entry of a switch or a backlog if it is an ended call's, and returns the bytes
// that this frees.
func (t *Journals) eraseEntry(key string, number uint64) uint64 {
	x, ok := t.JournalEntries.Get(key, number)
	if !ok {
		return 0
	}
	e := EventOf(x)
	if e.Call == nil || t.get(e.Call.Id) != nil {
		return 0
	}
	empty := state.AppendEncoded(nil, &fsmpb.JournalEvent{Type: fsmpb.JournalEvent_ERASED, TimeMs: e.TimeMs})
	t.tables.Entries.Put(&fsmpb.JournalEntry{Switch: x.Switch, Number: x.Number, Epoch: x.Epoch, Event: empty, StoredMs: x.StoredMs})
	return sizeOf(x) - uint64(len(empty))
}
