package callmodel

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A client's private data can make the link replace a device's running monitor. The short time without one
// takes the course of any gap, but its listing waits for the snapshot, unless a client could have lost events.
// If the snapshot corrects nothing, the gap is local and has no report. Device.Restart lasts until the gap is
// listed, for whichever cause.

// BeginRestart notes in d, which the caller owns, that its monitor is about to be replaced.
func (t *Devices) BeginRestart(d *fsmpb.Device) {
	if t.Level >= state.LevelMonitorRestarts && t.Reported(d) {
		sinceMS := cmp.Or(d.Restart.GetSinceMs(), t.WallMS(t.TimeMS))
		d.Restart = &fsmpb.MonitorRestart{SinceMs: sinceMS, Epoch: t.EpochOf(d.Switch)}
	}
}

// AdvanceRestart sets the stage of the restart of d, which the caller owns.
func AdvanceRestart(d *fsmpb.Device, to fsmpb.MonitorRestart_Stage) {
	d.Restart = &fsmpb.MonitorRestart{SinceMs: d.Restart.SinceMs, Epoch: d.Restart.Epoch, Stage: to}
}

// RestartMayBeLocal reports whether a device lacks its monitor only because of a restart, and no client
// expects its events.
func (src *Source) RestartMayBeLocal(d *fsmpb.Device) bool {
	if d.Restart == nil || d.Restart.Epoch != src.EpochOf(d.Switch) || src.Reported(d) {
		return false
	}
	hadAllEvents := d.Compared && !d.EventsLost
	return hadAllEvents && !src.hasConfirmedMonitor(d.Id) && !src.hasConfirmedMonitor("")
}

// noteCorrection lists the gap of a device's restarted monitor, because the model has lacked one of its events.
func (src *Source) noteCorrection(device string) {
	if d, _ := src.DeviceByID(src.Switch, device); d.GetRestart().GetStage() == fsmpb.MonitorRestart_STARTED {
		src.ListGap(device)
	}
}

// noteCorrectionsSince is noteCorrection if the snapshot has added to the feed after a position.
func (r *resync) noteCorrectionsSince(at state.Position) {
	if at.Before(r.Feed.Last()) {
		r.noteCorrection(r.device)
	}
}

// concludeRestart ends the restart of d, which the caller owns, if its last snapshot has agreed.
func (r *resync) concludeRestart(d *fsmpb.Device) {
	if r.conflict {
		r.noteCorrection(d.Id)
	}
	gaps := r.calls.notify.Gaps
	if d.Restart.GetStage() != fsmpb.MonitorRestart_STARTED || gaps.HasLoss(d.Switch, d.Id) {
		return
	}
	gaps.HarmlessRestart(d.Switch, d.Restart.SinceMs)
	d.Restart, d.EventsLost = nil, false
	r.devices.Put(state.CopyDevice(d))
}
