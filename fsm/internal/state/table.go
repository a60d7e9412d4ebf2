package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"
)

// degree gives the trees nodes of at most 15 entries. The first write after a view copies every node
// on its path, so small nodes leave less garbage than the library's default of 63 entries.
const degree = 8

// Table is an ordered map of immutable objects. A copy takes constant time and is unaffected by
// later changes. The original tracks the keys that changed since they were last hashed.
type Table[K cmp.Ordered, V Message] struct {
	// rows holds each V as an any. The compiler instantiates all of btree.Map for every value type in
	// every package that uses the state, so one type saves a third of their compile time.
	rows    Tree[K, any]
	key     func(V) K
	changed func(old, now V) // maintains the indexes; either argument may be nil
	dirty   map[K]struct{}   // unused in a view
}

func newTable[K cmp.Ordered, V Message](key func(V) K, changed func(old, now V)) Table[K, V] {
	return Table[K, V]{rows: Tree[K, any]{btree.NewMap[K, any](degree)}, key: key, changed: changed, dirty: make(map[K]struct{})}
}

// adopt replaces the objects by a copy of another table's.
func (t *Table[K, V]) adopt(from any) { t.rows.adopt(&from.(*Table[K, V]).rows) }

func (t *Table[K, V]) fork() { t.rows.fork() }

// Get returns the object with a key, if there is one.
func (t *Table[K, V]) Get(k K) (V, bool) {
	row, _ := t.rows.m.Get(k)
	v, ok := row.(V)
	return v, ok
}

// At returns the object with a key, or nil.
func (t *Table[K, V]) At(k K) V { v, _ := t.Get(k); return v }

// Len returns the number of objects.
func (t *Table[K, V]) Len() int { return t.rows.m.Len() }

// First returns the object with the lowest key.
func (t *Table[K, V]) First() (V, bool) {
	_, row, _ := t.rows.m.Min()
	v, ok := row.(V)
	return v, ok
}

// All yields the objects in key order. The table must not change meanwhile.
func (t *Table[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { t.rows.m.Scan(func(k K, row any) bool { return yield(k, row.(V)) }) }
}

// Values is All without the keys.
func (t *Table[K, V]) Values() iter.Seq[V] {
	return func(yield func(V) bool) { t.rows.m.Scan(func(_ K, row any) bool { return yield(row.(V)) }) }
}

// From is All for the keys that are not below first.
func (t *Table[K, V]) From(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		t.rows.m.Ascend(first, func(k K, row any) bool { return yield(k, row.(V)) })
	}
}

// LastUpTo returns the object with the highest key that is not above last, or nil.
func (t *Table[K, V]) LastUpTo(last K) (v V) {
	t.rows.m.Descend(last, func(_ K, row any) bool { v = row.(V); return false })
	return v
}

// RowsUnder yields the objects whose keys begin with a prefix, in key order.
func RowsUnder[V Message](t *Table[string, V], prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		t.rows.m.Ascend(prefix, func(k string, row any) bool { return strings.HasPrefix(k, prefix) && yield(k, row.(V)) })
	}
}

func (t *Table[K, V]) put(v V) {
	k := t.key(v)
	row, _ := t.rows.m.Set(k, v)
	t.dirty[k] = struct{}{}
	if t.changed != nil {
		old, _ := row.(V)
		t.changed(old, v)
	}
}

func (t *Table[K, V]) delete(k K) {
	row, ok := t.rows.m.Delete(k)
	if !ok {
		return
	}
	t.dirty[k] = struct{}{}
	if t.changed != nil {
		var none V
		t.changed(row.(V), none)
	}
}

// load stores an object of a Raft snapshot, or returns false if it belongs to another table.
func (t *Table[K, V]) load(m proto.Message) bool {
	v, ok := m.(V)
	if ok {
		t.put(v)
	}
	return ok
}

// Writer is the right to change one table. Everything else can only read it.
type Writer[K cmp.Ordered, V Message] struct {
	table *Table[K, V]
	clone func(V) V
}

// Put stores an object, which must not be changed afterwards.
func (w Writer[K, V]) Put(v V) { w.table.put(v) }

// Edit stores a changed copy of an object and returns the copy.
func (w Writer[K, V]) Edit(v V, change func(V)) V {
	v = w.clone(v)
	change(v)
	w.table.put(v)
	return v
}

// Delete removes an object, if it exists.
func (w Writer[K, V]) Delete(k K) { w.table.delete(k) }

// Clear removes all objects.
func (w Writer[K, V]) Clear() {
	for _, k := range slices.Collect(Keys(w.table.All())) {
		w.table.delete(k)
	}
}

// Tree is an ordered map. One that is not part of a Table is an index, and is neither stored nor
// hashed.
type Tree[K cmp.Ordered, V any] struct{ m *btree.Map[K, V] }

func (x *Tree[K, V]) clear() { x.m = btree.NewMap[K, V](degree) }

func (x *Tree[K, V]) adopt(from any) { x.m = from.(*Tree[K, V]).m.Copy() }

func (x *Tree[K, V]) fork() { x.m = x.m.Copy() }

func (x *Tree[K, V]) equal(other any) bool {
	y := other.(*Tree[K, V])
	for k, v := range x.All() {
		if w, ok := y.Get(k); !ok || any(v) != any(w) {
			return false
		}
	}
	return x.Len() == y.Len()
}

func (x *Tree[K, V]) Get(k K) (V, bool) { return x.m.Get(k) }

func (x *Tree[K, V]) At(k K) V { v, _ := x.m.Get(k); return v } // the zero value if absent

func (x *Tree[K, V]) put(k K, v V) { x.m.Set(k, v) }

func (x *Tree[K, V]) delete(k K) { x.m.Delete(k) }

func (x *Tree[K, V]) Len() int { return x.m.Len() }

// All yields the entries in key order. The tree must not change meanwhile.
func (x *Tree[K, V]) All() iter.Seq2[K, V] { return func(y func(K, V) bool) { x.m.Scan(y) } }

// From yields what has keys that are not below k, in order.
func (x *Tree[K, V]) From(k K) iter.Seq2[K, V] {
	return func(y func(K, V) bool) { x.m.Ascend(k, y) }
}

// Under yields the entries whose keys have a prefix, in order.
func Under[V any](x *Tree[string, V], prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		x.m.Ascend(prefix, func(k string, v V) bool { return strings.HasPrefix(k, prefix) && yield(k, v) })
	}
}

// Message is a message of fsmpb. Its generated encoder is several times faster than a deterministic
// proto.Marshal and gives the same bytes. It does not validate UTF-8, which decoding the log entry
// has already done.
type Message interface {
	proto.Message
	SizeVT() int
	MarshalToSizedBufferVT([]byte) (int, error)
}

// AppendEncoded appends the encoding of a message.
func AppendEncoded(b []byte, m Message) []byte {
	n := m.SizeVT()
	b = slices.Grow(b, n)[:len(b)+n]
	_, _ = m.MarshalToSizedBufferVT(b[len(b)-n:]) // cannot fail for these messages
	return b
}
