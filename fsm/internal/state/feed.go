package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// ErrCursorTooOld means that the feed has dropped records after a position.
var ErrCursorTooOld = errors.New("cursor too old: the feed no longer holds the records after it; read the full state and continue from its position")

const feedChunk = 512

// Feed is the recent part of the ordered stream of changes, bounded by count
// and bytes. A Feed taken from a View never changes.
type Feed struct {
	chunks []chunk
	first  int // dropped records of chunks[0]
	filled int // records in the last chunk; they are never changed
	count  int
	bytes  uint64
	floor  Position // records up to here are dropped
	last   Position
	seq    uint64 // records ever emitted
	shared bool   // a view holds the outer slice
	sum    uint64 // of the hashes of the records held
	room   []byte // for the encodings of the next records
}

// chunk holds feedChunk records. Those older than feedWarm chunks are seldom read, and keep only their
// encoding, which takes a fifth of the memory.
type chunk struct {
	stored  []storedRecord
	decoded *[feedChunk]*fsmpb.Record // nil: the chunk is cold
}

// feedWarm is the number of chunks whose records stay decoded.
const feedWarm = 16

// Floor is the position up to which records are gone.
func (f *Feed) Floor() Position { return f.floor }

// Last is the position of the newest record.
func (f *Feed) Last() Position { return f.last }

// Len is the number of records held.
func (f *Feed) Len() int { return f.count }

// Total is the number of records ever emitted.
func (f *Feed) Total() uint64 { return f.seq }

// Behind is how many of the records held come after p.
func (f *Feed) Behind(p Position) int {
	n := 0
	if !p.Before(f.last) {
		return n
	}
	for i := range slices.Backward(f.chunks) {
		c := f.held(i)
		if i == 0 {
			c = c[f.first:]
		}
		if p.Before(c[0].at) {
			n += len(c)
			continue
		}
		return n + len(c) - sort.Search(len(c), func(j int) bool { return p.Before(c[j].at) })
	}
	return n
}

// After calls fn for each record after p, in order, until fn returns false.
// The records must not be changed. It returns ErrCursorTooOld if records after p
// are gone, or if p is from an island's feed and this is the cluster's.
func (f *Feed) After(p Position, fn func(*fsmpb.Record) bool) error {
	return f.Scan(p, func(i FeedItem) bool { return fn(i.Record()) })
}

// Scan is After for a reader that needs only some of the records.
func (f *Feed) Scan(p Position, fn func(FeedItem) bool) error {
	if p.Before(f.floor) || OfIsland(p.Index) && !OfIsland(f.last.Index) {
		return ErrCursorTooOld
	}
	f.after(p, fn)
	return nil
}

// At gives the record at a position, if the feed holds it.
func (f *Feed) At(p Position) (r *fsmpb.Record, ok bool) {
	f.after(Position{Index: p.Index, Offset: max(p.Offset, 1) - 1}, func(i FeedItem) bool {
		if ok = i.At() == p; ok {
			r = i.Record()
		}
		return false
	})
	return r, ok
}

// after is After for a position that is not below the floor.
func (f *Feed) after(p Position, fn func(FeedItem) bool) {
	if !p.Before(f.last) {
		return
	}
	for ci := f.chunkAfter(p); ci < len(f.chunks); ci++ {
		c := f.held(ci)
		from := 0
		if ci == 0 {
			from = f.first
		}
		ri := from + sort.Search(len(c)-from, func(i int) bool {
			return p.Before(c[from+i].at)
		})
		for ; ri < len(c); ri++ {
			if !fn(f.chunks[ci].item(ri)) {
				return
			}
		}
	}
}

// chunkAfter returns the index of the first chunk with a record after p, which is before f.last.
func (f *Feed) chunkAfter(p Position) int {
	if last := len(f.chunks) - 1; last >= 0 && !p.Before(f.chunks[last].stored[0].at) {
		return last // the journals and most clients read only the newest records
	}
	return sort.Search(len(f.chunks), func(i int) bool {
		c := f.held(i)
		return p.Before(c[len(c)-1].at)
	})
}

// held returns the filled part of a chunk.
func (f *Feed) held(i int) []storedRecord {
	if i == len(f.chunks)-1 {
		return f.chunks[i].stored[:f.filled]
	}
	return f.chunks[i].stored
}

func (f *Feed) append(r *fsmpb.Record) { f.add(store(r, f.encode(r)), r) }

// load appends a record of a Raft snapshot. r may be only its outline.
func (f *Feed) load(r *fsmpb.Record, encoded []byte) error {
	if p := PositionOf(r.Position); !f.last.Before(p) {
		return fmt.Errorf("the snapshot is damaged: record %s follows %s", p, f.last)
	}
	kept := f.reserve(len(encoded))
	copy(kept, encoded)
	f.add(store(r, kept), nil)
	return nil
}

// add appends a record. r is nil if it is only encoded.
func (f *Feed) add(k storedRecord, r *fsmpb.Record) {
	n := len(f.chunks)
	if n == 0 || f.filled == feedChunk {
		f.own()
		f.chunks, f.filled = append(f.chunks, chunk{make([]storedRecord, feedChunk), new([feedChunk]*fsmpb.Record)}), 0
		if n++; n > feedWarm {
			f.chunks[n-1-feedWarm].decoded = nil
		}
	}
	// Views know how far the chunk was filled: what comes after that is invisible to them.
	last := f.chunks[n-1]
	last.stored[f.filled], last.decoded[f.filled] = k, r
	f.filled++
	f.count++
	f.seq++
	f.bytes += uint64(len(k.encoded))
	f.sum += k.hash
	f.last = k.at
}

// replace puts a record in the place of the one with its position and switch, if the feed holds that.
// Views keep theirs.
func (f *Feed) replace(r *fsmpb.Record) {
	at := PositionOf(r.Position)
	if !f.floor.Before(at) || f.last.Before(at) || f.count == 0 {
		return
	}
	ci := sort.Search(len(f.chunks)-1, func(i int) bool { return !f.chunks[i].stored[feedChunk-1].at.Before(at) })
	i, found := slices.BinarySearchFunc(f.held(ci), at, func(k storedRecord, at Position) int { return k.at.Compare(at) })
	if !found || f.chunks[ci].stored[i].sw != r.Switch {
		return
	}
	f.own()
	c := &f.chunks[ci]
	old, k := c.stored[i], store(r, f.encode(r))
	c.stored = slices.Clone(c.stored)
	if c.stored[i] = k; c.decoded != nil {
		c.decoded = new(*c.decoded)
		c.decoded[i] = r
	}
	f.bytes += uint64(len(k.encoded)) - uint64(len(old.encoded))
	f.sum += k.hash - old.hash
}

// feedRoom is the size of the buffers that hold the encodings of records.
const feedRoom = 32 << 10

func (f *Feed) encode(r *fsmpb.Record) []byte {
	b := f.reserve(r.SizeVT())
	_, _ = r.MarshalToSizedBufferVT(b) // cannot fail for these messages
	return b
}

// reserve returns room for an encoding of n bytes.
func (f *Feed) reserve(n int) []byte {
	if len(f.room) < n {
		f.room = make([]byte, max(n, feedRoom))
	}
	b := f.room[:n:n]
	f.room = f.room[n:]
	return b
}

// own copies the outer slice if a view shares it.
func (f *Feed) own() {
	if f.shared {
		f.chunks = append(make([]chunk, 0, len(f.chunks)+1), f.chunks...)
		f.shared = false
	}
}

// trim drops the oldest records beyond the limits.
func (f *Feed) trim(records uint32, bytes uint64) {
	for f.count > 0 && (f.count > int(records) || f.bytes > bytes) {
		r := &f.chunks[0].stored[f.first]
		f.floor = r.at
		f.bytes -= uint64(len(r.encoded))
		f.sum -= r.hash
		f.count--
		f.first++
		if f.first == len(f.held(0)) {
			f.chunks = f.chunks[1:]
			f.first = 0
		}
	}
}

// forget drops all records and moves the floor to p.
func (f *Feed) forget(p Position) {
	f.trim(0, 0)
	f.floor, f.last = p, p
}

// Position is a place in the feed: the Raft index of the entry that emitted a
// record, and the record's number within that entry, from 1. The zero Position
// is before everything.
type Position struct {
	Index  uint64
	Offset uint32
}

// PositionOf reads a position from its wire form; nil is the zero Position.
func PositionOf(p *fsmpb.Position) Position {
	return Position{Index: p.GetIndex(), Offset: p.GetOffset()}
}

// Proto gives the wire form.
func (p Position) Proto() *fsmpb.Position {
	return &fsmpb.Position{Index: p.Index, Offset: p.Offset}
}

// Compare orders positions: -1, 0 or 1.
func (p Position) Compare(q Position) int {
	return cmp.Or(cmp.Compare(p.Index, q.Index), cmp.Compare(p.Offset, q.Offset))
}

// Before reports whether p comes before q.
func (p Position) Before(q Position) bool {
	return p.Index < q.Index || p.Index == q.Index && p.Offset < q.Offset
}

func (p Position) String() string { return fmt.Sprintf("%d.%d", p.Index, p.Offset) }
