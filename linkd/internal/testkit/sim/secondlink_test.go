package sim

import (
	"fmt"
	"testing"
)

// bestLink adds a link of a higher priority at a port of the switch's host.
func bestLink(port int) string {
	return fmt.Sprintf("link \"best\" {\naddress = \"%s:%d\"\npriority = 9\n}", switchIP, port)
}

func mustNotReportLoss(t *testing.T, o Options) {
	t.Helper()
	if r := mustHold(t, o); r.Resynced+r.Needless > 0 || r.Failovers < len(o.Episodes) || r.Events == 0 {
		t.Errorf("%d episodes had messagesLost, after %d failovers and %d events", r.Resynced+r.Needless, r.Failovers, r.Events)
	}
}

// The best link is down all the time.
func TestCrashOnTheSecondLink(t *testing.T) {
	for _, p := range Protocols() {
		t.Run(string(p), func(t *testing.T) {
			mustNotReportLoss(t, Options{Seed: 1, Protocol: p, Strict: true, Settings: bestLink(7099), Episodes: []Episode{
				{{Crash, 0, 0, 3000, 0}}, {{Isolation, 0, 0, 5000, 0}}, {{Transfer, 1, 0, 100, 0}},
			}})
		})
	}
}
