package gaps

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A returning monitor lists the time since Device.UnmonitoredMs. A device that the switch does not know has
// no events to lose, so each retry moves that time until the switch gives another response. The leader retries
// at least once a minute.

// followMonitor follows the switch's response for a device that lacks its monitor.
func (t *Lists) followMonitor(sw string, m *fsmpb.UpstreamMonitor) {
	d, _ := t.Device(sw, m.Device)
	switch {
	case d.GetUnmonitoredMs() == 0:
	case t.Reported(d):
		t.devices.Edit(d, func(d *fsmpb.Device) { d.UnmonitoredMs, d.MonitorDenied = 0, false })
	case t.Level < state.LevelUnknownDevices:
	case d.Unknown, links.CallsUnknown(m):
		t.listDenial(d)
		t.devices.Edit(d, func(d *fsmpb.Device) { d.UnmonitoredMs, d.MonitorDenied = t.nowMS(), false })
	case m.Category != "", m.Unanswered:
		t.devices.Edit(d, func(d *fsmpb.Device) { d.MonitorDenied = true })
	}
}

// listDenial lists the time in which a deleted device may still have had events, but no monitor.
func (t *Lists) listDenial(d *fsmpb.Device) {
	if !d.MonitorDenied {
		return
	}
	t.edit(d.Switch, func(l list) {
		l.fill(&fsmpb.Outage{FromMs: d.UnmonitoredMs, ToMs: t.nowMS(), Cause: causeMonitor, Devices: 1})
	})
}
