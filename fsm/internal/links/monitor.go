package links

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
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
	if m.Unanswered && t.Level >= state.LevelUnansweredMonitor {
		if src.TracksGaps() && d.Silent == 0 && src.HasClients(d) { // no repair is in sight
			src.ListGap(d.Id)
			t.EmitStatus(t.Switches.At(d.Switch), state.StatusMessagesLost, "the switch did not answer for the monitor of device "+d.Id, d.Id)
		}
		t.monitorUnanswered(d)
		return
	}
	if m.Up {
		unproven := !t.Reported(d) && !continues(src, d, m)
		resumes := unproven && src.NeedsRepair(d)
		if unproven {
			src.ListGapIfWatched(d)
			d.VerifiedEpoch = 0
		}
		if !t.Reported(d) {
			d.EventsLost = false // MissEvents sets it again
		}
		if !t.relay.MonitorStarted(d, m) {
			return
		}
		d.MonitoredEpoch, d.Refused, d.RefusedEpoch = state.MonitorEpoch(t.Switches.At(l.Switch)), false, 0
		if d.Silent > 1 {
			t.devices.SetService(d, true)
		}
		d.Silent = 0
		if t.devices.Put(d); resumes {
			src.MissEvents(d.Id)
			d, _ = t.DeviceByID(d.Switch, d.Id)
		}
		if t.Level >= state.LevelStandbyCallIDs {
			src.KeepCallIDs(m.Calls)
			t.relay.KeepCallIDs(m.Calls)
		}
		t.monitors.AnswerPending(d, false)
		return
	}
	wasRefused := d.RefusedEpoch != 0
	src.MonitorEnded(d)
	d.VerifiedEpoch, d.Compared, d.ReleaseMs = 0, false, 0
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(d.Switch, d.Id))
	refused := m.Category != "" && !m.Ended
	if refused {
		d.Refused, d.RefusedEpoch = true, epoch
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
func (t *Links) monitorUnanswered(d *fsmpb.Device) {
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
