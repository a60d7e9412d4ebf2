package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A CSTA switch need not report what happens to a device that is out of service, so its return is followed
// by a snapshot. That is a recheck, because the switch may still be sending the missed events. A
// softswitch reports its calls regardless of the phone.

// returnPause is the least time between two snapshots for one device's returns.
const returnPause = 10 * state.Second

// NoteReturn has a snapshot taken of a device that has returned to service.
func (t *Devices) NoteReturn(sw, id string) {
	s := t.Switches.At(sw)
	d, ok := t.DeviceByID(sw, id)
	if t.Level < state.LevelServiceReturns || !ok || !state.SpeaksCSTA(s) {
		return
	}
	returned := &fsmpb.ServiceReturn{Epoch: s.Epoch, Ordinal: t.Links.At(s.Link).GetLastOrdinal(), CheckedMs: d.Returned.GetCheckedMs()}
	d = t.Edit(d, func(d *fsmpb.Device) { d.Returned = returned })
	t.scheduleReturnCheck(d)
	t.KeepDue(sw, id)
}

// scheduleReturnCheck requests a snapshot, at once or after returnPause. It leaves a device that is due
// for one anyway.
func (t *Devices) scheduleReturnCheck(d *fsmpb.Device) {
	key := state.DeviceKey(d.Switch, d.Id)
	if !t.Verified(d) || t.HasDeadline(fsmpb.DeadlineKind_RECHECK, key) {
		return
	}
	due := max(t.TimeMS, d.Returned.CheckedMs+returnPause)
	t.Edit(d, func(d *fsmpb.Device) {
		d.Returned = &fsmpb.ServiceReturn{Epoch: d.Returned.Epoch, Ordinal: d.Returned.Ordinal, CheckedMs: due}
	})
	if due > t.TimeMS {
		t.SetDeadline(fsmpb.DeadlineKind_RECHECK, key, due)
	} else {
		t.Recheck(key)
	}
}

// checkLaterReturn requests another snapshot if the device has returned since this one was requested.
func (r *resync) checkLaterReturn() {
	d := r.current()
	if d.GetReturned().GetEpoch() == r.Epoch && d.Returned.Ordinal > r.began {
		r.devices.scheduleReturnCheck(d)
	}
}
