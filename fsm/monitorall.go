package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// MonitorsAll tells whether a switch's monitor_all setting is in force: its provisioned
// devices are monitored whether or not a client requests it.
func (s *State) MonitorsAll(sw *Switch) bool {
	return s.level >= levelMonitorAll && slices.ContainsFunc(sw.GetSettings(), func(o *fsmpb.Option) bool {
		return o.Name == "monitor_all" && o.Value == "true"
	})
}

// followMonitorAll applies a change of monitor_all. was is the switch before the change. The
// setting acts as one more client that monitors everything.
func (t devices) followMonitorAll(was, sw *Switch) {
	switch {
	case t.MonitorsAll(sw):
		t.watchAll(sw.Name)
	case t.MonitorsAll(was):
		t.releaseAllLater(sw.Name)
	}
}

// releaseAllLater starts the release time of a switch's monitors, unless a client or
// monitor_all still needs all of them.
func (t devices) releaseAllLater(sw string) {
	if !t.MonitorsAll(t.switches.at(sw)) && !hasAny(t.monitors.on(sw, ""), func(*Monitor) bool { return true }) {
		t.setDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, sw, t.timeMS+t.settings.MonitorReleaseMs)
	}
}
