package fsm

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A device for which the switch doesn't answer keeps no client waiting: its monitor is
// there, it is out of service after the second request, and back once the switch answers.
func TestSwitchDoesNotAnswerForADevice(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) { t.level = levelMended })
	c := r.connect("ts1", "n")
	r.take()
	unanswered := func() {
		t.Helper()
		r.in(func(t *txn) { t.devices.monitored(r.link(), &fsmpb.UpstreamMonitor{Device: "1000", Unanswered: true}) })
	}
	told := func(want ...string) {
		t.Helper()
		var got []string
		for _, rec := range r.take() {
			switch {
			case rec.GetReply().GetMonitor() != nil:
				got = append(got, "monitor")
			case rec.GetFeature() != nil:
				got = append(got, rec.GetFeature().Type.String())
			default:
				got = append(got, rec.String())
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("told %q, want %q", got, want)
		}
	}
	c.start(&fsmpb.StartMonitor{Device: "1000"})
	told()
	unanswered()
	told("monitor")
	unanswered()
	told("OUT_OF_SERVICE")
	unanswered()
	told()
	if got := unwatchedOf(r); !slices.Equal(got, []string{"1000"}) {
		t.Errorf("to be monitored: %v", got)
	}
	r.claim("l2") // it stays so on another link
	r.connect("ts2", "n").start(&fsmpb.StartMonitor{Device: "1000"})
	if got := r.take(); len(got) < 2 || got[len(got)-2].GetReply().GetMonitor() == nil || got[len(got)-1].GetFeature().GetType() != fsmpb.EventType_OUT_OF_SERVICE {
		t.Errorf("a client that comes later is told %v", got)
	}
	r.monitored("1000")
	told("BACK_IN_SERVICE")
	if d, _ := r.m.View().Device("pbx", "1000"); d.Silent != 0 || d.Service != fsmpb.ServiceState_IN_SERVICE {
		t.Errorf("the device: %v", d)
	}
	unanswered() // one lost answer doesn't take it out of service
	r.monitored("1000")
	told()
}

// Below the level an unanswered monitor is what it was: one that is down.
func TestUnansweredMonitorBelowItsLevel(t *testing.T) {
	singleRun(t, "it is about the first level")
	r := newStand(t)
	r.connect("ts1", "n").start(&fsmpb.StartMonitor{Device: "1000"})
	r.take()
	r.in(func(t *txn) { t.devices.monitored(r.link(), &fsmpb.UpstreamMonitor{Device: "1000", Unanswered: true}) })
	if d, _ := r.m.View().Device("pbx", "1000"); len(r.take()) != 0 || d.Silent != 0 {
		t.Errorf("the device: %v", d)
	}
}
