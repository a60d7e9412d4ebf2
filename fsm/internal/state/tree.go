package state

import "github.com/tidwall/btree"

// degree gives the trees nodes of at most 15 entries. The first write after a view copies every node
// on its path, so small nodes leave less garbage than the library's default of 63 entries.
const degree = 8

type keyType interface{ string | uint64 | uint32 }

type (
	textMap   = btree.Map[string, any]
	numberMap = btree.Map[uint64, any]
)

// tree is the ordered map below every Table and Tree. Each package that can reach a generic type
// compiles all its methods again. So this one is not generic, hides the library's type in an any,
// and keeps its methods from being inlined.
type tree struct{ m any } // a *textMap or a *numberMap

func newTree[K keyType]() tree {
	var k K
	_, text := any(k).(string)
	return emptyTree(text)
}

//go:noinline
func emptyTree(text bool) tree {
	if text {
		return tree{btree.NewMap[string, any](degree)}
	}
	return tree{btree.NewMap[uint64, any](degree)}
}

// copy takes constant time.
//
//go:noinline
func (t tree) copy() tree {
	if m, ok := t.m.(*textMap); ok {
		return tree{m.Copy()}
	}
	return tree{t.m.(*numberMap).Copy()}
}

//go:noinline
func (t tree) len() int {
	if m, ok := t.m.(*textMap); ok {
		return m.Len()
	}
	return t.m.(*numberMap).Len()
}

//go:noinline
func (t tree) getText(k string) (any, bool) { return t.m.(*textMap).Get(k) }

//go:noinline
func (t tree) setText(k string, v any) (old any, ok bool) { return t.m.(*textMap).Set(k, v) }

//go:noinline
func (t tree) deleteText(k string) (old any, ok bool) { return t.m.(*textMap).Delete(k) }

//go:noinline
func (t tree) walkText(from string, d direction, yield func(string, any) bool) {
	if d == descending {
		t.m.(*textMap).Descend(from, yield)
	} else {
		t.m.(*textMap).Ascend(from, yield)
	}
}

//go:noinline
func (t tree) getNumber(k uint64) (any, bool) { return t.m.(*numberMap).Get(k) }

//go:noinline
func (t tree) setNumber(k uint64, v any) (old any, ok bool) { return t.m.(*numberMap).Set(k, v) }

//go:noinline
func (t tree) deleteNumber(k uint64) (old any, ok bool) { return t.m.(*numberMap).Delete(k) }

//go:noinline
func (t tree) walkNumber(from uint64, d direction, yield func(uint64, any) bool) {
	if d == descending {
		t.m.(*numberMap).Descend(from, yield)
	} else {
		t.m.(*numberMap).Ascend(from, yield)
	}
}

// The remaining functions choose the method for a key's type.

func numberOf[K keyType](k K) uint64 {
	if n, ok := any(k).(uint64); ok {
		return n
	}
	return uint64(any(k).(uint32))
}

func treeGet[K keyType](t tree, k K) (any, bool) {
	if text, ok := any(k).(string); ok {
		return t.getText(text)
	}
	return t.getNumber(numberOf(k))
}

func treeSet[K keyType](t tree, k K, v any) (old any, ok bool) {
	if text, ok := any(k).(string); ok {
		return t.setText(text, v)
	}
	return t.setNumber(numberOf(k), v)
}

func treeDelete[K keyType](t tree, k K) (old any, ok bool) {
	if text, ok := any(k).(string); ok {
		return t.deleteText(text)
	}
	return t.deleteNumber(numberOf(k))
}

type direction bool

const (
	ascending  direction = false
	descending direction = true
)

// treeWalk yields the entries from a key on, including that key's.
func treeWalk[K keyType](t tree, from K, d direction, yield func(K, any) bool) {
	switch yield := any(yield).(type) {
	case func(string, any) bool:
		t.walkText(any(from).(string), d, yield)
	case func(uint64, any) bool:
		t.walkNumber(numberOf(from), d, yield)
	case func(uint32, any) bool:
		t.walkNumber(numberOf(from), d, func(k uint64, v any) bool { return yield(uint32(k), v) })
	}
}

// walk is treeWalk for values of one type.
func walk[K keyType, V any](t tree, from K, d direction, yield func(K, V) bool) {
	treeWalk(t, from, d, func(k K, v any) bool { return yield(k, v.(V)) })
}
