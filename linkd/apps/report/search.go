package report

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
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

// NewSearch returns a search of the calls that a view has, however far the index advances meanwhile. Its
// only error is that of ctx.
func (x *Index) NewSearch(ctx context.Context, v *fsm.State, f Filter) (*Search, error) {
	all, err := x.at(ctx, v)
	if err != nil {
		return nil, err
	}
	s := &Search{Filter: f, index: x, v: v, contents: all, selected: newScope(v, f.Viewer, all.seats)}
	s.permitted = newScope(v, appevent.Viewer{Switch: f.Viewer.Switch, Rights: f.Viewer.Rights}, all.seats)
	for _, names := range [][]string{f.Numbers, withAliases(v, x.sw, f.Queues), f.SwitchIDs} {
		if len(names) > 0 {
			s.keys = append(s.keys, keysOf(names))
		}
	}
	return s, nil
}

// withAliases adds the names under which the queues' earlier calls may be stored.
func withAliases(v *fsm.State, sw string, queues []string) (names []string) {
	for _, queue := range queues {
		d, _ := v.Device(sw, queue)
		names = append(append(names, queue), d.GetAliases()...)
	}
	return names
}

// Match is a call that a search has found, with its number in the journal. Call is nil if there is none.
type Match struct {
	Call   *appevent.Call
	Number uint64
}

// Next finds the match next to a number of the journal: the first after it, or else the last up to it. Its
// only error is that of ctx.
func (s *Search) Next(ctx context.Context, at uint64, forward bool) (Match, error) {
	i, step := above(s.calls, at), 1
	if !forward {
		i, step = i-1, -1
	}
	for ; 0 <= i && i < len(s.calls); i += step {
		if i%checkEvery == 0 && ctx.Err() != nil {
			return Match{}, ctx.Err()
		}
		if call := s.match(&s.calls[i]); call != nil {
			return Match{call, s.calls[i].number}, nil
		}
	}
	return Match{}, nil
}

// Search is one request.
type Search struct {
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
func (s *Search) match(c *summary) *appevent.Call {
	if !s.mayMatch(c) {
		return nil
	}
	if call := s.selected.show(c); call != nil && s.showsNames(call) {
		return call
	}
	return nil
}

func (s *Search) mayMatch(c *summary) bool {
	outcome, direction := fsmpb.CallRecord_Outcome(c.outcome), fsmpb.CallRecord_Direction(c.direction)
	if !s.has(c.beganMS) || !allows(s.Outcomes, outcome) || !allows(s.Directions, direction) {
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
func (s *Search) showsNames(c *appevent.Call) bool {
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
