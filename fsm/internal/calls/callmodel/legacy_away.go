package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below LevelDepartures, every unknown extension counts as a queue.

// maxExtension is the length of the longest unknown number that is taken for one of the switch's own.
const maxExtension = 7

// legacyMayBeQueue reports whether a call is diverted to a short number that is neither provisioned nor
// monitored, unless a queue distributes it.
func (d *draft) legacyMayBeQueue(e *fsmpb.CallEvent) bool {
	p := e.NewDestination
	dev, _ := d.DeviceByID(d.Switch, p.GetId())
	isShort := state.IsDevice(p) && len(p.Id) <= maxExtension && !isE164(p.Id)
	return isShort && !dev.GetProvisioned() && !d.IsMonitored(p.Id) && e.Cause != "distributed"
}
