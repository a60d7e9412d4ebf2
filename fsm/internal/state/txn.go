package state

import "github.com/holdline/holdline/fsm/fsmpb"

// Txn is the state while an entry is applied. It reads every table, emits records and sets
// deadlines. Changing any other table takes that table's Writer.
type Txn struct {
	*Data
	// ReceivedMS is the Fact.ReceivedMs of the command that is being applied, or 0. See Now.
	ReceivedMS int64
	// SilentMS is its Fact.SilentMs. See ReceiptMS.
	SilentMS int64

	offset                uint32 // of the entry's last record
	lastCall, lastBinding lookup
}

// NextPosition is the position that the next record will have.
func (t *Txn) NextPosition() *fsmpb.Position {
	return &fsmpb.Position{Index: t.Index, Offset: t.offset + 1}
}

// Emit appends a record to the feed. Neither it nor what it points to may be
// changed afterwards.
func (t *Txn) Emit(r *fsmpb.Record) { t.EmitAt(r, new(fsmpb.Position)) }

// EmitAt is Emit with a Position that the caller has allocated.
func (t *Txn) EmitAt(r *fsmpb.Record, at *fsmpb.Position) {
	t.offset++
	at.Index, at.Offset = t.Index, t.offset
	r.Position = at
	now := t.Now()
	r.TimeMs, r.WallOffsetMs, r.SteppedMs = t.TimeMS, now.WallMS-t.TimeMS, now.SteppedMS
	t.Feed.append(r)
}

// ResetFeed drops all records, so that every reader gets ErrCursorTooOld and reads the full state.
func (t *Txn) ResetFeed() {
	t.offset++
	t.Feed.forget(Position{Index: t.Index, Offset: t.offset})
}

// ReplaceRecord puts a record in the place of the feed's at the same position, if there is one.
func (t *Txn) ReplaceRecord(r *fsmpb.Record) { t.Feed.replace(r) }

// DropRecords drops the feed's n oldest records.
func (t *Txn) DropRecords(n int) { t.Feed.trim(uint32(t.Feed.count-n), t.Feed.bytes) }
