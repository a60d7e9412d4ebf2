package state

import (
	"iter"
	"maps"
	"slices"
)

// Term is what an object is found by: a name within a switch or a link.
type Term struct {
	scope, name string
	kind        byte // separates the terms of one index
}

func deviceTerm(sw, device string) Term { return Term{scope: sw, name: device} }

// hash leaves out the kind, so that the kinds of one name share their pages: they are used together.
func (t Term) hash() uint64 { return mix(extendHash(extendHash(fnvOffset, t.scope), t.name)) }

// postings is an index from terms to sets of IDs: a hash table that is copied on write, page by page. It
// costs a fraction of a tree's cache misses and copies, and has no order.
type postings struct {
	root       *rootPage
	generation uint64 // pages of earlier generations are shared with views
}

type rootPage = page[page[page[page[posting]]]]

// pageBits is the number of a hash's bits that one level of pages takes.
const pageBits = 4

type page[T any] struct {
	generation uint64
	slots      [1 << pageBits]*T
}

func slotAt(hash uint64, level int) uint64 { return hash >> (level * pageBits) % (1 << pageBits) }

func (p *page[T]) at(hash uint64, level int) *T {
	if p == nil {
		return nil
	}
	return p.slots[slotAt(hash, level)]
}

// ownSlot returns a slot for a change, after it has copied or created its page if necessary.
func ownSlot[T any](p **page[T], generation, hash uint64, level int) **T {
	if *p == nil {
		*p = &page[T]{generation: generation}
	} else if (*p).generation != generation {
		*p = &page[T]{generation, (*p).slots}
	}
	return &(*p).slots[slotAt(hash, level)]
}

// posting is the immutable set of one term.
type posting struct {
	term Term
	ids  []uint64 // ascending; never empty
	next *posting // of another term in the same slot
	one  [1]uint64
}

// of returns a term's IDs in ascending order. They must not be changed.
func (x *postings) of(t Term) []uint64 {
	if x.root == nil {
		return nil
	}
	return x.chain(t.hash()).find(t)
}

func (x *postings) chain(hash uint64) *posting {
	return x.root.at(hash, 0).at(hash, 1).at(hash, 2).at(hash, 3)
}

func (p *posting) find(t Term) []uint64 {
	for ; p != nil; p = p.next {
		if p.term == t {
			return p.ids
		}
	}
	return nil
}

// without returns the chain without a term that it has.
func (p *posting) without(t Term) *posting {
	if p.term == t {
		return p.next
	}
	return &posting{term: p.term, ids: p.ids, next: p.next.without(t)}
}

func (x *postings) add(t Term, id uint64) { x.change(t, id, true) }

func (x *postings) remove(t Term, id uint64) { x.change(t, id, false) }

func (x *postings) change(t Term, id uint64, member bool) {
	hash := t.hash()
	chain := x.chain(hash)
	ids := chain.find(t)
	i, found := slices.BinarySearch(ids, id)
	if found == member {
		return
	}
	if len(ids) > 0 {
		chain = chain.without(t)
	}
	switch {
	case member && len(ids) == 0: // the usual set needs no allocation of its own
		chain = &posting{term: t, next: chain, one: [1]uint64{id}}
		chain.ids = chain.one[:]
	case member:
		chain = &posting{term: t, next: chain, ids: slices.Clip(slices.Concat(ids[:i], []uint64{id}, ids[i:]))}
	case len(ids) > 1:
		chain = &posting{term: t, next: chain, ids: slices.Clip(slices.Concat(ids[:i], ids[i+1:]))}
	}
	g := x.generation
	*ownSlot(ownSlot(ownSlot(ownSlot(&x.root, g, hash, 0), g, hash, 1), g, hash, 2), g, hash, 3) = chain
}

func (x *postings) adopt(from any) {
	from.(*postings).freeze()
	*x = *from.(*postings)
}

func (x *postings) freeze() { x.generation++ }

func (x *postings) equal(other any) bool {
	return maps.EqualFunc(x.all(), other.(*postings).all(), slices.Equal)
}

func (x *postings) all() map[Term][]uint64 {
	all := make(map[Term][]uint64)
	for p := range below(below(below(below(slices.Values([]*rootPage{x.root}))))) {
		for ; p != nil; p = p.next {
			all[p.term] = p.ids
		}
	}
	return all
}

// below yields the slots of some pages, which may be nil.
func below[T any](pages iter.Seq[*page[T]]) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for p := range pages {
			for i := 0; p != nil && i < len(p.slots); i++ {
				if !yield(p.slots[i]) {
					return
				}
			}
		}
	}
}
