package report

import (
	"slices"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// Indexes are a node's indexes, which its listeners and its operator API share. The zero value has none.
type Indexes struct {
	mu       sync.Mutex
	bySwitch map[string]*Index
}

// Open returns a switch's index, which exists until each caller has closed it.
func (all *Indexes) Open(sw string) *Index {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.bySwitch == nil {
		all.bySwitch = make(map[string]*Index)
	}
	if all.bySwitch[sw] == nil {
		all.bySwitch[sw] = newIndex(sw)
	}
	all.bySwitch[sw].users++
	return all.bySwitch[sw]
}

// Close undoes one Open.
func (all *Indexes) Close(x *Index) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if x.users--; x.users == 0 {
		delete(all.bySwitch, x.sw)
	}
}

// RuledOut returns a test that is true only for the numbers of ended calls that lack a party, or that
// ended before a wall time. An empty party is in every call. It neither waits for an index nor fills one, so
// it rules out nothing where there is none. all may be nil.
func (all *Indexes) RuledOut(v *fsm.State, sw, party string, sinceMS int64) func(number uint64) bool {
	calls := all.summaries(v, sw)
	if len(calls) == 0 {
		return func(uint64) bool { return false }
	}
	first, key := calls[0].number, phone.Key(party)
	out := make([]bool, calls[len(calls)-1].number-first+1)
	for i := range calls {
		c := &calls[i]
		out[c.number-first] = c.endedMS < sinceMS || party != "" && !slices.Contains(c.keys, key)
	}
	return func(number uint64) bool {
		return number >= first && number-first < uint64(len(out)) && out[number-first]
	}
}

// summaries returns those that a switch's index has ready for a view.
func (all *Indexes) summaries(v *fsm.State, sw string) []summary {
	if all == nil {
		return nil
	}
	all.mu.Lock()
	x := all.bySwitch[sw]
	all.mu.Unlock()
	if x == nil {
		return nil
	}
	j, _ := v.Journal(sw)
	if ready := x.ready.Load(); ready != nil && ready.origin == appevent.EndedOrigin(v, j) {
		return ready.calls
	}
	return nil
}
