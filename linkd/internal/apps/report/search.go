package report

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// A summary only rules calls out. Numbers are matched against the record as its reader sees it, so a
// search never shows that a call has a hidden one.

// Filter selects ended calls. A call must match each field that is set, and one item of each list.
type Filter struct {
	Viewer     appevent.Viewer
	Period     // in which it began
	Numbers    []string
	Queues     []string // by device ID
	SwitchIDs  []string
	Outcomes   []fsmpb.CallRecord_Outcome
	Directions []fsmpb.CallRecord_Direction
	CalledBack *bool
}

// Found is a page of a search.
type Found struct {
	Calls []*appevent.Call // oldest first
	// The page has all matches with numbers above From, up to To. At the end towards which the search
	// went, that is the journal's end unless another match lies beyond.
	From, To uint64
}

// Search finds the limit calls next to a number of the journal: those after it, or else those up to it.
type Search func(at uint64, forward bool, limit int) Found

// NewSearch returns a search of the calls that a view has, however far the index advances meanwhile.
func (x *Index) NewSearch(v *fsm.State, f Filter) Search {
	all := x.at(v)
	s := &search{Filter: f, index: x, v: v, contents: all, selected: newScope(v, f.Viewer, all.seats)}
	s.permitted = newScope(v, appevent.Viewer{Switch: f.Viewer.Switch, Rights: f.Viewer.Rights}, all.seats)
	for _, names := range [][]string{f.Numbers, f.Queues, f.SwitchIDs} {
		if len(names) > 0 {
			s.keys = append(s.keys, keysOf(names))
		}
	}
	return s.page
}

func (s *search) page(at uint64, forward bool, limit int) Found {
	j, _ := s.v.Journal(s.index.sw)
	calls := s.calls
	found := Found{Calls: []*appevent.Call{}, From: at, To: max(at, j.GetEnded().GetLast())}
	i, step := above(calls, at), 1
	if !forward {
		found.From, found.To, i, step = j.GetEnded().GetFloor(), at, i-1, -1
	}
	for ; 0 <= i && i < len(calls); i += step {
		call := s.match(&calls[i])
		if call == nil {
			continue
		}
		if len(found.Calls) == limit {
			if forward {
				found.To = calls[i].number - 1
			} else {
				found.From = calls[i].number
			}
			break
		}
		found.Calls = append(found.Calls, call)
	}
	if !forward {
		slices.Reverse(found.Calls)
	}
	return found
}

// search is one request.
type search struct {
	Filter
	contents
	index     *Index
	v         *fsm.State
	keys      [][]uint32                     // of each list of names
	selected  scope                          // Filter.Viewer
	permitted scope                          // the same without its DNs and agents
	live      map[uint32][]*fsmpb.CallRecord // see liveTalks
}

// scope is a viewer that judges each seat once.
type scope struct {
	appevent.Viewer
	v          *fsm.State
	seats      []seat
	known, has []bool
}

func newScope(v *fsm.State, w appevent.Viewer, seats []seat) scope {
	return scope{w, v, seats, make([]bool, len(seats)), make([]bool, len(seats))}
}

// sees reports whether a call has one of the viewer's DNs.
func (s *scope) sees(c *summary) bool {
	return s.Unrestricted() || slices.ContainsFunc(c.seats, func(id int32) bool {
		if !s.known[id] {
			s.known[id], s.has[id] = true, s.Has(s.v, s.seats[id].device, s.seats[id].agent)
		}
		return s.has[id]
	})
}

// show returns an ended call as the viewer sees it, or nil.
func (s *scope) show(c *summary) *appevent.Call {
	if record, ok := s.v.EndedCall(s.Switch, c.number); ok {
		return s.Call(s.v, record)
	}
	return nil
}

func keysOf(names []string) (keys []uint32) {
	for _, name := range names {
		keys = append(keys, phone.Key(name))
	}
	return keys
}

// match returns a call if it matches, or else nil.
func (s *search) match(c *summary) *appevent.Call {
	if !s.mayMatch(c) {
		return nil
	}
	if call := s.selected.show(c); call != nil && s.showsNames(call) {
		return call
	}
	return nil
}

func (s *search) mayMatch(c *summary) bool {
	if !s.has(c.beganMS) || !allows(s.Outcomes, c.outcome) || !allows(s.Directions, c.direction) {
		return false
	}
	for _, wanted := range s.keys {
		if !allows(wanted, c.keys...) {
			return false
		}
	}
	return s.selected.sees(c) && (s.CalledBack == nil || *s.CalledBack == s.calledBack(c))
}

// allows reports whether a filter is empty or has one of some values.
func allows[T comparable](filter []T, values ...T) bool {
	for _, value := range values {
		if slices.Contains(filter, value) {
			return true
		}
	}
	return len(filter) == 0
}

// showsNames reports whether a call shows the numbers, DNs, agents, queues and IDs that the filter asks for.
func (s *search) showsNames(c *appevent.Call) bool {
	w := s.Viewer
	numbers, queues, hasSeat := []string{c.Calling, c.Called}, []string{c.Queue}, len(w.Devices)+len(w.Agents) == 0
	for _, p := range c.Parties {
		numbers = append(numbers, p.Device)
		hasSeat = hasSeat || slices.Contains(w.Devices, p.Device) || slices.Contains(w.Agents, p.Agent)
	}
	for _, x := range c.Visits {
		queues = append(queues, x.Queue)
	}
	hasNumber := len(s.Numbers) == 0 || slices.ContainsFunc(s.Numbers, func(wanted string) bool {
		return slices.ContainsFunc(numbers, func(n string) bool { return phone.Same(n, wanted) })
	})
	return hasSeat && hasNumber && allows(s.Queues, queues...) && allows(s.SwitchIDs, slices.Concat(c.SwitchCallIDs, c.LinkageIDs)...)
}
