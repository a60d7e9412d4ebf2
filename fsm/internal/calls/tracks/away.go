package tracks

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// endReplaced ends each call without a watched party whose ID a row has for another call.
func (t *Tracks) endReplaced(src *callmodel.Source, r *row) {
	for _, id := range r.Calls {
		c := t.Calls.At(t.CallFor(src.Link.Name, id))
		if t.isReplaced(src, r, c, id) {
			src.EndAway(c, id)
			t.relay.VoidCallID(src, id)
		}
	}
}

// isReplaced reports whether a row with the ID of a call, which may be nil, shows a redial, or a call
// that is not its return from a long wait.
func (t *Tracks) isReplaced(src *callmodel.Source, r *row, c *fsmpb.Call, id string) bool {
	switch e := r.Fact.GetCall(); {
	case !src.IsCurrentID(c, id):
		return false
	case e.GetSubject().GetCall() == id && src.IsRedial(c, e):
		return true
	case !t.calls.IsAway(c):
		return false
	}
	k := newTrack(id, true)
	k.add(src, r)
	showsCall := !k.OnlyExits || r.Fact.GetRouteRequested() != nil
	return showsCall && !k.isReturnOf(c)
}

// isReturnOf reports whether a track has a call's linkage ID, or else one of its parties and no start of its own.
func (k *track) isReturnOf(c *fsmpb.Call) bool {
	if k.Linkage != "" && c.Linkage != "" {
		return k.Linkage == c.Linkage || slices.Contains(c.Joined, k.Linkage)
	}
	isShown := func(x *fsmpb.Connection) bool {
		return x.State == fsmpb.ConnectionState_CONNECTED && (x.Device == k.Calling || k.Has(x.Device))
	}
	return k.Progress == 0 && (state.IsParty(c.Calling, k.Calling) || slices.ContainsFunc(c.Connections, isShown))
}
