package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Matching a snapshot's calls with the model's. The switch's call ID decides, and then the linkage ID.

// snapshotCall is one call of a snapshot, with its match.
type snapshotCall struct {
	*fsmpb.SnapshotCall
	far       string      // the other party's device, if there is exactly one and it is known
	others    []string    // the other parties' known devices
	call      *fsmpb.Call // the model's call
	hint      *fsmpb.Call // below LevelCallIdentity: the call that had this ID in an earlier epoch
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

// match finds the model's call for each of the snapshot's, and returns the device's unmatched calls.
func (r *resync) match(reported []*snapshotCall) (absent []*fsmpb.Call) {
	if !r.RanksCalls {
		return r.legacyMatch(reported)
	}
	listed := make(map[uint64]bool) // only looked up
	for _, s := range reported {
		r.matchListed(s)
		listed[s.call.GetId()] = true
	}
	for _, id := range r.current().Calls {
		if c, ok := r.Calls.Get(id); ok && !listed[id] {
			absent = append(absent, c)
		}
	}
	return absent
}

// matchListed finds the call of one entry, and skips an entry that events have overtaken.
func (r *resync) matchListed(s *snapshotCall) {
	id := r.CallFor(r.Link.Name, s.Call)
	c, ended := r.Calls.At(id), r.Tombstones.At(id)
	switch {
	case touchedSince(r.Source, state.ConnIn(c.GetGone(), r.device), r.began):
	case c != nil && r.isLaterCall(c, s):
		s.skip, r.conflict, r.outdated[s.Call] = true, true, true
		return
	case c == nil || r.hasReusedID(c, s):
		c = r.linkedTo(s.Linkage, s.Joined)
	}
	if c != nil || !r.endedAs(ended, s.Call) {
		ended = nil
	}
	switch successor := r.Calls.At(r.calls.Successor(id)); {
	case touchedSince(r.Source, cmp.Or(state.ConnIn(c.GetGone(), r.device), state.ConnIn(ended.GetGone(), r.device)), r.began):
		s.skip, r.conflict = true, true
	case ended == nil:
		s.call = c
	case r.endedInSpan(ended):
		s.skip, r.conflict, r.outdated[s.Call] = true, true, true
	case ended.Into == 0:
		s.continues = ended.Call
	case state.ConnOf(successor, r.device) != nil:
		s.call = successor
	}
}

// hasReusedID reports whether an entry under the ID of a call that the device is not in shows another call.
func (r *resync) hasReusedID(c *fsmpb.Call, s *snapshotCall) bool {
	linked := matchLinkage(c, s.Linkage)
	endedUnseen := linked == 0 && r.TracksGaps() && !r.observed(c) && differentDevices(s.Calling, c.Calling) && r.lacksCaller(s, c)
	return state.ConnOf(c, r.device) == nil && (linked < 0 || endedUnseen)
}

// isLaterCall reports whether c has reused a call ID after the snapshot's entry for it was read.
func (r *resync) isLaterCall(c *fsmpb.Call, s *snapshotCall) bool {
	older := func(x *fsmpb.Connection) bool { return !touchedSince(r.Source, x, r.began) }
	if !r.TracksGaps() || len(c.Connections) == 0 || slices.ContainsFunc(c.Connections, older) || slices.ContainsFunc(c.Gone, older) {
		return false
	}
	return state.ConnOf(c, r.device) == nil || state.BothKnown(s.Calling, c.Calling) && s.Calling.Id != c.Calling.Id
}

// endedInSpan reports whether a call ended after the snapshot was requested. An entry under its ID is
// then out of date, even if it is about an earlier call.
func (r *resync) endedInSpan(b *fsmpb.Tombstone) bool {
	inSpan := func(x *fsmpb.Connection) bool { return x.EndHeard && touchedSince(r.Source, x, r.began) }
	return r.TracksGaps() && b.Into == 0 && slices.ContainsFunc(b.Gone, inSpan)
}
