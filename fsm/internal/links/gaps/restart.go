package gaps

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client that starts with private data restarts many monitors, one after the other. Such a burst has one
// entry, whether that is local or not.

// restartedMonitor is the detail of the gap of restarted monitors.
const restartedMonitor = "monitor restarted for a client's private data"

// HarmlessRestart lists a local gap of one device, from the wall time of its monitor's restart.
func (t *Lists) HarmlessRestart(sw string, sinceMS int64) {
	g := &fsmpb.Outage{FromMs: min(sinceMS, t.nowMS()-1), ToMs: t.nowMS(), Cause: causeMonitor, Detail: restartedMonitor, Devices: 1}
	t.edit(sw, func(l list) {
		i := slices.IndexFunc(l.Local, func(earlier *fsmpb.Outage) bool {
			return earlier.Detail == g.Detail && earlier.ToMs <= g.ToMs && g.FromMs-earlier.ToMs <= sameIncidentMS
		})
		if i >= 0 {
			burst := l.Local[i]
			l.Local = slices.Concat(l.Local[:i], l.Local[i+1:])
			g.FromMs = min(g.FromMs, burst.FromMs)
			g.Devices = min(burst.Devices+1, max(t.allDevices(l), burst.Devices))
		}
		l.addLocal(g)
	})
}

// HasLoss reports whether the present command has noted a loss of a device.
func (t *Lists) HasLoss(sw, device string) bool {
	return slices.ContainsFunc(t.losses, func(x loss) bool { return x.sw == sw && x.device == device })
}

// restartBehind returns the restart that explains a loss, or nil. The loss's fact may be nil.
func (t *Lists) restartBehind(x loss, f *fsmpb.Fact) *fsmpb.MonitorRestart {
	if f.GetStatus() != nil || f.GetLost() != nil && !f.GetLost().Unrepaired { // the link gives its own cause
		return nil
	}
	d, _ := t.DeviceByID(x.sw, x.device)
	return d.GetRestart()
}

// followRestart forgets a restart that a monitor's fact has ended without a gap.
func (t *Lists) followRestart(sw string, m *fsmpb.UpstreamMonitor) {
	d, _ := t.Device(sw, m.Device)
	switch {
	case d.GetRestart() == nil:
	case t.Reported(d) && d.Restart.Stage == fsmpb.MonitorRestart_STARTED: // its snapshot decides
	case !t.Reported(d) && (m.Unanswered || m.Up): // the monitor with the new data is still to come
	default:
		t.devices.Edit(d, func(d *fsmpb.Device) { d.Restart = nil })
	}
}
