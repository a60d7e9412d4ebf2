package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// ApplyMonitorAll applies a change of monitor_all. was is the switch before the change. The
// setting acts as one more client that monitors everything.
func (t *Devices) ApplyMonitorAll(was, sw *fsmpb.Switch) {
	switch {
	case t.MonitorsAll(sw):
		t.WatchAll(sw.Name)
	case t.MonitorsAll(was):
		t.ReleaseAllLater(sw.Name)
	}
}

// ReleaseAllLater starts the release time of a switch's monitors, unless a client or
// monitor_all still needs all of them.
func (t *Devices) ReleaseAllLater(sw string) {
	if !t.MonitorsAll(t.Switches.At(sw)) && !state.Any(t.MonitorsOn(sw, ""), func(*fsmpb.Monitor) bool { return true }) {
		t.SetDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, sw, t.TimeMS+t.Settings.MonitorReleaseMs)
	}
}
