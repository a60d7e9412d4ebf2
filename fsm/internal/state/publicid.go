package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A call's number starts at 1 in a new cluster, and stays small enough for CSTA and Cisco clients.
// Applications store IDs for longer than a cluster lasts, so they get a public ID instead: the number
// plus an offset. Public IDs count on from the time of forming, or of the last recovery or outage, in
// microseconds. No cluster makes a call per microsecond, so a later one starts above all earlier IDs.

const (
	publicIDsPerMS = 1000
	// maxPublicBase is reached in the year 2112, and leaves room below an island's IDs.
	maxPublicBase   = FirstIslandID - 1<<42
	maxCallIDRanges = 1024
	// restoredBit turns the public ID of a restored record into a number that no call can have.
	restoredBit = 1 << 62
)

// RestoredCall is the number under which a restored record with a public ID is kept. 0 stays.
func RestoredCall(id uint64) uint64 {
	if id == 0 {
		return 0
	}
	return id | restoredBit
}

// SkipCallIDs makes later public IDs higher than the last one of a backup. That is needed only if the
// cluster was formed by a clock that was behind. It leaves room for the calls that followed the backup.
func (t *Txn) SkipCallIDs(last uint64) {
	const room = 1 << 32
	if t.PublicCallID(t.Counters.Call+1) <= last {
		t.StartCallIDs(int64((last+room)/publicIDsPerMS), 0)
	}
}

// SkipCallsOfOutage skips the call numbers and public IDs that the cluster could have issued in an outage that
// ends now. It allows for one call per millisecond. The step is bounded, because Cisco clients get only 31 bits.
func (t *Txn) SkipCallsOfOutage(downMS int64) {
	const maxStep = 1 << 24
	step := uint64(min(downMS, maxStep))
	t.Counters.Call += step
	t.StartCallIDs(t.TimeMS, step)
}

// StartCallIDs makes the public IDs of later calls count from a wall time. skipped is how many of the
// last numbers a recovery has left out. A time of 0, or of a clock that is behind the IDs, changes nothing.
func (t *Txn) StartCallIDs(wallMS int64, skipped uint64) {
	base := uint64(min(max(wallMS, 0), maxPublicBase/publicIDsPerMS)) * publicIDsPerMS
	if t.Level < LevelCallIDRanges || base <= t.PublicCallID(t.Counters.Call-skipped) {
		return
	}
	kept := t.callIDRanges[max(0, len(t.callIDRanges)+1-maxCallIDRanges):]
	t.callIDRanges = append(slices.Clone(kept), &fsmpb.CallIDRange{After: t.Counters.Call, Base: base})
}

// PublicCallID is the ID that applications have for a call. An island's numbers are unique already.
func (s *Data) PublicCallID(call uint64) uint64 {
	for _, r := range slices.Backward(s.callIDRanges) {
		if call > r.After && !OfIsland(call) {
			return r.Base + call - r.After
		}
	}
	return call &^ restoredBit
}

// CallOfPublicID is the inverse of PublicCallID; 0 if no call of this cluster can have the ID.
func (s *Data) CallOfPublicID(id uint64) uint64 {
	if id < restoredBit && s.HasEndedCall(RestoredCall(id)) {
		return RestoredCall(id)
	}
	call := id
	for _, r := range s.callIDRanges {
		if id > r.Base && !OfIsland(id) {
			call = r.After + id - r.Base
		}
	}
	if s.PublicCallID(call) != id {
		return 0
	}
	return call
}
