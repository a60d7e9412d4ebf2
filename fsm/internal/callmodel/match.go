package callmodel

import (
	"bytes"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Which call of ours is which call of a snapshot. The name decides
// in the epoch that gave it. Else the linkage ID does, else device, far party,
// direction and state, loosened step by step as long as one call of ours and one
// of the switch's single each other out. What stays ambiguous is left alone.

// snapshotCall is a call as a snapshot tells it.
type snapshotCall struct {
	*fsmpb.SnapshotCall
	far       string      // the other party's device, if there is one other and it is known
	others    []string    // the other parties' devices, as far as they are known
	call      *fsmpb.Call // ours
	hint      *fsmpb.Call // the one that bore the name before the link was connected again
	skip      bool        // it changed inside the span, or is ambiguous
	continues uint64      // the ended call that bears the name
	unnamed   bool        // a party is not identified
}

type partyState struct {
	device, written string
	state           fsmpb.ConnectionState
}

// read resolves the devices of a snapshot's calls.
func (r *resync) read(list []*fsmpb.SnapshotCall) []*snapshotCall {
	var told []*snapshotCall
	seen := make(map[string]bool)
	for _, s := range list {
		if s.State == fsmpb.ConnectionState_NULL || seen[s.Call] {
			continue
		}
		if !state.ValidName(s.Call) || len(s.Linkage) > state.MaxName {
			r.Counters.Illegal++
			r.conflict = true
			continue
		}
		seen[s.Call] = true
		for _, p := range []*fsmpb.Party{s.Far, s.Calling, s.Called, s.GetData().GetOriginalCalled()} {
			r.resolveParty(r.Switch, p)
		}
		k := &snapshotCall{SnapshotCall: s}
		if state.IsDevice(s.Far) {
			k.far = s.Far.Id
		}
		for _, p := range s.Parties {
			id := r.deviceOf(nil, p.GetDevice(), nil)
			switch {
			case id == "":
				k.unnamed = true
			case id == r.device && s.State == fsmpb.ConnectionState_STATE_UNKNOWN:
				s.State = p.State
			case id != r.device && len(k.others) < state.MaxParties:
				k.others = append(k.others, id)
			}
		}
		switch {
		case k.far == "" && len(k.others) == 1 && !k.unnamed:
			k.far = k.others[0]
		case len(k.others) == 0 && k.far != "":
			k.others = []string{k.far}
		}
		told = append(told, k)
	}
	return told
}

// parties lists who has a part in a call by the snapshot: the caller first, so
// that what is new is told in a sensible order.
func (r *resync) parties(d *draft, s *snapshotCall) []partyState {
	list := []partyState{{r.device, "", s.State}}
	if s.Detailed {
		for _, p := range s.Parties {
			id := r.partyOf(d.c, p)
			if id == "" || p.State == fsmpb.ConnectionState_NULL || len(list) >= state.MaxParties ||
				slices.ContainsFunc(list, func(q partyState) bool { return q.device == id }) {
				continue
			}
			list = append(list, partyState{id, r.switchDeviceOf(p), p.State})
		}
	}
	r.resolveExternalParty(d.c, s, list)
	if i := slices.IndexFunc(list, func(p partyState) bool { return state.IsParty(d.c.Calling, p.device) }); i > 0 {
		caller := list[i]
		copy(list[1:], list[:i])
		list[0] = caller
	}
	return list
}

// partyOf is our name of a party. The name of its connection counts before its number: a
// caller whom the switch didn't identify at first may be known by nothing else.
func (r *resync) partyOf(c *fsmpb.Call, p *fsmpb.SnapshotParty) string {
	if r.Level >= state.LevelExternalParties && p.Connection != "" {
		if i := slices.IndexFunc(c.Connections, func(x *fsmpb.Connection) bool { return x.SwitchDevice == p.Connection }); i >= 0 {
			return c.Connections[i].Device
		}
	}
	return r.deviceOf(c, p.GetDevice(), nil)
}

// switchDeviceOf is a party's device as the switch writes it in its connection's ID.
func (r *resync) switchDeviceOf(p *fsmpb.SnapshotParty) string {
	if r.Level >= state.LevelExternalParties && p.Connection != "" {
		return p.Connection
	}
	return p.Device
}

// match finds our call for each call of the snapshot and returns those of the
// device's calls that have none.
func (r *resync) match(told []*snapshotCall) []*fsmpb.Call {
	taken := make(map[uint64]bool)
	for _, s := range told {
		r.matchByCallID(s)
		if s.call != nil {
			taken[s.call.Id] = true
		}
	}
	var ours, open []*fsmpb.Call
	for _, id := range r.current().Calls {
		if c, ok := r.Calls.Get(id); ok && !taken[id] && state.ConnOf(c, r.device) != nil {
			ours = append(ours, c)
			if !hasCurrentID(c, r.Source) {
				open = append(open, c)
			}
		}
	}
	for _, like := range r.criteria() {
		for r.pair(told, &open, like) {
		}
	}
	compatible := r.criteria()[weakestCriterion]
	for _, s := range told {
		if s.call != nil || s.skip {
			continue
		}
		for _, c := range open {
			if compatible(s, c) {
				r.ambiguous[c.Id] = true
				s.skip = true
			}
		}
		if s.skip {
			r.Counters.Ambiguous++
			r.conflict = true
			continue
		}
		r.matchMoved(s, told)
	}
	return slices.DeleteFunc(ours, func(c *fsmpb.Call) bool {
		return slices.ContainsFunc(told, func(s *snapshotCall) bool { return s.call != nil && s.call.Id == c.Id })
	})
}

// matchByCallID finds the call that bears a name, as far as the name can be relied on.
func (r *resync) matchByCallID(s *snapshotCall) {
	link := r.Link.Name
	id := r.CallFor(link, s.Call)
	if c, ok := r.Calls.Get(id); ok {
		n := findCallID(c.Names, link, s.Call)
		current := n == nil || n.Epoch == r.NameEpoch()
		same := matchLinkage(c, s.Linkage)
		has := state.ConnOf(c, r.device) != nil
		switch {
		case current && touchedSince(r.Source, state.ConnIn(c.Gone, r.device), r.began):
			s.skip, r.conflict = true, true
		case current && (has || same >= 0):
			s.call = c
		case current: // the name is another call's by now
		case has:
			s.hint = c
		case same > 0, same == 0 && s.far != "" && state.ConnOf(c, s.far) != nil && c.Epoch != r.Epoch:
			s.call = c
		}
		return
	}
	if c := r.linkedTo(s.Linkage, s.Joined); c != nil {
		if touchedSince(r.Source, state.ConnIn(c.Gone, r.device), r.began) {
			s.skip, r.conflict = true, true
		} else {
			s.call = c
		}
		return
	}
	b := r.Tombstones.At(id)
	if !r.endedAs(b, s.Call) {
		return
	}
	if touchedSince(r.Source, state.ConnIn(b.Gone, r.device), r.began) {
		s.skip, r.conflict = true, true
	} else if b.Into == 0 {
		s.continues = b.Call
	} else if c := r.Calls.At(r.calls.Successor(id)); state.ConnOf(c, r.device) != nil {
		s.call = c
	}
}

// linkedTo finds the live call that a call of the snapshot is by its linkage ID, or by
// that of a call that went into it; nil if there is none.
func (r *resync) linkedTo(linkage string, joined []string) *fsmpb.Call {
	if c := r.calls.ByLinkage(r.Switch, linkage); c != nil || r.Level < state.LevelLinkageHistory {
		return c
	}
	for _, l := range joined {
		if c := r.calls.ByLinkage(r.Switch, l); c != nil {
			return c
		}
	}
	return nil
}

// pair matches the calls that are alike and single each other out; false if
// there is no such pair.
func (r *resync) pair(told []*snapshotCall, open *[]*fsmpb.Call, like func(*snapshotCall, *fsmpb.Call) bool) bool {
	for _, s := range told {
		if s.call != nil || s.skip {
			continue
		}
		var only *fsmpb.Call
		n, rivals := 0, 0
		for _, c := range *open {
			if like(s, c) {
				only = c
				n++
			}
		}
		for _, o := range told {
			if n == 1 && o.call == nil && !o.skip && like(o, only) {
				rivals++
			}
		}
		if rivals == 1 {
			s.call = only
			*open = slices.DeleteFunc(slices.Clone(*open), func(c *fsmpb.Call) bool { return c.Id == only.Id })
			return true
		}
	}
	return false
}

const weakestCriterion = 6

// criteria are the ways in which calls can be alike, the surest first. The
// last one is what all but the first ask for at least.
func (r *resync) criteria() [weakestCriterion + 1]func(*snapshotCall, *fsmpb.Call) bool {
	compatible := func(s *snapshotCall, c *fsmpb.Call) bool {
		return matchLinkage(c, s.Linkage) >= 0 && r.matchFarParty(s, c) >= 0 && r.sameDirection(s, c)
	}
	named := func(s *snapshotCall, c *fsmpb.Call) bool { return s.hint != nil && s.hint.Id == c.Id }
	return [...]func(*snapshotCall, *fsmpb.Call) bool{
		func(s *snapshotCall, c *fsmpb.Call) bool { return matchLinkage(c, s.Linkage) > 0 },
		func(s *snapshotCall, c *fsmpb.Call) bool {
			return named(s, c) && compatible(s, c) && r.matchFarParty(s, c) > 0
		},
		func(s *snapshotCall, c *fsmpb.Call) bool {
			return compatible(s, c) && r.sameState(s, c) && r.sameDetails(s, c)
		},
		func(s *snapshotCall, c *fsmpb.Call) bool { return named(s, c) && compatible(s, c) && r.sameState(s, c) },
		func(s *snapshotCall, c *fsmpb.Call) bool { return compatible(s, c) && r.sameState(s, c) },
		func(s *snapshotCall, c *fsmpb.Call) bool { return named(s, c) && compatible(s, c) },
		compatible,
	}
}

// matchFarParty compares the other parties: 1 one is the same, -1 all are others, 0 not
// known.
func (r *resync) matchFarParty(s *snapshotCall, c *fsmpb.Call) int {
	if len(s.others) == 0 {
		return 0
	}
	for _, id := range s.others {
		if state.ConnOf(c, id) != nil || state.IsParty(c.Calling, id) || state.IsParty(c.Called, id) {
			return 1
		}
	}
	if state.BothKnown(s.Calling, c.Calling) && s.Calling.Id == c.Calling.Id && state.BothKnown(s.Called, c.Called) && s.Called.Id == c.Called.Id {
		return 0 // it may have gone on to another device
	}
	other := func(x *fsmpb.Connection) bool { return x.Device != r.device }
	far := func(p *fsmpb.Party) bool { return state.IsDevice(p) && p.Id != r.device }
	if slices.ContainsFunc(c.Connections, other) || slices.ContainsFunc(c.Gone, other) || far(c.Calling) || far(c.Called) {
		return -1
	}
	return 0
}

func (r *resync) sameDirection(s *snapshotCall, c *fsmpb.Call) bool {
	switch {
	case c.Merged, len(s.Parties) > 2 || len(c.Connections) > 2:
		return true // a conference has no one direction, nor has what is left of it
	case state.IsDevice(c.Calling) && state.ConnIn(c.Gone, c.Calling.Id) != nil:
		return true // the switch names another caller by now
	}
	return !state.BothKnown(s.Calling, c.Calling) || state.IsParty(s.Calling, r.device) == state.IsParty(c.Calling, r.device)
}

func (r *resync) sameState(s *snapshotCall, c *fsmpb.Call) bool {
	x := state.ConnOf(c, r.device)
	return s.State == fsmpb.ConnectionState_STATE_UNKNOWN || x != nil && x.State == s.State
}

// sameDetails compares what a call's own snapshot tells, as far as both sides
// know it.
func (r *resync) sameDetails(s *snapshotCall, c *fsmpb.Call) bool {
	if r.matchFarParty(s, c) <= 0 && len(s.others) > 0 {
		return false
	}
	if differentDevices(s.Calling, c.Calling) || differentDevices(s.Called, c.Called) {
		return false
	}
	a, b := s.GetData().GetCorrelator(), c.GetData().GetCorrelator()
	if len(a) > 0 && len(b) > 0 && !bytes.Equal(a, b) {
		return false
	}
	if !s.Detailed || s.unnamed {
		return true
	}
	if len(s.Parties) != len(c.Connections) {
		return false
	}
	for _, p := range s.Parties {
		if state.ConnOf(c, r.deviceOf(c, p.GetDevice(), nil)) == nil {
			return false
		}
	}
	return true
}
