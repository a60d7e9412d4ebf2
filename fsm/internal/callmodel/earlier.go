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

// isEarlierParty reports whether a party was only in a call that c has absorbed.
func isEarlierParty(c *fsmpb.Call, p *fsmpb.Party) bool {
	return slices.Contains(c.EarlierParties, p.GetId()) && !wasInCall(c, p.GetId())
}
