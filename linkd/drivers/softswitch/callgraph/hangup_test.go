package callgraph

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A monitored caller hangs up, and the unmonitored party that it had called goes on to another station.
func TestReturningCallNamesNoCallerThatHasLeft(t *testing.T) {
	const caller, unmonitored, target = "1001", "1002", "1003"
	const normalClearing = 16
	directory := phones()
	directory.Wanted = func(device string) bool { return device != unmonitored }
	g := New(directory)
	var calling string
	g.Emit = func(f *fsmpb.Fact) {
		if e := f.GetCall(); e.GetType() == fsmpb.EventType_DELIVERED && e.Via == target {
			calling = e.Calling.GetId()
		}
	}
	ring := func(from *Channel, device string) *Channel {
		to := g.See(Sighting{ID: device, Name: device, Number: device, Phase: PhaseRinging})
		g.Create(to, "default", "", false)
		g.BeginDial(from, to, device)
		g.EnterPhase(to, "", false)
		return to
	}
	var first, second *Channel
	g.Apply(time.Unix(100, 0), func() {
		first = g.See(Sighting{ID: caller, Name: caller, Number: caller, Phase: PhaseCalling})
		g.Create(first, "default", unmonitored, true)
		second = ring(first, unmonitored)
		second.Phase = PhaseUp
		g.EndDial(first, second, DialResult{Answered: true})
	})
	g.Apply(time.Unix(110, 0), func() { g.Hangup(first, normalClearing) })
	g.Apply(time.Unix(120, 0), func() { ring(second, target) })
	if calling != unmonitored {
		t.Errorf("Delivered names the caller %q, want %q", calling, unmonitored)
	}
}
