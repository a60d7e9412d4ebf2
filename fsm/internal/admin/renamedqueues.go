package admin

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An agent's memberships have each queue's ID at the time of their report. A change of a queue's aliases
// gives the switch's name of that queue another ID, and no event of the switch follows.

// renamedQueues has the IDs and new aliases of the queues whose aliases one command changes.
type renamedQueues map[string]bool

// note precedes the change of a device. to is nil if the device is deleted.
func (r renamedQueues) note(d *fsmpb.Device, to *fsmpb.DeviceSetup) {
	isQueue := d.Kind == fsmpb.DeviceKind_ACD || to.GetKind() == fsmpb.DeviceKind_ACD
	if !isQueue || slices.Equal(d.Aliases, to.GetAliases()) {
		return
	}
	r[d.Id] = true
	for _, alias := range to.GetAliases() {
		r[alias] = true
	}
}

// resyncAgentsOf has the link report the memberships of the renamed queues' agents again.
func (t *Provisioning) resyncAgentsOf(sw string, renamed renamedQueues) {
	if len(renamed) == 0 || t.Level < state.LevelRenamedQueues {
		return
	}
	isMember := func(d *fsmpb.Device) bool {
		return slices.ContainsFunc(d.Queues, func(m *fsmpb.Membership) bool { return renamed[m.Queue] })
	}
	t.devices.EditEach(sw, isMember, callmodel.MarkForResync)
}
