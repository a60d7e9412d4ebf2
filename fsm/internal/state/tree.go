package state

type keyType interface{ string | uint64 | uint32 }

// tree is the ordered map below every Table and Tree; its zero value is empty. Each package that can
// reach a generic type compiles all its methods again. So this one is not generic, hides its nodes'
// type in an any, and keeps its methods from being inlined.
type tree struct {
	root       any // a *node[string] or a *node[uint64]; nil if there is no entry
	size       int
	generation uint64 // nodes of earlier generations are shared with copies
}

// freeze makes later writes copy the present nodes, so that a copy of the struct is a copy of the tree.
func (t *tree) freeze() { t.generation++ }

func (t *tree) copy() tree {
	t.freeze()
	return *t
}

func getIn[K string | uint64](t *tree, k K) (any, bool) {
	if t.root == nil {
		return nil, false
	}
	return t.root.(*node[K]).get(k)
}

func walkIn[K string | uint64](t *tree, from K, d direction, yield func(K, any) bool) {
	if t.root != nil {
		t.root.(*node[K]).walk(from, d, yield)
	}
}

func setIn[K string | uint64](t *tree, k K, v any) (old any, replaced bool) {
	if t.root == nil {
		t.root = &node[K]{generation: t.generation}
	}
	root := t.root.(*node[K]).owned(t.generation)
	old, replaced, upper := root.set(k, v)
	if upper != nil {
		root = &node[K]{keys: []K{root.keys[0], upper.keys[0]}, generation: t.generation, branch: true, slots: [fanout]any{root, upper}}
	}
	if t.root = root; !replaced {
		t.size++
	}
	return old, replaced
}

func deleteIn[K string | uint64](t *tree, k K) (old any, ok bool) {
	if old, ok = getIn(t, k); !ok {
		return nil, false
	}
	if t.size--; t.size == 0 {
		t.root = nil
		return old, true
	}
	root := t.root.(*node[K]).owned(t.generation)
	root.delete(k)
	for root.branch && len(root.keys) == 1 {
		root = root.child(0)
	}
	t.root = root
	return old, true
}

//go:noinline
func (t *tree) getText(k string) (any, bool) { return getIn(t, k) }

//go:noinline
func (t *tree) setText(k string, v any) (old any, ok bool) { return setIn(t, k, v) }

//go:noinline
func (t *tree) deleteText(k string) (old any, ok bool) { return deleteIn(t, k) }

//go:noinline
func (t *tree) walkText(from string, d direction, yield func(string, any) bool) {
	walkIn(t, from, d, yield)
}

//go:noinline
func (t *tree) getNumber(k uint64) (any, bool) { return getIn(t, k) }

//go:noinline
func (t *tree) setNumber(k uint64, v any) (old any, ok bool) { return setIn(t, k, v) }

//go:noinline
func (t *tree) deleteNumber(k uint64) (old any, ok bool) { return deleteIn(t, k) }

//go:noinline
func (t *tree) walkNumber(from uint64, d direction, yield func(uint64, any) bool) {
	walkIn(t, from, d, yield)
}

// The remaining functions choose the method for a key's type.

func numberOf[K keyType](k K) uint64 {
	if n, ok := any(k).(uint64); ok {
		return n
	}
	return uint64(any(k).(uint32))
}

func treeGet[K keyType](t *tree, k K) (any, bool) {
	if text, ok := any(k).(string); ok {
		return t.getText(text)
	}
	return t.getNumber(numberOf(k))
}

func treeSet[K keyType](t *tree, k K, v any) (old any, ok bool) {
	if text, ok := any(k).(string); ok {
		return t.setText(text, v)
	}
	return t.setNumber(numberOf(k), v)
}

func treeDelete[K keyType](t *tree, k K) (old any, ok bool) {
	if text, ok := any(k).(string); ok {
		return t.deleteText(text)
	}
	return t.deleteNumber(numberOf(k))
}

// direction is the step from one entry to the next.
type direction int

const (
	ascending  direction = 1
	descending direction = -1
)

// treeWalk yields the entries from a key on, including that key's.
func treeWalk[K keyType](t *tree, from K, d direction, yield func(K, any) bool) {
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
func walk[K keyType, V any](t *tree, from K, d direction, yield func(K, V) bool) {
	treeWalk(t, from, d, func(k K, v any) bool { return yield(k, v.(V)) })
}
