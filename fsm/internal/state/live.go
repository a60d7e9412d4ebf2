package state

// liveRows repeats a table in a hash map, for lookups with fewer cache misses than the tree has, and for
// the state hash. Only Apply uses it.
type liveRows[K keyType, V Row] struct {
	byKey   map[K]*liveRow[K, V]
	last    *liveRow[K, V]   // the last one found: the stages of a fact look up the same few keys
	changed []*liveRow[K, V] // since the hash's last turn
	turn    uint64           // counts those turns, from 1
}

type liveRow[K keyType, V Row] struct {
	key    K
	object V      // nil once it is deleted
	hash   uint64 // its present part in the state hash
	turn   uint64 // in which it last changed
}

func (l *liveRows[K, V]) find(k K) *liveRow[K, V] {
	if l.last != nil && l.last.key == k {
		return l.last
	}
	row := l.byKey[k]
	if row != nil {
		l.last = row
	}
	return row
}

func (l *liveRows[K, V]) set(k K, v V) {
	if l == nil {
		return
	}
	row := l.find(k)
	if row == nil {
		row = &liveRow[K, V]{key: k}
		l.byKey[k], l.last = row, row
	}
	if row.turn != l.turn {
		l.changed = append(l.changed, row)
	}
	row.object, row.turn = v, l.turn
}

// forget drops the row of a deleted object, once the state hash has. A row can be queued for that twice.
func (l *liveRows[K, V]) forget(row *liveRow[K, V]) {
	if l.find(row.key) == row {
		delete(l.byKey, row.key)
		l.last = nil
	}
}
