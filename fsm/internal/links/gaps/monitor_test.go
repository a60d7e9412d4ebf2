package gaps_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestTimeInWhichADeviceIsUnknownIsNoGap(t *testing.T) {
	for refusals, want := range map[string]string{
		"invalidDeviceID invalidDeviceID invalidDeviceID":                "-60..0 monitor_lost 1, 120..180 monitor_lost 1",
		"objectNotKnown objectNotKnown objectNotKnown":                   "-60..0 monitor_lost 1, 120..180 monitor_lost 1",
		"invalidMonitorObject invalidMonitorObject invalidMonitorObject": "-60..0 monitor_lost 1, 120..180 monitor_lost 1",
		"invalidDeviceID invalidDeviceID generic":                        "-60..0 monitor_lost 1, 60..180 monitor_lost 1",
		"generic invalidDeviceID invalidDeviceID":                        "-60..0 monitor_lost 1, 0..60 monitor_lost 1, 120..180 monitor_lost 1",
		"generic generic generic":                                        "-60..180 monitor_lost 1",
	} {
		t.Run(refusals, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Ended: true})
			for value := range strings.FieldsSeq(refusals) {
				r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Category: "operation", Value: value})
				r.Pass(60_000)
			}
			r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Up: true})
			r.Snapshot("B", r.Ordinal)
			r.want(want)
		})
	}
}

// respond applies the switch's responses to the MonitorStarts of a device, 20 s apart.
func (r site) respond(device, responses string) {
	for response := range strings.FieldsSeq(responses) {
		m := &fsmpb.UpstreamMonitor{Device: device}
		switch response {
		case "unknown":
			m.Category, m.Value = "operation", "invalidDeviceID"
		case "limit":
			m.Category, m.Value = "systemResourceAvailibility", "overallMonitorLimitExceeded"
		default:
			m.Up, m.Ended, m.Unanswered = response == "up", response == "ended", response == "silent"
		}
		r.monitor(m)
		if m.Up {
			r.Snapshot(device, r.Ordinal)
		}
		r.Pass(20_000)
	}
}

// wantReports counts the messagesLost since the last call.
func (r site) wantReports(want int) {
	r.Helper()
	var got []*fsmpb.Record
	for _, x := range r.Seen() {
		if x.GetStatus().GetStatus() == fsm.StatusMessagesLost {
			got = append(got, x)
		}
	}
	if len(got) != want {
		r.Errorf("clients receive %v; want %d reports", got, want)
	}
}

func TestRetriesOfAnUnusedNumberAreNoGap(t *testing.T) {
	for _, c := range []struct {
		responses, want string
		reports         int
	}{
		{responses: "unknown unknown silent unknown"},
		{responses: "unknown silent silent silent unknown silent unknown"},
		{responses: "silent unknown silent unknown"},
		{"unknown silent unknown silent silent silent up", "60..120 monitor_lost 1", 1},
		{"unknown limit silent unknown", "-20..40 monitor_lost 1, 40..60 monitor_lost 1", 1},
	} {
		t.Run(c.responses, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.addDevice("U")
			r.respond("U", c.responses)
			r.want(c.want)
			r.wantReports(c.reports)
		})
	}
}

func TestLateRefusalOfAClientsUnknownDeviceIsNoGap(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.startMonitor(&fsmpb.StartMonitor{Device: "U"})
	r.respond("U", "silent unknown silent unknown")
	r.want("")
	r.wantReports(0)
}

func TestDeletedDeviceHasAGapOnlyOutsideTheTimeInWhichItIsUnknown(t *testing.T) {
	for responses, want := range map[string]string{
		"ended unknown silent unknown silent silent":       "-60..20 monitor_lost 1",
		"ended silent unknown silent unknown":              "-60..40 monitor_lost 1",
		"ended unknown silent unknown silent up":           "-60..20 monitor_lost 1, 80..100 monitor_lost 1",
		"ended unknown silent unknown limit limit unknown": "-60..20 monitor_lost 1, 60..120 monitor_lost 1",
	} {
		t.Run(responses, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.respond("B", responses)
			r.want(want)
		})
	}
}

func TestSlowRefusalsAreGapsAtTheLevelBefore(t *testing.T) {
	r := newSite(t, state.LevelUnknownRetries-1, withJournal()...)
	r.addDevice("U")
	r.respond("U", "unknown silent unknown")
	r.want("-40..20 monitor_lost 1, 20..40 monitor_lost 1")
	r.wantReports(1)
}
