package callmodel

import (
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call may move to another device during a gap, for example from a queue to an agent. The agent's
// snapshot then has an unknown call, and the queue's lacks one. They are the same call if the
// linkage ID says so, or if the caller is the same and no other call fits. To decide that, the
// call's former devices are resynced first.

// isUnidentified reports whether a call could appear under an unknown call ID.
func isUnidentified(src *Source, c *fsmpb.Call) bool {
	return c.Epoch != src.Epoch && !hasCurrentID(c, src)
}

// resyncPending reports whether any of the switch's devices except but waits for its monitor or
// snapshot.
func (src *Source) resyncPending(but string) bool {
	other := func(d *fsmpb.Device) bool { return d.Id != but }
	return state.Any(src.Unverified(src.Switch), other) || state.Any(src.Unwatched(src.Switch), func(d *fsmpb.Device) bool { return other(d) && src.Wanted(d) })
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

// unwatchedCalls lists the switch's live calls that have a deadline and no watched party.
func (r *resync) unwatchedCalls() (ids []uint64) {
	prefix := state.DeadlineKey(fsmpb.DeadlineKind_TOMBSTONE, "")
	for _, d := range state.RowsUnder(&r.Deadlines, prefix) {
		id, _ := strconv.ParseUint(d.Key, 10, 64)
		if c, ok := r.Calls.Get(id); ok && c.Switch == r.Switch && !r.calls.HasWatchedParty(c) {
			ids = append(ids, id)
		}
	}
	return ids
}

// endUnmatched ends the calls that appeared nowhere, once every device is resynced.
func (r *resync) endUnmatched() {
	for _, id := range r.unwatchedCalls() {
		if c, ok := r.Calls.Get(id); ok && isUnidentified(r.Source, c) && !r.unjudged(c) {
			r.edit(c).end(CauseTerminated)
		}
	}
}

// unjudged reports whether no snapshot has judged an unwatched call: it waits in an unmonitored queue,
// or clients restart their monitors one by one after an island. Such a call lasts until its deadline.
func (r *resync) unjudged(c *fsmpb.Call) bool {
	leftInEpoch := func(x *fsmpb.Connection) bool { return x.Epoch == r.Epoch }
	known := func(x *fsmpb.Connection) bool { _, ok := r.DeviceByID(c.Switch, x.Device); return ok }
	passedOn := (r.TracksGaps() || r.Level >= state.LevelPassedOnCalls) && len(c.Gone) > 0 && c.Gone[len(c.Gone)-1].EndHeard
	awaited := passedOn || r.Level >= state.LevelAwaitedMonitors && slices.ContainsFunc(c.Connections, known)
	return awaited && !slices.ContainsFunc(c.Gone, leftInEpoch)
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
