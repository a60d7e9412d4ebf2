package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"
)

// Table is an ordered map of immutable objects. A copy takes constant time and is unaffected by
// later changes. The original tracks the keys that changed since they were last hashed.
type Table[K cmp.Ordered, V Message] struct {
	Tree[K, V]
	key     func(V) K
	changed func(old, now V) // maintains the indexes; either argument may be nil
	dirty   map[K]struct{}   // unused in a view
}

func newTable[K cmp.Ordered, V Message](key func(V) K, changed func(old, now V)) Table[K, V] {
	return Table[K, V]{Tree: Tree[K, V]{new(btree.Map[K, V])}, key: key, changed: changed, dirty: make(map[K]struct{})}
}

// adopt replaces the objects by a copy of another table's.
func (t *Table[K, V]) adopt(from any) { t.m = from.(*Table[K, V]).m.Copy() }

func (t *Table[K, V]) put(v V) {
	k := t.key(v)
	old, _ := t.m.Set(k, v)
	t.dirty[k] = struct{}{}
	if t.changed != nil {
		t.changed(old, v)
	}
}

func (t *Table[K, V]) delete(k K) {
	old, ok := t.m.Delete(k)
	if !ok {
		return
	}
	t.dirty[k] = struct{}{}
	if t.changed != nil {
		var none V
		t.changed(old, none)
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
type Writer[K cmp.Ordered, V Message] struct{ table *Table[K, V] }

// Put stores an object, which must not be changed afterwards.
func (w Writer[K, V]) Put(v V) { w.table.put(v) }

// Edit stores a changed copy of an object and returns the copy.
func (w Writer[K, V]) Edit(v V, change func(V)) V {
	v = proto.CloneOf(v)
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

func (x *Tree[K, V]) clear() { x.m = new(btree.Map[K, V]) }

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

// Values yields the values in key order. The tree must not change meanwhile.
func (x *Tree[K, V]) Values() iter.Seq[V] { return Values(x.All()) }

// First returns the value with the lowest key.
func (x *Tree[K, V]) First() (V, bool) {
	_, v, ok := x.m.Min()
	return v, ok
}

// From yields the entries from key k on, in order.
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
