package state

import "slices"

const (
	fanout = 16
	// sparse is the size below which a node merges with a neighbour that has room.
	sparse = fanout / 4
)

// node is a node of a copy-on-write B+ tree. Most writes replace the value of an existing key, so
// copies of a node share their keys until one is added or removed.
type node[K string | uint64] struct {
	// keys ascend, one for each slot. In a branch, keys[i] is above all keys under slots[i-1] and not
	// above any under slots[i]; keys[0] bounds nothing.
	keys       []K
	generation uint64 // of the tree that made it, which alone may change it
	sharesKeys bool
	branch     bool
	slots      [fanout]any // values, or in a branch its children
}

func (n *node[K]) child(i int) *node[K] { return n.slots[i].(*node[K]) }

// floor returns the index of the last key that is not above k. If there is none, that is the first
// child of a branch, and -1 in a leaf.
func (n *node[K]) floor(k K) int {
	low, high := 0, len(n.keys)
	if n.branch {
		low = 1
	}
	for low < high {
		if middle := int(uint(low+high) / 2); n.keys[middle] <= k {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low - 1
}

func (n *node[K]) get(k K) (any, bool) {
	for n.branch {
		n = n.child(n.floor(k))
	}
	if i := n.floor(k); i >= 0 && n.keys[i] == k {
		return n.slots[i], true
	}
	return nil, false
}

// walk yields the entries from a key on, and reports whether to go on.
func (n *node[K]) walk(from K, d direction, yield func(K, any) bool) bool {
	i := n.floor(from)
	if d == ascending && !n.branch && (i < 0 || n.keys[i] != from) {
		i++
	}
	for ; i >= 0 && i < len(n.keys); i += int(d) {
		if n.branch && !n.child(i).walk(from, d, yield) || !n.branch && !yield(n.keys[i], n.slots[i]) {
			return false
		}
	}
	return true
}

// owned returns the node if a generation may change it, and otherwise a copy.
func (n *node[K]) owned(generation uint64) *node[K] {
	if n.generation == generation {
		return n
	}
	c := *n
	c.generation, c.sharesKeys = generation, true
	return &c
}

// The remaining methods change their node, which must be owned.

func (n *node[K]) ownChild(i int) *node[K] {
	c := n.child(i)
	if c.generation != n.generation {
		c = c.owned(n.generation)
		n.slots[i] = c
	}
	return c
}

// ownKeys makes the keys changeable, with room for a number of them.
func (n *node[K]) ownKeys(room int) {
	if n.sharesKeys {
		n.keys, n.sharesKeys = append(make([]K, 0, room), n.keys...), false
	}
}

// set stores a value and returns the one that it replaces. If the node has split, upper is its new
// right neighbour.
func (n *node[K]) set(k K, v any) (old any, replaced bool, upper *node[K]) {
	i := n.floor(k)
	switch {
	case n.branch:
		if old, replaced, upper = n.ownChild(i).set(k, v); upper != nil {
			upper = n.insert(i+1, upper.keys[0], upper)
		}
		return old, replaced, upper
	case i >= 0 && n.keys[i] == k:
		old, n.slots[i] = n.slots[i], v
		return old, true, nil
	}
	return nil, false, n.insert(i+1, k, v)
}

// insert adds slot i. A full node splits, and returns its new right neighbour.
func (n *node[K]) insert(i int, k K, v any) (upper *node[K]) {
	if len(n.keys) == fanout {
		keep := fanout / 2
		if i == fanout { // IDs and times ascend, so the lower node would stay half empty
			keep = fanout - sparse
		}
		upper = &node[K]{keys: n.keys[keep:], generation: n.generation, sharesKeys: true, branch: n.branch}
		copy(upper.slots[:], n.slots[keep:])
		clear(n.slots[keep:])
		if n.keys, n.sharesKeys = n.keys[:keep], true; i > keep {
			n, i = upper, i-keep
		}
	}
	n.ownKeys(len(n.keys) + 1)
	n.keys = slices.Insert(n.keys, i, k)
	copy(n.slots[i+1:len(n.keys)], n.slots[i:])
	n.slots[i] = v
	return upper
}

// delete removes a key, which must exist.
func (n *node[K]) delete(k K) {
	i := n.floor(k)
	if !n.branch {
		n.remove(i)
		return
	}
	c := n.ownChild(i)
	c.delete(k)
	switch size := len(c.keys); {
	case size == 0:
		n.remove(i)
	case size >= sparse:
	case i > 0 && len(n.child(i-1).keys)+size <= fanout:
		n.merge(i - 1)
	case i+1 < len(n.keys) && size+len(n.child(i+1).keys) <= fanout:
		n.merge(i)
	}
}

// merge moves the slots of child i+1 to child i.
func (n *node[K]) merge(i int) {
	lower, upper := n.ownChild(i), n.child(i+1)
	joint := len(lower.keys)
	copy(lower.slots[joint:], upper.slots[:len(upper.keys)])
	lower.keys, lower.sharesKeys = slices.Concat(lower.keys, upper.keys), false
	if lower.branch {
		lower.keys[joint] = n.keys[i+1]
	}
	n.remove(i + 1)
}

func (n *node[K]) remove(i int) {
	last := len(n.keys) - 1
	copy(n.slots[i:], n.slots[i+1:last+1])
	if n.slots[last] = nil; i == 0 { // the oldest ID or time needs no copy of the keys
		n.keys = n.keys[1:]
		return
	}
	n.ownKeys(len(n.keys))
	n.keys = slices.Delete(n.keys, i, i+1)
}
