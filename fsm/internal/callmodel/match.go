package callmodel

import (
	"bytes"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Matching a snapshot's calls with the model's. A valid call ID decides, and then the linkage ID.
// Otherwise calls are matched by far party, direction and state, relaxed step by step while the
// match is unique in both directions. Ambiguous calls are left unchanged.

// snapshotCall is one call of a snapshot, with its match.
type snapshotCall struct {
	*fsmpb.SnapshotCall
	far       string      // the other party's device, if there is exactly one and it is known
	others    []string    // the other parties' known devices
	call      *fsmpb.Call // the model's call
	hint      *fsmpb.Call // the call that had this ID in an earlier epoch
	skip      bool        // it changed inside the span, or is ambiguous
	continues uint64      // the ended call that has this ID
	unnamed   bool        // a party is not identified
}

type partyState struct {
	device, written string
	state           fsmpb.ConnectionState
}

// read resolves the devices of a snapshot's calls.
func (r *resync) read(list []*fsmpb.SnapshotCall) []*snapshotCall {
	var reported []*snapshotCall
	seen := make(map[string]bool)
	for _, s := range list {
		if s.State == fsmpb.ConnectionState_NULL || seen[s.Call] || r.ofAnotherDevice(s) {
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
		reported = append(reported, k)
	}
	return reported
}

// parties lists a snapshot's parties of a call, the caller first so that reconstructed events are in
// a legal order.
func (r *resync) parties(d *draft, s *snapshotCall) []partyState {
	list := []partyState{{r.device, r.ownConnection(s.SnapshotCall), s.State}}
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

// partyOf is the model's device for a snapshot's party. The connection's name takes precedence over
// the number, because an anonymous caller is known only by that name.
func (r *resync) partyOf(c *fsmpb.Call, p *fsmpb.SnapshotParty) string {
	if r.Level >= state.LevelExternalParties && p.Connection != "" {
		if i := slices.IndexFunc(c.Connections, func(x *fsmpb.Connection) bool { return x.SwitchDevice == p.Connection }); i >= 0 {
			return c.Connections[i].Device
		}
	}
	return r.deviceOf(c, p.GetDevice(), nil)
}

// switchDeviceOf is a party's device as the switch spells it in the connection ID.
func (r *resync) switchDeviceOf(p *fsmpb.SnapshotParty) string {
	if r.Level >= state.LevelExternalParties && p.Connection != "" {
		return p.Connection
	}
	return p.Device
}

// match finds the model's call for each of the snapshot's, and returns the device's unmatched calls.
func (r *resync) match(reported []*snapshotCall) []*fsmpb.Call {
	taken := make(map[uint64]bool)
	for _, s := range reported {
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
	r.countKeptIDs(reported, open)
	for _, like := range r.criteria() {
		for !r.awaitsKeptIDs(reported, open) && r.pair(reported, &open, like) {
		}
	}
	compatible := r.criteria()[weakestCriterion]
	for _, c := range slices.Clone(open) { // calls that have merged in a gap all fit, and the first continues
		sharesParty := func(s *snapshotCall, o *fsmpb.Call) bool {
			return o == c && compatible(s, c) && r.matchFarParty(s, c) > 0
		}
		if r.inGap(r.device) && !r.awaitsKeptIDs(reported, open) {
			r.pair(reported, &open, sharesParty)
		}
	}
	for _, s := range reported {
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
		r.matchMoved(s, reported)
	}
	return slices.DeleteFunc(ours, func(c *fsmpb.Call) bool {
		return slices.ContainsFunc(reported, func(s *snapshotCall) bool { return s.call != nil && s.call.Id == c.Id })
	})
}

// matchByCallID matches a call by the switch's call ID or the linkage ID, where those are reliable.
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
		case current && r.isLaterCall(c, s):
			s.skip, r.conflict, r.outdated[s.Call] = true, true, true
		case current && !has && same == 0 && r.TracksGaps() && !r.observed(c) && (r.lacksCaller(s, c) || r.showsOtherParties(s, c)): // c has ended unseen
		case current && (has || same >= 0):
			s.call = c
		case current: // the ID now belongs to another call
		case has:
			s.hint = c
		case same == 0 && r.inGap(r.device) && len(s.others) == 1 && differentDevices(s.Called, c.Called): // the far party has called again
		case same == 0 && r.inGap(r.device) && (r.farHasRecovered(s, c) || r.hasCalledFar(s, c)):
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
	} else if r.endedInSpan(b) {
		s.skip, r.conflict, r.outdated[s.Call] = true, true, true
	} else if b.Into == 0 {
		s.continues = b.Call
	} else if c := r.Calls.At(r.calls.Successor(id)); state.ConnOf(c, r.device) != nil && !r.showsOtherParties(s, c) {
		s.call = c
	}
}

// showsOtherParties reports whether a snapshot after a gap contradicts a call that can have ended unseen.
func (r *resync) showsOtherParties(s *snapshotCall, c *fsmpb.Call) bool {
	return r.inGap(r.device) && !r.observed(c) && (r.matchFarParty(s, c) < 0 || matchLinkage(c, s.Linkage) < 0)
}

// linkedTo returns the live call with a linkage ID or one of the merged ones, or nil.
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

// pair matches one pair of calls that a criterion selects uniquely, and reports whether there was
// one.
func (r *resync) pair(reported []*snapshotCall, open *[]*fsmpb.Call, like func(*snapshotCall, *fsmpb.Call) bool) bool {
	for _, s := range reported {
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
		for _, o := range reported {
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

// criteria are the ways in which calls can match, the strongest first. All but the first imply the
// last.
func (r *resync) criteria() [weakestCriterion + 1]func(*snapshotCall, *fsmpb.Call) bool {
	compatible := func(s *snapshotCall, c *fsmpb.Call) bool {
		return matchLinkage(c, s.Linkage) >= 0 && r.matchFarParty(s, c) >= 0 && r.sameDirection(s, c) && r.mayContinue(s, c)
	}
	named := func(s *snapshotCall, c *fsmpb.Call) bool { return s.hint != nil && s.hint.Id == c.Id }
	return [...]func(*snapshotCall, *fsmpb.Call) bool{
		func(s *snapshotCall, c *fsmpb.Call) bool { return matchLinkage(c, s.Linkage) > 0 },
		func(s *snapshotCall, c *fsmpb.Call) bool {
			return (named(s, c) || r.TracksGaps() && hadID(c, s.Call)) && compatible(s, c) && r.matchFarParty(s, c) > 0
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

// matchFarParty compares the other parties: 1 if one is the same, -1 if all differ, 0 if unknown.
func (r *resync) matchFarParty(s *snapshotCall, c *fsmpb.Call) int {
	if len(s.others) == 0 {
		return 0
	}
	for _, id := range s.others {
		left := r.inGap(r.device) && state.ConnIn(c.Gone, id).GetEndHeard() // by its own event, so it is in a later call
		if state.ConnOf(c, id) != nil || !left && (state.IsParty(c.Calling, id) || state.IsParty(c.Called, id)) {
			return 1
		}
	}
	if state.BothKnown(s.Calling, c.Calling) && s.Calling.Id == c.Calling.Id && state.BothKnown(s.Called, c.Called) && s.Called.Id == c.Called.Id {
		return 0 // it may have moved to another device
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
		return true // a conference has no direction
	case state.IsDevice(c.Calling) && state.ConnIn(c.Gone, c.Calling.Id) != nil:
		return true // the switch now names another caller
	}
	return !state.BothKnown(s.Calling, c.Calling) || state.IsParty(s.Calling, r.device) == state.IsParty(c.Calling, r.device)
}

func (r *resync) sameState(s *snapshotCall, c *fsmpb.Call) bool {
	x := state.ConnOf(c, r.device)
	return s.State == fsmpb.ConnectionState_STATE_UNKNOWN || x != nil && x.State == s.State
}

// sameDetails compares the details that both the snapshot and the model have.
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
