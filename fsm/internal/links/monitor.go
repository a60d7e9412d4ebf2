package links

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// MonitorChanged applies the start, refusal or end of the link's monitor on a device.
func (t *Links) MonitorChanged(src *callmodel.Source, m *fsmpb.UpstreamMonitor) {
	l := src.Link
	epoch, id := t.EpochOf(l.Switch), t.DeviceID(l.Switch, m.Device)
	d, known := t.DeviceByID(l.Switch, id)
	switch {
	case epoch == 0 || epoch != l.Epoch || !state.ValidName(id), !known && !m.Up:
		return
	case known:
		d = state.CopyDevice(d)
	default: // its clients left while the monitor was starting: keep it until it is released
		d = &fsmpb.Device{Switch: l.Switch, Id: id, Calls: t.CallsWith(l.Switch, id)}
	}
	switch {
	case m.Unanswered && t.Level >= state.LevelUnansweredMonitor:
		t.monitorUnanswered(src, d)
	case m.Up:
		t.monitorStarted(src, d, m)
	default:
		t.monitorGone(src, d, m)
	}
}

// monitorStarted handles a monitor that runs. The caller owns d.
func (t *Links) monitorStarted(src *callmodel.Source, d *fsmpb.Device, m *fsmpb.UpstreamMonitor) {
	unproven := !t.Reported(d) && !continues(src, d, m)
	resumes := unproven && src.NeedsRepair(d)
	mayBeLocal := unproven && src.RestartMayBeLocal(d)
	d.Unknown = false
	switch {
	case mayBeLocal:
		callmodel.AdvanceRestart(d, fsmpb.MonitorRestart_STARTED)
		d.VerifiedEpoch = 0
	case unproven:
		src.ListGapIfWatched(d)
		d.VerifiedEpoch = 0
	}
	if !t.Reported(d) {
		d.EventsLost = false // it is set again below
	}
	if !t.relay.MonitorStarted(d, m) {
		return
	}
	d.MonitoredEpoch, d.Refused, d.RefusedEpoch = state.MonitorEpoch(t.Switches.At(d.Switch)), false, 0
	if d.Silent > 1 {
		t.devices.SetService(d, true)
	}
	d.Silent = 0
	t.devices.Put(d)
	switch {
	case mayBeLocal:
		src.AwaitRepair(d)
	case resumes:
		src.MissEvents(d.Id)
	}
	d, _ = t.DeviceByID(d.Switch, d.Id)
	if t.Level >= state.LevelStandbyCallIDs {
		src.KeepCallIDs(m.Calls)
		t.relay.KeepCallIDs(m.Calls)
	}
	t.monitors.AnswerPending(d, false)
}

// monitorGone handles a monitor that was refused, ended or stopped. The caller owns d.
func (t *Links) monitorGone(src *callmodel.Source, d *fsmpb.Device, m *fsmpb.UpstreamMonitor) {
	wasRefused := d.RefusedEpoch != 0
	unknown := t.Level >= state.LevelUnknownRetries && CallsUnknown(m)
	if !unknown || callmodel.WasMonitored(d) { // otherwise no event has ever been due
		src.MonitorEnded(d)
	}
	d.VerifiedEpoch, d.Compared, d.ReleaseMs, d.Unknown = 0, false, 0, unknown
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(d.Switch, d.Id))
	refused := m.Category != "" && !m.Ended
	if refused {
		d.Refused, d.RefusedEpoch = true, t.EpochOf(d.Switch)
	}
	t.devices.Put(d)
	src.VoidUnobservedIDs(d)
	if refused && d.EventsLost && !wasRefused { // no repair is in sight
		src.ReportGap(d, "the switch refused the monitor of device "+d.Id)
	}
	if refused {
		t.monitors.RejectPending(d, m.Category, m.Value)
	}
	t.devices.CleanUp(d.Switch, d.Id)
}

// CallsUnknown reports whether a refusal means that the switch has no such device.
func CallsUnknown(m *fsmpb.UpstreamMonitor) bool {
	switch m.Value {
	case "invalidDeviceID", "invalidMonitorObject", "objectNotKnown":
		return m.Category == "operation"
	}
	return false
}

// continues reports whether a new monitor's events follow the device's last ones without a gap.
func continues(src *callmodel.Source, d *fsmpb.Device, m *fsmpb.UpstreamMonitor) bool {
	if src.TracksGaps() {
		return m.Stood && !m.Incomplete && !d.EventsLost
	}
	return src.Level < state.LevelMissedEvents || !m.Incomplete && !d.EventsLost
}

// monitorUnanswered handles a MonitorStart that the switch has not answered. The clients' monitors
// are confirmed, and get events once the switch answers. After a second unanswered request the
// device is reported out of service.
func (t *Links) monitorUnanswered(src *callmodel.Source, d *fsmpb.Device) {
	if src.RestartMayBeLocal(d) && d.Restart.Stage == fsmpb.MonitorRestart_REQUESTED {
		// The switch has accepted this device before. A confirmed client could lose events, so it waits for the retry.
		callmodel.AdvanceRestart(d, fsmpb.MonitorRestart_OVERDUE)
		t.devices.Put(d)
		return
	}
	if src.TracksGaps() && d.Silent == 0 && !d.Unknown && src.HasClients(d) { // no repair is in sight
		src.ListGap(d.Id)
		t.EmitStatus(t.Switches.At(d.Switch), state.StatusMessagesLost, "the switch did not answer for the monitor of device "+d.Id, d.Id)
	}
	for _, w := range t.monitors.PendingOn(d) {
		t.monitors.Confirm(w, false)
	}
	wasOut := d.Silent > 1
	d.Silent = min(d.Silent+1, 2)
	if !wasOut && d.Silent > 1 {
		t.devices.SetService(d, false)
	}
	t.devices.Put(d)
}
