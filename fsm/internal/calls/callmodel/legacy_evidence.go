package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An equal call ID proves nothing after a gap, because switches restart and reuse IDs. Below
// LevelCallIdentity, this file decides what other evidence identifies a call.
//
// Some switches' snapshots have only call IDs and states. After a gap, a call under another ID is
// then either a new one, or an old one on a switch that numbers calls per association. A wrong
// match gives one caller another's data, so it is guessed only after a mere failover, and only if
// the other calls have not kept their IDs.

// keptIDsProof is how many calls must have kept their IDs to rule out a coincidence.
const keptIDsProof = 3

// mayContinue reports whether a snapshot's call, which does not contradict c, may be taken for it.
func (r *resync) mayContinue(s *snapshotCall, c *fsmpb.Call) bool {
	left := LeftAndReturned(state.ConnOf(c, r.device).GetState(), s.State)
	switch sw := r.Switches.At(r.Switch); {
	case left && s.State == fsmpb.ConnectionState_INITIATED && r.TracksGaps(): // a call returns by alerting
		return false
	case !r.InGap(r.device) || r.partiesAgree(s, c):
		return true
	case left:
		return false
	default:
		noFarParty := len(s.others) == 0 || r.isDialling(c)
		return hadID(c, s.Call) || noFarParty && !sw.Interrupted && sw.KeptIds < keptIDsProof
	}
}

// hadID reports whether a call has had a switch's call ID on any link.
func hadID(c *fsmpb.Call, id string) bool {
	return slices.ContainsFunc(c.Names, func(n *fsmpb.CallName) bool { return n.Call == id })
}

// partiesAgree reports whether a snapshot's call has evidence of being c, other than its ID.
func (r *resync) partiesAgree(s *snapshotCall, c *fsmpb.Call) bool {
	sameEnds := state.IsDevice(s.Calling) && state.IsParty(c.Calling, s.Calling.Id) && !differentDevices(s.Called, c.Called)
	return matchLinkage(c, s.Linkage) > 0 || r.matchFarParty(s, c) > 0 || sameEnds && !r.isDialling(c)
}

// isDialling reports whether the device has started a call that has no destination yet. Any later call
// of the device has the same parties.
func (r *resync) isDialling(c *fsmpb.Call) bool {
	return state.ConnOf(c, r.device).GetState() == fsmpb.ConnectionState_INITIATED && len(c.Connections) == 1 && !state.IsDevice(c.Called)
}

// farHasRecovered reports whether a snapshot's far party has failed in c, but not in the snapshot. A
// failed connection can only be cleared, so it is in another call.
func (r *resync) farHasRecovered(s *snapshotCall, c *fsmpb.Call) bool {
	failed := func(p *fsmpb.SnapshotParty) bool { return p.State == fsmpb.ConnectionState_FAIL }
	return state.ConnOf(c, s.far).GetState() == fsmpb.ConnectionState_FAIL && s.Detailed && !slices.ContainsFunc(s.Parties, failed)
}

// hasCalledFar reports whether a snapshot shows the device's own call to one party, and c is another
// caller's, which the device has never been in.
func (r *resync) hasCalledFar(s *snapshotCall, c *fsmpb.Call) bool {
	return len(s.others) == 1 && state.IsParty(s.Calling, r.device) && differentDevices(s.Calling, c.Calling) && !wasInCall(c, r.device)
}

// countKeptIDs notes the calls that the device had under the same ID before its gap.
func (r *resync) countKeptIDs(reported []*snapshotCall, open []*fsmpb.Call) {
	for _, s := range reported {
		kept := slices.ContainsFunc(open, func(c *fsmpb.Call) bool { return hadID(c, s.Call) })
		if sw := r.Switches.At(r.Switch); kept && r.InGap(r.device) && r.current().Tries == 0 && sw.KeptIds < keptIDsProof {
			r.calls.switchTable.Edit(sw, func(sw *fsmpb.Switch) { sw.KeptIds++ })
		}
	}
}

// awaitsKeptIDs reports whether a match would be a guess that the other devices' snapshots may still
// refute. The snapshot is then repeated.
func (r *resync) awaitsKeptIDs(reported []*snapshotCall, open []*fsmpb.Call) bool {
	if !r.InGap(r.device) || r.current().Tries > 0 {
		return false
	}
	guesses := func(s *snapshotCall) bool {
		return s.call == nil && !s.skip && slices.ContainsFunc(open, func(c *fsmpb.Call) bool { return r.mayContinue(s, c) }) &&
			!slices.ContainsFunc(open, func(c *fsmpb.Call) bool { return r.partiesAgree(s, c) || hadID(c, s.Call) })
	}
	return slices.ContainsFunc(reported, guesses) && r.resyncPending(r.device)
}

// awaitsIdentity reports whether only a snapshot can confirm that an event means call c, because a
// gap may hide the end of c. No snapshot can confirm a call that the device has left.
func (src *Source) awaitsIdentity(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if !src.TracksGaps() || Clears(e.Type) {
		return false
	}
	return src.InGap(e.Via) || !src.observed(c)
}

// knownByContinuity returns the call that an event with an unknown call ID must mean, or nil. A
// monitor without a gap has carried the start of all its device's calls, so it is one of those.
func (src *Source) knownByContinuity(e *fsmpb.CallEvent) *fsmpb.Call {
	d, _ := src.DeviceByID(src.Switch, e.Via)
	if !src.StillVerified(d) || CanStartCall(e.Type) {
		return nil
	}
	found := slices.DeleteFunc(src.unidentifiedCalls(e.Via), func(c *fsmpb.Call) bool {
		x := state.ConnOf(c, src.resolveExternal(c, e, src.subjectDevice(c, e)))
		return x == nil || matchLinkage(c, e.Linkage) < 0 || !CanPrecede(x.State, e.Type)
	})
	lacksSubject := func(c *fsmpb.Call) bool { return state.ConnOf(c, src.subjectDevice(c, e)) == nil }
	if exact := slices.DeleteFunc(slices.Clone(found), lacksSubject); len(exact) > 0 { // over another spelling
		found = exact
	}
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(c *fsmpb.Call) bool { return src.namesNewCaller(c, e) })
	}
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(c *fsmpb.Call) bool { return !hadID(c, e.Subject.Call) })
	}
	if len(found) != 1 {
		return nil
	}
	return found[0]
}
