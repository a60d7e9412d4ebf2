package fsmtest

import (
	"iter"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// checkRoster compares the roster's answers with a scan of all devices and calls.
func checkRoster(t *testing.T, s *fsm.State) {
	t.Helper()
	for sw := range s.Switches() {
		check := func(name string, got iter.Seq[*fsmpb.Device], is func(*fsmpb.Device) bool) int {
			t.Helper()
			var listed, want []string
			for d := range got {
				listed = append(listed, d.Id)
			}
			for d := range s.Devices(sw.Name) {
				if is(d) {
					want = append(want, d.Id)
				}
			}
			if slices.Sort(listed); !slices.Equal(listed, want) {
				t.Fatalf("switch %s: %s devices are %v, want %v", sw.Name, name, listed, want)
			}
			return len(want)
		}
		refused := func(d *fsmpb.Device) bool { return sw.Epoch != 0 && d.Refused && d.RefusedEpoch == sw.Epoch }
		check("unwatched", s.Unwatched(sw.Name), func(d *fsmpb.Device) bool {
			return sw.Epoch != 0 && (s.Wanted(d) && !DataOf(s).Reported(d) && !refused(d) || DataOf(s).Reported(d) && !s.Wanted(d) && d.ReleaseMs == 0)
		})
		check("refused", s.Refused(sw.Name), func(d *fsmpb.Device) bool { return s.Wanted(d) && !DataOf(s).Reported(d) && refused(d) })
		check("default-routed", s.DefaultRouted(sw.Name), func(d *fsmpb.Device) bool { return d.Kind == fsmpb.DeviceKind_ROUTE_POINT && d.DefaultRoute != "" })
		want := fsm.Census{
			Devices:    len(slices.Collect(s.Devices(sw.Name))),
			Monitored:  check("monitored", s.MonitoredIn(sw.Name, fsm.MonitorEpoch(sw)), DataOf(s).Reported),
			Unverified: check("unverified", s.Unverified(sw.Name), func(d *fsmpb.Device) bool { return DataOf(s).Reported(d) && !DataOf(s).Verified(d) }),
			Calls:      len(state.OfSwitch(DataOf(s).Calls.Values(), sw.Name)),
		}
		if got := s.Census(sw.Name); got != want {
			t.Fatalf("switch %s: census %+v, want %+v", sw.Name, got, want)
		}
		checkWantedMonitors(t, s, sw)
		var tally fsm.Tally
		for d := range s.MonitoredIn(sw.Name, fsm.MonitorEpoch(sw)) {
			tally.Add(d.Id, d.MonitorData)
		}
		if got := s.MonitorsIn(sw.Name, fsm.MonitorEpoch(sw)); got != tally {
			t.Fatalf("switch %s: tally %+v, want %+v", sw.Name, got, tally)
		}
	}
}

func checkWantedMonitors(t *testing.T, s *fsm.State, sw *fsm.Switch) {
	t.Helper()
	want := 0
	for d := range s.Devices(sw.Name) {
		expected := s.Reported(d) || !d.Refused && d.Silent == 0
		if sw.LinkUp && s.Wanted(d) && expected {
			want++
		}
	}
	if got := s.WantedMonitors(sw.Name); got != want {
		t.Fatalf("switch %s: %d wanted monitors, want %d", sw.Name, got, want)
	}
}
