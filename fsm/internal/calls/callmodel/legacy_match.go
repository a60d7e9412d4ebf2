package callmodel

import (
	"bytes"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below LevelCallIdentity, a snapshot's calls that have no valid call ID or linkage ID are matched by far
// party, direction and state, relaxed step by step while the match is unique in both directions. Ambiguous
// calls are left unchanged. A call that has moved to another device is matched by its caller.

// legacyMatch finds the model's call for each of the snapshot's, and returns the device's unmatched calls.
func (r *resync) legacyMatch(reported []*snapshotCall) []*fsmpb.Call {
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
			if !r.HasCurrentID(c) {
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
		if r.InGap(r.device) && !r.awaitsKeptIDs(reported, open) {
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
		case same == 0 && r.InGap(r.device) && len(s.others) == 1 && differentDevices(s.Called, c.Called): // the far party has called again
		case same == 0 && r.InGap(r.device) && (r.farHasRecovered(s, c) || r.hasCalledFar(s, c)):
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
	return r.InGap(r.device) && !r.observed(c) && (r.matchFarParty(s, c) < 0 || matchLinkage(c, s.Linkage) < 0)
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
		left := r.InGap(r.device) && state.ConnIn(c.Gone, id).GetEndHeard() // by its own event, so it is in a later call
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

// matchMoved finds the call that has moved to this device.
func (r *resync) matchMoved(s *snapshotCall, reported []*snapshotCall) {
	found := slices.DeleteFunc(r.callsElsewhere(r.device, &fsmpb.Call{Switch: r.Switch, Calling: s.Calling, Linkage: s.Linkage}), func(c *fsmpb.Call) bool {
		return !r.sameCaller(s, c)
	})
	if len(found) == 0 {
		return
	}
	open := slices.ContainsFunc(found, func(c *fsmpb.Call) bool { return !r.allVerified(c) })
	if open && r.current().Tries+1 < r.Settings.SnapshotTries {
		s.skip, r.conflict = true, true
		return
	}
	rival := slices.ContainsFunc(reported, func(o *snapshotCall) bool { return o != s && o.call == nil && r.sameCaller(o, found[0]) })
	if len(found) == 1 && !open && !rival {
		s.call = found[0]
	}
}

// callsElsewhere lists by ID the unidentified calls that have the caller or linkage ID of like, and
// that a device is not in.
func (src *Source) callsElsewhere(device string, like *fsmpb.Call) []*fsmpb.Call {
	ids := append(src.CallsWithTrait(state.PartyTrait(like.Switch, state.AsCaller, like.Calling)), src.CallsWithTrait(state.LinkageTrait(like.Switch, like.Linkage))...)
	if src.Level >= state.LevelTransferrerAsCaller {
		ids = append(ids, src.CallsWithTrait(state.PartyTrait(like.Switch, state.AsTransferrer, like.Calling))...)
	}
	return src.unidentified(ids, func(c *fsmpb.Call) bool { return state.ConnOf(c, device) == nil })
}

// sameCaller reports whether a snapshot's call may be one that was at another device.
func (r *resync) sameCaller(s *snapshotCall, c *fsmpb.Call) bool {
	if a := matchLinkage(c, s.Linkage); a != 0 {
		return a > 0
	}
	p, same := s.Calling, false
	switch {
	case !state.IsDevice(p) || p.Id == r.device:
	case state.IsParty(c.Calling, p.Id):
		same = state.ConnOf(c, p.Id) != nil || r.calls.transferredBy(c, p)
	default: // a transferring party has left the call
		same = r.calls.transferredBy(c, p) && !slices.Contains(s.others, p.Id)
	}
	return same && !differentDevices(s.Called, c.Called)
}

// expected returns the only call that a response announced for this caller and callee and that has
// had no event, or nil.
func (r *resync) expected(s *snapshotCall) *draft {
	if r.RanksCalls || r.Level < state.LevelExpectedCall || !state.IsParty(s.Calling, r.device) {
		return nil
	}
	var made []*fsmpb.Call
	for _, id := range r.CallsWithTrait(state.PartyTrait(r.Switch, state.AsCaller, s.Calling)) {
		c := r.Calls.At(id)
		noEventYet := len(c.Connections) == 0 && len(c.Gone) == 0
		if noEventYet && state.IsDevice(s.Called) && state.IsParty(c.Called, s.Called.Id) && !r.HasCurrentID(c) {
			made = append(made, c)
		}
	}
	if len(made) != 1 {
		return nil
	}
	d := r.edit(made[0])
	d.setCallID(s.Call)
	return d
}
