package health

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/health/fitness"
)

// Otherwise the leader would at once change back to the link whose monitors have caused the refusals.
func TestClaimForgetsRefusalsThatThePreviousLinkExplains(t *testing.T) {
	for confirmed, want := range map[string]int{"operation/generic": 0, "": 1} {
		h, _ := working()
		e, now := h.Examiner, time.Now()
		for _, ago := range []time.Duration{10 * time.Second, 0} {
			e.record.Note(fitness.Device{ID: "1", Response: fitness.Refused}, now.Add(-ago))
		}
		e.occupancy.confirmed = confirmed
		e.BeginEpoch(func(*fsmpb.Fact) {})
		if got := e.record.Unmonitorable(now); len(got) != want {
			t.Errorf("with the confirmed error %q, the unmonitorable devices are %v, want %d", confirmed, got, want)
		}
	}
}

func TestDelayedFactsKeepTheOrderOfTheirDevice(t *testing.T) {
	for name, tc := range map[string]struct{ arrive, want string }{
		"an end is delayed":                   {"end:1", ""},
		"a restarted monitor follows its end": {"end:1 up:1", "end:1 up:1"},
		"another device overtakes it":         {"end:1 up:3", "up:3"},
		"a refused restart is delayed too":    {"end:1 refused:1", ""},
		"a new claim releases them":           {"end:1 refused:1 claim end:2", "end:1 refused:1 end:2"},
	} {
		h, _ := working()
		var committed []string
		commit := func(f *fsmpb.Fact) { committed = append(committed, f.Event) }
		h.Examiner.BeginEpoch(commit)
		for step := range strings.FieldsSeq("up:1 up:2 " + tc.arrive) {
			kind, device, _ := strings.Cut(step, ":")
			m := &fsmpb.UpstreamMonitor{Device: device, Up: kind == "up", Ended: kind == "end"}
			switch kind {
			case "claim":
				h.Examiner.EndEpoch()
				continue
			case "refused":
				m.Category, m.Value = "operation", "generic"
			}
			f := driver.MonitorFact(m)
			f.Event = step
			h.Examiner.Observe(f)
			if h.Examiner.Admit(f) {
				commit(f)
			}
		}
		if got := strings.Join(committed[2:], " "); got != tc.want {
			t.Errorf("%s: committed %q, want %q", name, got, tc.want)
		}
	}
}
