package survival

import (
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestStandbyMustCoverNewDevices(t *testing.T) {
	for name, c := range map[string]struct {
		monitored         uint64
		wanted, uncovered int
		coversAll         bool
	}{
		"steady":                              {monitored: 40, wanted: 40, coversAll: true},
		"no client wants the others":          {monitored: 50, wanted: 40, coversAll: true},
		"the active link is starting them":    {monitored: 40, wanted: 70, uncovered: 30},
		"the standby's node lacks the import": {monitored: 70, wanted: 70, coversAll: true, uncovered: 30},
	} {
		sw := Switch{Name: "pbx"}
		sw.observe(&apipb.StatusResponse{
			Switches: []*apipb.SwitchStatus{{Name: "pbx", Monitored: c.monitored}},
			Links:    []*apipb.LinkInfo{{Switch: "pbx", Node: "n2", Standby: "hot", Covered: 40, CoversAll: c.coversAll}},
		}, c.wanted)
		if got := sw.Standbys[0].Uncovered; got != c.uncovered {
			t.Errorf("%s: %d devices are uncovered, want %d", name, got, c.uncovered)
		}
	}
}
