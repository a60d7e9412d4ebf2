package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// After a merger, a switch may name any present or former party of the merged calls as the caller. So a
// call remembers the parties of the calls that it has absorbed, whichever ID the switch keeps.

// addEarlierParties records the parties of an absorbed call that were never in this one.
func (d *draft) addEarlierParties(absorbed *fsmpb.Call) {
	if d.Level < state.LevelEarlierParties || !d.ReusesCallIDs {
		return
	}
	devices := slices.Clone(absorbed.EarlierParties)
	for _, x := range slices.Concat(absorbed.Gone, absorbed.Connections) {
		devices = append(devices, x.Device)
	}
	earlier := slices.Clone(d.c.EarlierParties)
	for _, device := range devices {
		if len(earlier) < state.MaxGone && !wasInCall(d.c, device) && !slices.Contains(earlier, device) {
			earlier = append(earlier, device)
		}
	}
	d.c.EarlierParties = earlier
}

// passesOnForEarlierParty reports whether an event names an earlier party as the caller, and comes from
// where the call has been. From anywhere else, that party may be making a new call under a reused ID.
func passesOnForEarlierParty(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if !slices.Contains(c.EarlierParties, e.Calling.GetId()) || !state.IsDevice(e.LastRedirection) || e.Cause == CauseNewCall {
		return false
	}
	from := e.LastRedirection.Id
	return from == c.SentTo || state.IsParty(c.LastRedirection, from) || wasInCall(c, from)
}
