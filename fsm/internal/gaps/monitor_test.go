package gaps_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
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
