package state

// lookup remembers the last search for a switch's call ID. The model and the relay each look up an
// event's call several times, and an index search costs a key and a walk through a large tree.
type lookup struct {
	link, name string
	renames    uint64 // Data.callIDChanges at the search
	id         uint64
}

// get returns the remembered result, or searches if the ID or an index has changed.
func (l *lookup) get(link, name string, renames uint64, search func() uint64) uint64 {
	if name == "" || l.name != name || l.link != link || l.renames != renames {
		*l = lookup{link, name, renames, search()}
	}
	return l.id
}

// CallFor returns the live or retired call that a switch's call ID means on a link, or 0. Unlike
// Data.CallFor, it finds one that only another link has named. Views have no cache, because goroutines share them.
func (t *Txn) CallFor(link, call string) uint64 {
	id := t.lastCall.get(link, call, t.callIDChanges, func() uint64 { return t.Data.CallFor(link, call) })
	if id != 0 || t.Level < LevelIDsAcrossLinks {
		return id
	}
	return t.callOnOtherLink(link, call)
}

// callOnOtherLink searches the other links of a switch whose call IDs are the same on all of them. The
// result depends on more than the index, so it is not cached.
func (t *Txn) callOnOtherLink(link, call string) (id uint64) {
	sw := t.Links.At(link).GetSwitch()
	if SpeaksCSTA(t.Switches.At(sw)) {
		return 0
	}
	for other := range t.Links.Values() {
		if other.Switch == sw && other.Name != link {
			id = max(id, t.Data.CallFor(other.Name, call))
		}
	}
	return id
}
