package state

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// segmentRows is how many consecutive numbers share a segment.
const segmentRows = 64

// segment has the encoded rows of a switch whose numbers give the same block.
//
// Earlier versions of it, which views may hold, share its arrays. So a shared array is only ever appended to,
// and every other change makes a new one.
type segment struct {
	sw    string
	block uint64 // a row's number, divided by segmentRows
	data  []byte
	rows  []rowPlace // ordered by number
	// ownsRows is true if no earlier version shares rows, which may then change in place.
	ownsRows bool
}

// rowPlace is where a row is in its segment's data.
type rowPlace struct {
	number   uint64
	from, to uint32
}

func segmentKey(sw string, block uint64) string {
	var b [64]byte
	return string(binary.BigEndian.AppendUint64(append(append(b[:0], sw...), Sep...), block))
}

func (g *segment) encoded(p rowPlace) []byte { return g.data[p.from:p.to] }

// find returns the index that a number has, or would have.
func (g *segment) find(number uint64) (i int, found bool) {
	return slices.BinarySearchFunc(g.rows, number, func(p rowPlace, n uint64) int { return cmp.Compare(p.number, n) })
}

func (g *segment) insert(i int, number uint64, encoded []byte) {
	if i < len(g.rows) && !g.ownsRows {
		g.rows, g.ownsRows = append(make([]rowPlace, 0, segmentRows), g.rows...), true
	}
	from := len(g.data)
	g.data = append(g.data, encoded...)
	g.rows = slices.Insert(g.rows, i, rowPlace{number, uint32(from), uint32(len(g.data))})
}

// expire leaves the first row's bytes in place: old rows expire in order, and their segment with them.
func (g *segment) expire(i int) {
	if i == 0 {
		g.rows = g.rows[1:]
		return
	}
	g.erase(i)
}

// erase removes a row with its bytes.
func (g *segment) erase(i int) {
	g.rows = slices.Concat(g.rows[:i], g.rows[i+1:])
	g.repack()
}

// repack gives the segment arrays of its own, with only its present rows.
func (g *segment) repack() {
	var size uint32
	for _, p := range g.rows {
		size += p.to - p.from
	}
	old := *g
	g.data = make([]byte, 0, size)
	g.rows = make([]rowPlace, 0, len(old.rows))
	for i, p := range old.rows {
		g.insert(i, p.number, old.encoded(p))
	}
}

func (g *segment) wastesSpace() bool { return cap(g.data) > len(g.data)*9/8 }

// reserveLike gives an empty segment room for about as many rows as another has.
func (g *segment) reserveLike(other *segment) {
	g.data = make([]byte, 0, len(other.data)*17/16)
	g.rows = make([]rowPlace, 0, len(other.rows))
}
