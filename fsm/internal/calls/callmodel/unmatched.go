package callmodel

import (
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call may move to another device during a gap, for example from a queue to an agent. So a call that
// its devices' snapshots lack ends only once every device is resynced.

// isUnidentified reports whether a call could appear under an unknown call ID.
func isUnidentified(src *Source, c *fsmpb.Call) bool {
	return c.Epoch != src.Epoch && !src.HasCurrentID(c)
}

// mayHaveMoved reports whether a call that a snapshot lacks can still appear in another device's. It may
// have its ID already, from a snapshot that has to be repeated.
func (r *resync) mayHaveMoved(c *fsmpb.Call) bool {
	return isUnidentified(r.Source, c) || r.RanksCalls && r.TracksGaps() && c.Epoch != r.Epoch
}

// awaitsReturn reports whether a call without a watched party is only kept because of mayHaveMoved.
func (r *resync) awaitsReturn(c *fsmpb.Call) bool {
	return isUnidentified(r.Source, c) || r.mayHaveMoved(c) && len(c.Gone) > 0 && c.Gone[len(c.Gone)-1].Stuck
}

// resyncPending reports whether any of the switch's devices except but waits for its monitor or
// snapshot.
func (src *Source) resyncPending(but string) bool {
	other := func(d *fsmpb.Device) bool { return d.Id != but }
	return state.Any(src.Unverified(src.Switch), other) || state.Any(src.Unwatched(src.Switch), func(d *fsmpb.Device) bool { return other(d) && src.Wanted(d) })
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
		if c, ok := r.Calls.Get(id); ok && r.awaitsReturn(c) && !r.unjudged(c) {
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
