package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A gap's report marks the records of the calls that a device still has at its snapshot. That misses calls
// which have ended or moved on by then, and those from before a device's first monitor. So a change says
// itself that earlier events of its call may be missing (CallChange.Gap). A followed call needs none of
// this, because its driver lists it.

// awaitsRepair reports whether a device may have calls that the model lacks, and a snapshot is to come.
func (src *Source) awaitsRepair(device string) bool {
	d, ok := src.DeviceByID(src.Switch, device)
	switch {
	case !ok:
		return false
	case src.Reported(d):
		return d.EventsLost || !d.Compared
	default:
		return src.Wanted(d) && !d.Refused && d.Silent == 0
	}
}

// mayContinueUnseen reports whether the first event of a call may follow others that no monitor delivered.
func (src *Source) mayContinueUnseen(e *fsmpb.CallEvent, dev string) bool {
	switch {
	case Originates(e.Type):
		return false
	case src.awaitsRepair(e.Calling.GetId()):
		return true
	case CanStartCall(e.Type) && isFirstDestination(e, dev):
		return false
	}
	return slices.ContainsFunc([]string{dev, src.via, e.Called.GetId(), e.LastRedirection.GetId()}, src.awaitsRepair)
}

func isFirstDestination(e *fsmpb.CallEvent, dev string) bool {
	return !state.IsDevice(e.LastRedirection) && (!state.IsDevice(e.Called) || e.Called.Id == dev)
}

// lacksEvents reports whether events before the draft's next change may be missing.
func (d *draft) lacksEvents() bool {
	if d.Level < state.LevelUnseenStarts || d.c.Followed || d.course != nil {
		return false
	}
	if d.unseen {
		return true
	}
	via, _ := d.DeviceByID(d.Switch, d.via)
	predatesGap := d.c.Epoch != d.Epoch
	droppedEvent := via.GetDeferredEpoch() == d.Epoch
	return via.GetEventsLost() && (predatesGap || droppedEvent)
}

// mergesUnseenCall reports whether the model lacks an old call that a monitor should have delivered.
func (j *merger) mergesUnseenCall() bool {
	if j.awaitsRepair(j.controller) || j.awaitsRepair(j.e.Via) {
		return j.incomplete() || j.omitsParty || j.hidesCall()
	}
	neverSeen := j.primary == nil && j.CallFor(j.Link.Name, j.e.Subject.Call) == 0
	return neverSeen && j.TracksGaps() && j.IsMonitored(j.controller)
}
