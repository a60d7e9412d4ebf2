package state

// table is a Table without the type of its objects, so that it is compiled once per type of key.
type table[K keyType] struct {
	rows    tree
	key     func(any) K
	changed func(old, now any) // maintains the indexes; either argument may be nil
	live    *liveRows[K]       // nil in a copy
}

// stored is what views, Raft snapshots and the state hash need of a table.
type stored interface {
	put(row any)
	// eachEncoded yields the encodings in key order. Each is valid until the next.
	eachEncoded(yield func([]byte) bool)
	freeze()
	detach()
	adopt(from stored)
	share(kind byte) tableSum
}

func (t *table[K]) get(k K) any {
	if t.live == nil {
		row, _ := treeGet(&t.rows, k)
		return row
	}
	if row := t.live.find(k); row != nil {
		return row.object
	}
	return nil
}

func (t *table[K]) put(v any) {
	k := t.key(v)
	old, _ := treeSet(&t.rows, k, v)
	t.live.set(k, v)
	if t.changed != nil {
		t.changed(old, v)
	}
}

func (t *table[K]) delete(k K) {
	old, ok := treeDelete(&t.rows, k)
	if !ok {
		return
	}
	t.live.set(k, nil)
	if t.changed != nil {
		t.changed(old, nil)
	}
}

func (t *table[K]) clear() {
	var lowest K
	var keys []K
	treeWalk(&t.rows, lowest, ascending, func(k K, _ any) bool { keys = append(keys, k); return true })
	for _, k := range keys {
		t.delete(k)
	}
}

func (t *table[K]) eachEncoded(yield func([]byte) bool) {
	var lowest K
	var encoded []byte
	treeWalk(&t.rows, lowest, ascending, func(_ K, row any) bool {
		encoded = AppendEncoded(encoded[:0], row.(Row))
		return yield(encoded)
	})
}

// adopt replaces the objects by a copy of another table's.
func (t *table[K]) adopt(from stored) { t.rows, t.live = from.(*table[K]).rows.copy(), nil }

// detach makes a copy of the table's struct independent of the original.
func (t *table[K]) detach() { t.live = nil }

func (t *table[K]) freeze() { t.rows.freeze() }
