package state

// lookup is the last search for a switch's call ID, among the calls or among the bindings. Several stages
// look up an event's call.
type lookup struct {
	link, call string
	changes    uint64 // Data.idChanges at the search
	id         uint64
}

// get returns the last result if it is still valid, and otherwise searches.
func (l *lookup) get(link, call string, changes uint64, search func() uint64) uint64 {
	if l.call != call || l.link != link || l.changes != changes {
		*l = lookup{link, call, changes, search()}
	}
	return l.id
}

// CallFor returns the live or retired call that a switch's call ID means on a link, or 0. Unlike
// Data.CallFor, it finds one that only another link has named. Views have no cache, because goroutines share them.
func (t *Txn) CallFor(link, call string) uint64 {
	id := t.lastCall.get(link, call, t.idChanges, func() uint64 { return t.Data.CallFor(link, call) })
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
