package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Feed is the recent part of the ordered stream of changes. A Feed taken from a State never changes.
//
//	After(p, fn)  calls fn for each record after position p, in order
//	Scan(p, fn)   is After with a FeedItem, for a reader that skips most records
//	At(p)         returns one record
//	Floor()       is the position up to which records have been dropped
//	Last()        is the position of the newest record
//	Len()         counts the records held, Behind(p) those after p, Total() all ever emitted
type Feed = state.Feed

// FeedItem is a record that may not be decoded yet. At, Of and ReplyTo return its position, switch
// and session without decoding it; Record decodes it.
type FeedItem = state.FeedItem

// Position is a place in the feed, and means the same on every node: Index is the Raft index of the
// entry that emitted a record, and Offset the record's number in that entry, from 1. Before and
// Compare order positions; the zero Position precedes all records.
type Position = state.Position

// ErrCursorTooOld means that the feed has dropped records after a position. The reader must read
// the full state and continue from its Feed().Last().
var ErrCursorTooOld = state.ErrCursorTooOld

// PositionOf converts a position from its wire form; nil is the zero Position.
func PositionOf(p *fsmpb.Position) Position { return state.PositionOf(p) }
