package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// ErrCursorTooOld means that the feed has dropped records after a position. The reader must read
// the full state and continue from its Feed().Last().
var ErrCursorTooOld = state.ErrCursorTooOld

// Feed is the recent part of the ordered stream of changes. A Feed taken from a State never changes.
type Feed state.Feed

func (f *Feed) inner() *state.Feed { return (*state.Feed)(f) }

// Floor is the position up to which records have been dropped.
func (f *Feed) Floor() Position { return Position(f.inner().Floor()) }

// Last is the position of the newest record.
func (f *Feed) Last() Position { return Position(f.inner().Last()) }

// Len is the number of records held.
func (f *Feed) Len() int { return f.inner().Len() }

// Total is the number of records ever emitted.
func (f *Feed) Total() uint64 { return f.inner().Total() }

// Behind is the number of records held after p.
func (f *Feed) Behind(p Position) int { return f.inner().Behind(state.Position(p)) }

// At returns the record at a position, if the feed holds it.
func (f *Feed) At(p Position) (r *fsmpb.Record, ok bool) { return f.inner().At(state.Position(p)) }

// After calls fn for each record after p, in order, until fn returns false. The records must not be
// changed. It returns ErrCursorTooOld if records after p have been dropped, or if p is from an
// island's feed and this is the cluster's.
func (f *Feed) After(p Position, fn func(*fsmpb.Record) bool) error {
	return f.inner().After(state.Position(p), fn)
}

// Scan is After for a reader that skips most records.
func (f *Feed) Scan(p Position, fn func(FeedItem) bool) error {
	return f.inner().Scan(state.Position(p), func(i state.FeedItem) bool { return fn(FeedItem(i)) })
}

// FeedItem is a record that may not be decoded yet.
type FeedItem state.FeedItem

// At is the record's position.
func (i FeedItem) At() Position { return Position(state.FeedItem(i).At()) }

// Of reports whether the record concerns a switch, alone or with all others.
func (i FeedItem) Of(sw string) bool { return state.FeedItem(i).Of(sw) }

// ReplyTo is the session that the record replies to, or 0.
func (i FeedItem) ReplyTo() uint64 { return state.FeedItem(i).ReplyTo() }

// Unsynced reports whether the record is of a party that was not synchronised.
func (i FeedItem) Unsynced() bool { return state.FeedItem(i).Unsynced() }

// ModelOnly is the record's field of that name.
func (i FeedItem) ModelOnly() bool { return state.FeedItem(i).ModelOnly() }

// Broadcast reports whether the record may concern every client of its switch, whatever its subjects.
func (i FeedItem) Broadcast() bool { return state.FeedItem(i).Broadcast() }

// Subjects lists what the record concerns. The list must not be changed.
func (i FeedItem) Subjects() []Subject { return state.FeedItem(i).Subjects() }

// MayConcern reports whether the record may concern any of some subjects. It decodes nothing.
func (i FeedItem) MayConcern(subjects []Subject) bool { return state.FeedItem(i).MayConcern(subjects) }

// Record decodes the record, which must not be changed.
func (i FeedItem) Record() *fsmpb.Record { return state.FeedItem(i).Record() }

// Position is a place in the feed, and means the same on every node. The zero Position precedes all
// records.
type Position struct {
	Index  uint64 // of the Raft log entry that emitted the record
	Offset uint32 // the record's number in that entry, from 1
}

// PositionOf converts a position from its wire form; nil is the zero Position.
func PositionOf(p *fsmpb.Position) Position { return Position(state.PositionOf(p)) }

// Proto returns the wire form.
func (p Position) Proto() *fsmpb.Position { return state.Position(p).Proto() }

// Compare orders positions: -1, 0 or 1.
func (p Position) Compare(q Position) int { return state.Position(p).Compare(state.Position(q)) }

// Before reports whether p precedes q.
func (p Position) Before(q Position) bool { return p.Compare(q) < 0 }

func (p Position) String() string { return state.Position(p).String() }

// Heading has the fields by which a reader of the whole feed decides whether to decode a record.
type Heading = state.Heading

// The values of Heading.Kind.
const (
	OtherRecord       = state.OtherRecord
	CallRecord        = state.CallRecord
	UnmonitoredRecord = state.UnmonitoredRecord
	AgentRecord       = state.AgentRecord
	RelayedRecord     = state.RelayedRecord
	ReplyRecord       = state.ReplyRecord
)

// Heading reads the record's heading, at a small fraction of the cost of Record.
func (i FeedItem) Heading() Heading { return state.FeedItem(i).Heading() }

// MayHave is false only if none of the record's values contains a text.
func (i FeedItem) MayHave(text []byte) bool { return state.FeedItem(i).MayHave(text) }
