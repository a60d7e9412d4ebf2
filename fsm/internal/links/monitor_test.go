package links_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A device for which the switch doesn't answer keeps no client waiting: its monitor is
// there, it is out of service after the second request, and back once the switch answers.
func TestSwitchDoesNotAnswerForADevice(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelUnansweredMonitor })
	c := r.Connect("ts1", "n")
	r.Take()
	unanswered := func() {
		t.Helper()
		r.In(func(t *machine.Layers) {
			t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: "1000", Unanswered: true})
		})
	}
	told := func(want ...string) {
		t.Helper()
		var got []string
		for _, rec := range r.Take() {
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
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	told()
	unanswered()
	told("monitor")
	unanswered()
	told("OUT_OF_SERVICE")
	unanswered()
	told()
	if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, []string{"1000"}) {
		t.Errorf("to be monitored: %v", got)
	}
	r.Claim("l2") // it stays so on another link
	r.Connect("ts2", "n").Start(&fsmpb.StartMonitor{Device: "1000"})
	if got := r.Take(); len(got) < 2 || got[len(got)-2].GetReply().GetMonitor() == nil || got[len(got)-1].GetFeature().GetType() != fsmpb.EventType_OUT_OF_SERVICE {
		t.Errorf("a client that comes later is told %v", got)
	}
	r.Monitored("1000")
	told("BACK_IN_SERVICE")
	if d, _ := r.M.View().Device("pbx", "1000"); d.Silent != 0 || d.Service != fsmpb.ServiceState_IN_SERVICE {
		t.Errorf("the device: %v", d)
	}
	unanswered() // one lost answer doesn't take it out of service
	r.Monitored("1000")
	told()
}

// Below the level an unanswered monitor is what it was: one that is down.
func TestUnansweredMonitorBelowItsLevel(t *testing.T) {
	fsmtest.SingleRun(t, "it is about the first level")
	r := fsmtest.NewStand(t)
	r.Connect("ts1", "n").Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Take()
	r.In(func(t *machine.Layers) {
		t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: "1000", Unanswered: true})
	})
	if d, _ := r.M.View().Device("pbx", "1000"); len(r.Take()) != 0 || d.Silent != 0 {
		t.Errorf("the device: %v", d)
	}
}
