package fsm

// lookup remembers the last search for a switch's call ID. The model and the relay each look up an
// event's call several times, and an index search costs a key and a walk through a large tree.
type lookup struct {
	link, name string
	renames    uint64 // data.renames at the search
	id         uint64
}

// get returns the remembered result, unless the name or an index has changed: then it searches.
func (l *lookup) get(link, name string, renames uint64, search func() uint64) uint64 {
	if name == "" || l.name != name || l.link != link || l.renames != renames {
		*l = lookup{link, name, renames, search()}
	}
	return l.id
}

// named is data.named for Apply. Views cannot remember a search, because goroutines share them.
func (t *txn) named(link, call string) uint64 {
	return t.lastNamed.get(link, call, t.renames, func() uint64 { return t.State.named(link, call) })
}
