package trace

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/s2"
)

// Kept is how much a node keeps, in octets, packed: some ten minutes of a busy contact centre,
// ten seconds at the most events that a node can take.
const Kept = 32 << 20

const (
	segmentSize = 256 << 10 // before it is packed, which takes a fraction of a millisecond
	headerSize  = 16        // time, source, flags, length
)

// Flags of a message.
const (
	said   = 1 << iota // by this node
	driven             // on the link through which its switch was driven then
	told               // events, see Told
)

// Ring keeps the newest messages. A nil Ring keeps none.
//
// What is written goes into memory that stays in the processor's cache, and is packed when that is
// full: this takes less time than to write all of it to other memory.
type Ring struct {
	most int

	mu      sync.Mutex
	packed  []segment // oldest first
	size    int       // bytes allocated for these
	open    segment   // is written; readers get a copy
	packing []byte    // memory for it
}

// segment has messages one after the other, each behind its header. Packed ones never change.
type segment struct {
	number  uint64 // from 1
	octets  []byte
	sources []*Source // by their numbers in the headers
	records []int     // of each source
	last    time.Time // of its newest message
}

// New makes a ring of so many octets.
func New(most int) *Ring { return &Ring{most: most, open: segment{number: 1}} }

// add keeps one message, which is in parts.
func (r *Ring) add(s *Source, now time.Time, flags byte, parts ...[]byte) {
	n := headerSize
	for _, p := range parts {
		n += len(p)
	}
	if n > r.most/4 {
		return // it would leave nothing of the others
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	o := &r.open
	if len(o.octets)+n > max(segmentSize, n) {
		r.pack()
	}
	s = s.stored()
	if s.segment != o.number {
		s.segment, s.number = o.number, uint16(len(o.sources))
		o.sources, o.records = append(o.sources, s), append(o.records, 0)
	}
	o.records[s.number]++
	o.last = now
	o.octets = binary.LittleEndian.AppendUint64(o.octets, uint64(now.UnixNano()))
	o.octets = binary.LittleEndian.AppendUint16(o.octets, s.number)
	o.octets = append(o.octets, flags, 0)
	o.octets = binary.LittleEndian.AppendUint32(o.octets, uint32(n-headerSize))
	for _, p := range parts {
		o.octets = append(o.octets, p...)
	}
}

// pack closes the open segment, and begins another one in the same memory.
func (r *Ring) pack() {
	done := r.open
	//lint:ignore SA1019 the segments never leave memory, and the successor of S2 is another module
	r.packing = s2.Encode(r.packing, done.octets)
	r.open = segment{number: done.number + 1, octets: done.octets[:0]}
	done.octets = bytes.Clone(r.packing)
	if cap(r.open.octets) > 4*segmentSize { // an exception
		r.open.octets, r.packing = nil, nil
	}
	r.packed = append(r.packed, done)
	for r.size += cap(done.octets); r.size > r.most; {
		r.size -= cap(r.packed[0].octets)
		r.packed[0], r.packed = segment{}, r.packed[1:]
	}
}

// Place is where a reader has come to.
type Place struct {
	segment uint64
	octet   int
	member  int // the number of links for which the message at octet has been read
}

// Record is one message, or several that were written together.
type Record struct {
	Time   time.Time
	Source *Source
	Said   bool   // by this node
	Driven bool   // on the link through which its switch was driven then
	Events bool   // it has events, see Told
	Octets []byte // valid until the reader's function returns
}

// After calls fn with what was kept after a place and since a time, oldest first, until fn
// returns false, and says where that was. The zero Place is before everything.
func (r *Ring) After(p Place, since time.Time, fn func(Record) bool) Place {
	if r == nil {
		return p
	}
	packed, open := r.take(p, since)
	var room []byte
	for i, s := range append(packed, open) {
		if i < len(packed) {
			octets, err := s2.Decode(room[:cap(room)], s.octets)
			if err != nil {
				continue // which we packed
			}
			s.octets, room = octets, octets
		}
		at, read := 0, 0
		if s.number == p.segment {
			at, read = p.octet, p.member
		}
		for at < len(s.octets) {
			head := s.octets[at:]
			n := int(binary.LittleEndian.Uint32(head[12:]))
			m := Record{
				Time: time.Unix(0, int64(binary.LittleEndian.Uint64(head))), Source: s.sources[binary.LittleEndian.Uint16(head[8:])],
				Said: head[10]&said != 0, Events: head[10]&told != 0, Octets: head[headerSize : headerSize+n],
			}
			members := []member{{m.Source, head[10]}}
			if m.Source.shared != nil {
				members = m.Source.shared.members
			}
			for _, link := range members[read:] {
				read++
				m.Source, m.Driven = link.source, link.flags&driven != 0
				if !m.Time.Before(since) && !fn(m) {
					return Place{s.number, at, read}
				}
			}
			at, read = at+headerSize+n, 0
			p = Place{segment: s.number, octet: at}
		}
	}
	return p
}

// Newest returns a place that at least n records of the wanted sources follow, or else the zero Place. It
// unpacks nothing.
func (r *Ring) Newest(n int, wanted func(*Source) bool) Place {
	if r == nil {
		return Place{}
	}
	packed, _ := r.take(Place{}, time.Time{})
	for _, s := range slices.Backward(packed) {
		for i, source := range s.sources {
			if source.isAny(wanted) {
				n -= s.records[i]
			}
		}
		if n <= 0 {
			return Place{segment: s.number}
		}
	}
	return Place{}
}

// take gives the segments after a place, and a copy of the open one.
func (r *Ring) take(p Place, since time.Time) (packed []segment, open segment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	packed = slices.DeleteFunc(slices.Clone(r.packed), func(s segment) bool { return s.number < p.segment || s.last.Before(since) })
	open = r.open
	open.octets, open.sources = bytes.Clone(open.octets), slices.Clone(open.sources)
	return packed, open
}

// Since is the time of the oldest message; zero: there is none.
func (r *Ring) Since() (oldest time.Time) {
	r.After(Place{}, time.Time{}, func(m Record) bool {
		oldest = m.Time
		return false
	})
	return oldest
}
