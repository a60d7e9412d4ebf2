package tracks_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// answerAfterUnseenTransfer has A transfer its customer in a gap, and B answer once its monitor runs.
func answerAfterUnseenTransfer(t *testing.T, level uint32) rig {
	const consulting = talking + `
		A: Held x/A local=hold
		A: Originated y/A calling=A called=B local=connected
		A: Delivered y/B calling=A called=B local=connected
		B: Delivered y/B calling=A called=B local=alerting`
	r := rig{newRig(t, level, consulting).Failover(devices...)}
	r.Copies("B: Established y/B calling=A called=B local=connected")
	return r
}

// startMonitors starts the monitor of another device each second.
func (r rig) startMonitors(seconds int) {
	for range seconds {
		r.Pass(state.Second)
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: fmt.Sprint(r.Now), Up: true}}})
	}
}

func (r rig) wantWaiting(want bool) {
	r.Helper()
	if got := fsmtest.Data(r.M).WaitingFacts.Len() > 0; got != want {
		r.Errorf("facts wait: %t, want %t", got, want)
	}
}

func TestTransferInAGapIsLinkedAfterSlowMonitors(t *testing.T) {
	r := answerAfterUnseenTransfer(t, state.LevelSlowMonitors)
	r.startMonitors(12)
	r.Pass(4 * state.Second)
	r.wantWaiting(true)
	r.snapshot("A").snapshot("B", "y:connected calling=A called=B parties=+1:connected,B:connected").snapshot("Q")
	customer, _ := r.M.View().CallRecord("pbx", 1)
	if customer.GetInto() != 2 {
		t.Errorf("the customer's record does not end into the consultation's: %v", customer)
	}
}

func TestWaitForSlowMonitorsIsBounded(t *testing.T) {
	for name, c := range map[string]struct {
		level             uint32
		starting, stalled int // seconds until the wait ends
	}{
		"monitors keep starting": {state.LevelSlowMonitors, 29, 1},
		"monitors stall":         {state.LevelSlowMonitors, 9, 6},
		"earlier level":          {state.LevelSlowMonitors - 1, 4, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := answerAfterUnseenTransfer(t, c.level)
			r.startMonitors(c.starting)
			r.wantWaiting(true)
			r.Pass(int64(c.stalled) * state.Second)
			r.wantWaiting(false)
		})
	}
}
