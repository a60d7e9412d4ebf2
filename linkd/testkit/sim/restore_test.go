package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

func TestRestoreOfAllDisksIsReportedAndRepeatsNoID(t *testing.T) {
	short.Skip(t)
	for _, protocol := range Protocols() {
		t.Run(string(protocol), func(t *testing.T) {
			o := Options{Seed: 1, Protocol: protocol, With: []ClientKind{AppClient, CiscoClient}, Episodes: []Episode{{{Restore, 0, 0, 15000, 0}}}}
			if r := mustHold(t, o); r.AppEvents == 0 {
				t.Error("the application has compared no event")
			}
		})
	}
}

// Each node dies in turn while the client is seconds behind, so one episode discards its unread events.
func TestLaggingCiscoClientLosesNoEventWithoutAReport(t *testing.T) {
	short.Skip(t)
	for _, kind := range []Kind{Crash, Restart} {
		t.Run(string(kind), func(t *testing.T) {
			o := Options{Seed: 1, With: []ClientKind{CiscoClient}, CiscoHabit: Slow, Control: true}
			for node := range 3 {
				o.Episodes = append(o.Episodes, Episode{{kind, 2 - node, 2200, 500, 0}})
			}
			if r := mustHold(t, o); r.CiscoEvents == 0 {
				t.Error("the client has checked no event")
			}
		})
	}
}
