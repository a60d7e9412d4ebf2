package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// ErrCursorTooOld means that the feed has dropped records after a position.
var ErrCursorTooOld = errors.New("cursor too old: the feed no longer holds the records after it; read the full state and continue from its position")

const feedChunk = 512

// Feed is the recent part of the ordered stream of changes, bounded by count
// and bytes. A Feed taken from a View never changes.
type Feed struct {
	chunks [][]storedRecord // each feedChunk long
	first  int              // dropped records of chunks[0]
	filled int              // records in the last chunk; they are never changed
	count  int
	bytes  uint64
	floor  Position // records up to here are dropped
	last   Position
	seq    uint64 // records ever emitted
	shared bool   // a view holds the outer slice
	sum    uint64 // of the hashes of the records held
	room   []byte // for the encodings of the next records
}

// storedRecord is a record with its encoding, which the state hash and Raft snapshots need. Records
// older than feedWarm are seldom read, and keep only the encoding, which takes a fifth of the
// memory.
type storedRecord struct {
	record  *fsmpb.Record // nil: only encoded
	at      Position
	sw      string
	replyTo uint64 // session
	encoded []byte
	hash    uint64

	unsynced bool
}

// feedWarm is the number of chunks whose records stay decoded.
const feedWarm = 16

// read gives the record.
func (k *storedRecord) read() *fsmpb.Record {
	if k.record != nil {
		return k.record
	}
	r := new(fsmpb.Record)
	_ = proto.Unmarshal(k.encoded, r) // append encoded it
	return r
}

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
	for i := len(f.chunks) - 1; i >= 0; i-- {
		c := f.chunk(i)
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

// FeedItem is a record that may not be decoded yet.
type FeedItem struct{ k *storedRecord }

// At is the record's position.
func (i FeedItem) At() Position { return i.k.at }

// Of reports whether the record concerns a switch, alone or with all others.
func (i FeedItem) Of(sw string) bool { return i.k.sw == "" || i.k.sw == sw }

// ReplyTo is the session that the record is a reply to; 0 if it is of another kind.
func (i FeedItem) ReplyTo() uint64 { return i.k.replyTo }

// Unsynced reports whether the record is of a party that was not synchronised.
func (i FeedItem) Unsynced() bool { return i.k.unsynced }

// Record decodes the record, which must not be changed.
func (i FeedItem) Record() *fsmpb.Record { return i.k.read() }

// Scan is After for a reader that needs only some of the records.
func (f *Feed) Scan(p Position, fn func(FeedItem) bool) error {
	if p.Before(f.floor) || OfIsland(p.Index) && !OfIsland(f.last.Index) {
		return ErrCursorTooOld
	}
	f.after(p, func(k *storedRecord) bool { return fn(FeedItem{k}) })
	return nil
}

// At gives the record at a position, if the feed holds it.
func (f *Feed) At(p Position) (r *fsmpb.Record, ok bool) {
	f.after(Position{Index: p.Index, Offset: max(p.Offset, 1) - 1}, func(k *storedRecord) bool {
		if ok = k.at == p; ok {
			r = k.read()
		}
		return false
	})
	return r, ok
}

// after is After for a position that is not below the floor.
func (f *Feed) after(p Position, fn func(*storedRecord) bool) {
	if !p.Before(f.last) {
		return
	}
	ci := sort.Search(len(f.chunks), func(i int) bool {
		c := f.chunk(i)
		return p.Before(c[len(c)-1].at)
	})
	for ; ci < len(f.chunks); ci++ {
		c := f.chunk(ci)
		from := 0
		if ci == 0 {
			from = f.first
		}
		ri := from + sort.Search(len(c)-from, func(i int) bool {
			return p.Before(c[from+i].at)
		})
		for ; ri < len(c); ri++ {
			if !fn(&c[ri]) {
				return
			}
		}
	}
}

// chunk is what a chunk holds.
func (f *Feed) chunk(i int) []storedRecord {
	if i == len(f.chunks)-1 {
		return f.chunks[i][:f.filled]
	}
	return f.chunks[i]
}

func (f *Feed) append(r *fsmpb.Record) {
	n := len(f.chunks)
	if n == 0 || f.filled == feedChunk {
		f.own()
		f.chunks, f.filled = append(f.chunks, make([]storedRecord, feedChunk)), 0
		n++
		f.cool(n - feedWarm)
	}
	// Views know how far the chunk was filled: what comes after that is invisible to them.
	k := f.stored(r)
	f.chunks[n-1][f.filled] = k
	f.filled++
	f.count++
	f.seq++
	f.bytes += uint64(len(k.encoded))
	f.sum += k.hash
	f.last = k.at
}

func (f *Feed) stored(r *fsmpb.Record) storedRecord {
	k := storedRecord{record: r, at: PositionOf(r.Position), sw: r.Switch, replyTo: r.GetReply().GetSession(), unsynced: r.GetUnsynced() != nil}
	k.encoded = f.encode(r)
	k.hash = hashOf(kindRecord, k.encoded)
	return k
}

// replace puts a record in the place of the one with its position and switch, if the feed holds that.
// Views keep theirs.
func (f *Feed) replace(r *fsmpb.Record) {
	at := PositionOf(r.Position)
	if !f.floor.Before(at) || f.last.Before(at) || f.count == 0 {
		return
	}
	ci := sort.Search(len(f.chunks)-1, func(i int) bool { return !f.chunks[i][feedChunk-1].at.Before(at) })
	i, found := slices.BinarySearchFunc(f.chunk(ci), at, func(k storedRecord, at Position) int { return k.at.Compare(at) })
	if !found || f.chunks[ci][i].sw != r.Switch {
		return
	}
	old, k := f.chunks[ci][i], f.stored(r)
	if old.record == nil {
		k.record = nil // cool looks only at a chunk's last record
	}
	f.own()
	f.chunks[ci] = slices.Clone(f.chunks[ci])
	f.chunks[ci][i] = k
	f.bytes += uint64(len(k.encoded)) - uint64(len(old.encoded))
	f.sum += k.hash - old.hash
}

// feedRoom is the size of the buffers that hold the encodings of records.
const feedRoom = 32 << 10

func (f *Feed) encode(r *fsmpb.Record) []byte {
	n := r.SizeVT()
	if len(f.room) < n {
		f.room = make([]byte, max(n, feedRoom))
	}
	b := f.room[:n:n]
	f.room = f.room[n:]
	_, _ = r.MarshalToSizedBufferVT(b) // cannot fail for these messages
	return b
}

// cool drops the records of the last warm chunk before the i-th. Views keep theirs.
func (f *Feed) cool(i int) {
	if i < 1 || f.chunks[i-1][feedChunk-1].record == nil {
		return
	}
	cold := make([]storedRecord, feedChunk)
	for j, k := range f.chunks[i-1] {
		k.record = nil
		cold[j] = k
	}
	f.chunks[i-1] = cold
}

// own copies the outer slice if a view shares it.
func (f *Feed) own() {
	if f.shared {
		f.chunks = append(make([][]storedRecord, 0, len(f.chunks)+1), f.chunks...)
		f.shared = false
	}
}

// trim drops the oldest records beyond the limits.
func (f *Feed) trim(records uint32, bytes uint64) {
	for f.count > 0 && (f.count > int(records) || f.bytes > bytes) {
		r := f.chunks[0][f.first]
		f.floor = r.at
		f.bytes -= uint64(len(r.encoded))
		f.sum -= r.hash
		f.count--
		f.first++
		if f.first == len(f.chunk(0)) {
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
func (p Position) Before(q Position) bool { return p.Compare(q) < 0 }

func (p Position) String() string { return fmt.Sprintf("%d.%d", p.Index, p.Offset) }
