package state

import "bytes"

// history is a History without the type of its rows.
type history struct {
	segments tree // by segmentKey; none is empty
	count    int
	decode   func(sw string, encoded []byte) any
	changed  func(old, now any) // as in table

	// open has the segments that were opened last, the newest first, if no view has them. They may be
	// changed in place. A full journal changes two with each event: its last and its first.
	open [2]*segment
	// borrowed is true if the segments are those of another history, which may append to their arrays.
	borrowed bool
	sum      historySum
	buf      []byte
}

// segment returns nil if a block has no rows.
func (h *history) segment(sw string, block uint64) *segment {
	if g := h.findOpen(sw, block); g != nil {
		return g
	}
	found, _ := h.segments.getText(segmentKey(sw, block))
	g, _ := found.(*segment)
	return g
}

// findOpen returns nil if a block's segment is not open.
func (h *history) findOpen(sw string, block uint64) *segment {
	for _, g := range h.open {
		if g != nil && g.block == block && g.sw == sw {
			return g
		}
	}
	return nil
}

func (h *history) closeAll() { clear(h.open[:]) }

func (h *history) get(sw string, number uint64) any {
	g := h.segment(sw, number/segmentRows)
	if g == nil {
		return nil
	}
	i, found := g.find(number)
	if !found {
		return nil
	}
	return h.decode(sw, g.encoded(g.rows[i]))
}

// from yields a switch's rows from a number on whose encodings contain a text.
func (h *history) from(sw string, number uint64, text []byte, yield func(any) bool) {
	walk(&h.segments, segmentKey(sw, number/segmentRows), ascending, func(_ string, g *segment) bool {
		if g.sw != sw {
			return false
		}
		first, _ := g.find(number)
		for _, p := range g.rows[first:] {
			if encoded := g.encoded(p); bytes.Contains(encoded, text) && !yield(h.decode(sw, encoded)) {
				return false
			}
		}
		return true
	})
}

func (h *history) last(sw string) (number uint64) {
	walk(&h.segments, segmentKey(sw, ^uint64(0)), descending, func(_ string, g *segment) bool {
		if g.sw == sw {
			number = g.rows[len(g.rows)-1].number
		}
		return false
	})
	return number
}

func (h *history) eachEncoded(yield func([]byte) bool) {
	walk(&h.segments, "", ascending, func(_ string, g *segment) bool {
		for _, p := range g.rows {
			if !yield(g.encoded(p)) {
				return false
			}
		}
		return true
	})
}

func (h *history) put(v any) {
	row := v.(NumberedRow)
	h.buf = AppendEncoded(h.buf[:0], row)
	h.store(row.GetSwitch(), row.GetNumber(), h.buf)
}

// load stores a row of a Raft snapshot. It reports false if the row must be validated by decoding it, as
// each switch's first one is.
func (h *history) load(encoded []byte) bool {
	f, ok := fieldsOfRow(encoded)
	last := h.open[0]
	if !ok || last == nil || string(f[switchField].bytes) != last.sw {
		return false
	}
	h.store(last.sw, f[numberField].value, encoded)
	return true
}

func (h *history) store(sw string, number uint64, encoded []byte) {
	g := h.edit(sw, number/segmentRows)
	var old []byte
	i, found := g.find(number)
	if found {
		old = g.encoded(g.rows[i])
		g.erase(i)
	}
	g.insert(i, number, encoded)
	h.noteChange(sw, old, encoded)
}

func (h *history) delete(sw string, number uint64, remove func(*segment, int)) {
	g := h.edit(sw, number/segmentRows)
	if i, found := g.find(number); found {
		old := g.encoded(g.rows[i])
		remove(g, i)
		h.noteChange(sw, old, nil)
	}
	if len(g.rows) == 0 {
		h.segments.deleteText(segmentKey(sw, g.block))
		h.closeAll()
	}
}

// noteChange maintains the count, the sum and the indexes. Either encoding may be nil.
func (h *history) noteChange(sw string, old, now []byte) {
	if old != nil {
		h.count--
		h.sum.change -= hashOf(h.sum.kind, old)
	}
	if now != nil {
		h.count++
		h.sum.change += hashOf(h.sum.kind, now)
	}
	if h.changed != nil {
		h.changed(h.rowOrNil(sw, old), h.rowOrNil(sw, now))
	}
}

func (h *history) rowOrNil(sw string, encoded []byte) any {
	if encoded == nil {
		return nil
	}
	return h.decode(sw, encoded)
}

// edit opens a block's segment, which is empty if it is new.
func (h *history) edit(sw string, block uint64) *segment {
	if g := h.findOpen(sw, block); g != nil {
		return g
	}
	g := &segment{sw: sw, block: block}
	if old, exists := h.segments.setText(segmentKey(sw, block), g); exists {
		*g = *old.(*segment)
		g.ownsRows = false
		if h.borrowed {
			g.repack()
		}
	} else {
		h.closeAll() // follow may replace an open segment
		h.follow(g, block-1)
		h.follow(g, block+1) // a backup is restored backwards
	}
	h.open = [...]*segment{g, h.open[0]}
	return g
}

// follow sizes a new segment by a neighbouring block, which is probably complete and needs no more room.
func (h *history) follow(g *segment, block uint64) {
	neighbour := h.segment(g.sw, block)
	if neighbour == nil {
		return
	}
	g.reserveLike(neighbour)
	if neighbour.wastesSpace() {
		packed := *neighbour
		packed.repack()
		h.segments.setText(segmentKey(g.sw, block), &packed)
	}
}

func (h *history) freeze() {
	h.segments.freeze()
	h.closeAll()
}

func (h *history) detach() { h.buf = nil }

func (h *history) adopt(from stored) {
	other := from.(*history)
	if other.open[0] != nil { // never in a view, which other goroutines read
		other.freeze()
	}
	h.segments = other.segments.copy()
	h.count = other.count
	h.borrowed = true
}

func (h *history) share(kind byte) tableSum {
	h.sum.kind = kind
	return &h.sum
}

// historySum is a history's share of the state hash. Rows are hashed as they are written, so none is ever queued.
type historySum struct {
	kind byte
	// change is what the total still lacks.
	change uint64
}

func (*historySum) turn() {}

func (*historySum) waiting() int { return 0 }

func (s *historySum) add(total uint64, _ int) uint64 {
	total += s.change
	s.change = 0
	return total
}
