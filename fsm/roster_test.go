package fsm

import (
	"iter"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// checkRoster compares the roster's answers with a scan of all devices and calls.
func checkRoster(t *testing.T, s *State) {
	t.Helper()
	for sw := range s.Switches() {
		check := func(name string, got iter.Seq[*Device], is func(*Device) bool) int {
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
		refused := func(d *Device) bool { return sw.Epoch != 0 && d.Refused && d.RefusedEpoch == sw.Epoch }
		check("unwatched", s.Unwatched(sw.Name), func(d *Device) bool {
			return sw.Epoch != 0 && (s.Wanted(d) && !s.reported(d) && !refused(d) || s.reported(d) && !s.Wanted(d) && d.ReleaseMs == 0)
		})
		check("refused", s.Refused(sw.Name), func(d *Device) bool { return s.Wanted(d) && !s.reported(d) && refused(d) })
		check("default-routed", s.DefaultRouted(sw.Name), func(d *Device) bool { return d.Kind == fsmpb.DeviceKind_ROUTE_POINT && d.DefaultRoute != "" })
		want := Census{
			Devices:    len(slices.Collect(s.Devices(sw.Name))),
			Monitored:  check("monitored", s.MonitoredIn(sw.Name, MonitorEpoch(sw)), s.reported),
			Unverified: check("unverified", s.Unverified(sw.Name), func(d *Device) bool { return s.reported(d) && !s.verified(d) }),
			Calls:      len(ofSwitch(s.Calls(), sw.Name)),
		}
		if got := s.Census(sw.Name); got != want {
			t.Fatalf("switch %s: census %+v, want %+v", sw.Name, got, want)
		}
		var tally Tally
		for d := range s.MonitoredIn(sw.Name, MonitorEpoch(sw)) {
			tally.Add(d.Id, d.MonitorData)
		}
		if got := s.MonitorsIn(sw.Name, MonitorEpoch(sw)); got != tally {
			t.Fatalf("switch %s: tally %+v, want %+v", sw.Name, got, tally)
		}
	}
}
