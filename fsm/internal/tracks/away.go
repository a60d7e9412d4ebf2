package tracks

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// endReplaced ends each call at an unmonitored queue whose ID a row has, unless the row shows its return.
func (t *Tracks) endReplaced(src *callmodel.Source, r *row) {
	for _, id := range r.Calls {
		c := t.Calls.At(t.CallFor(src.Link.Name, id))
		if !t.calls.IsAway(c) || !src.IsCurrentID(c, id) {
			continue
		}
		k := newTrack(id, true)
		k.add(src, r)
		showsCall := !k.OnlyExits || r.Fact.GetRouteRequested() != nil
		if showsCall && !k.isReturnOf(c) {
			src.EndAway(c, id)
			t.relay.VoidCallID(src, id)
		}
	}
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
