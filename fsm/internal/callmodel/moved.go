package callmodel

import (
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call may go on to another device while nobody listens: it left the queue
// and an agent has it now. The agent's snapshot has a call that none of the
// agent's was; the queue's lacks one. It is the same call if its linkage ID says
// so, or if the caller is the same and no other call can be meant. To know that,
// the devices where our call was are compared first.

// isUnidentified tells whether a call could turn up under a name that is not known yet.
func isUnidentified(src *Source, c *fsmpb.Call) bool {
	return c.Epoch != src.Epoch && !hasCurrentID(c, src)
}

// resyncPending tells whether a device of the switch other than but still waits for
// its monitor or its snapshot.
func (src *Source) resyncPending(but string) bool {
	other := func(d *fsmpb.Device) bool { return d.Id != but }
	return state.Any(src.Unverified(src.Switch), other) || state.Any(src.Unwatched(src.Switch), func(d *fsmpb.Device) bool { return other(d) && src.Wanted(d) })
}

// matchMoved finds the call that went on to this device.
func (r *resync) matchMoved(s *snapshotCall, told []*snapshotCall) {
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
	rival := slices.ContainsFunc(told, func(o *snapshotCall) bool { return o != s && o.call == nil && r.sameCaller(o, found[0]) })
	if len(found) == 1 && !open && !rival {
		s.call = found[0]
	}
}

// callsElsewhere lists the calls without a part of a device that have the same
// caller or linkage ID and no name in this epoch yet, by ID.
func (src *Source) callsElsewhere(device string, like *fsmpb.Call) []*fsmpb.Call {
	ids := append(src.CallsWithTrait(state.PartyTrait(like.Switch, state.AsCaller, like.Calling)), src.CallsWithTrait(state.LinkageTrait(like.Switch, like.Linkage))...)
	if src.Level >= state.LevelTransferrerAsCaller {
		ids = append(ids, src.CallsWithTrait(state.PartyTrait(like.Switch, state.AsTransferrer, like.Calling))...)
	}
	return src.unidentified(ids, func(c *fsmpb.Call) bool { return state.ConnOf(c, device) == nil })
}

// unwatchedCalls lists the live calls of the switch that nobody watches and that
// have a deadline.
func (r *resync) unwatchedCalls() (ids []uint64) {
	prefix := state.DeadlineKey(fsmpb.DeadlineKind_TOMBSTONE, "")
	for _, d := range state.Under(&r.Deadlines.Tree, prefix) {
		id, _ := strconv.ParseUint(d.Key, 10, 64)
		if c, ok := r.Calls.Get(id); ok && c.Switch == r.Switch && !r.calls.HasWatchedParty(c) {
			ids = append(ids, id)
		}
	}
	return ids
}

// endUnmatched ends the calls that turned up nowhere, now that every device was
// compared.
func (r *resync) endUnmatched() {
	for _, id := range r.unwatchedCalls() {
		if c, ok := r.Calls.Get(id); ok && isUnidentified(r.Source, c) {
			r.edit(c).end(CauseTerminated)
		}
	}
}

// sameCaller tells whether a call of the snapshot may be one that was elsewhere.
func (r *resync) sameCaller(s *snapshotCall, c *fsmpb.Call) bool {
	if a := matchLinkage(c, s.Linkage); a != 0 {
		return a > 0
	}
	p, same := s.Calling, false
	switch {
	case !state.IsDevice(p) || p.Id == r.device:
	case state.IsParty(c.Calling, p.Id):
		same = state.ConnOf(c, p.Id) != nil || r.calls.transferredBy(c, p)
	default: // who transferred a call has left it
		same = r.calls.transferredBy(c, p) && !slices.Contains(s.others, p.Id)
	}
	return same && !differentDevices(s.Called, c.Called)
}
