package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A device learns how long its connections stay in a state; one that nobody saw end
// teaches nothing.
func TestTypical(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	round := func(ring, talk int64, seen bool) {
		r.Say(`A: Originated x/A calling=A called=B
			A: Delivered x/B calling=A called=B`)
		r.Now += ring
		r.Say(`A: Established x/B calling=A called=B`)
		r.Now += talk
		if seen {
			r.Say(`A: ConnectionCleared x/B
				A: ConnectionCleared x/A`)
		} else {
			r.Snapshot("B", r.Ordinal)
			r.Snapshot("A", r.Ordinal)
		}
		r.Now += state.Hour
		r.Pass(0)
	}
	stuck := func(device string, s fsmpb.ConnectionState) int64 {
		d, _ := fsmtest.Live(r.M).Device("pbx", device)
		return fsm.StuckAfter(fsmtest.Live(r.M), d, s)
	}
	alerting, connected := fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_CONNECTED
	for range callmodel.TypicalEnough - 1 {
		round(4000, 600_000, true)
	}
	if got := stuck("B", alerting); got != state.Minute {
		t.Errorf("before there is enough to go by: %d", got)
	}
	round(4000, 600_000, true)
	round(1, 1, false)
	if got := stuck("B", alerting); got != 16_000 {
		t.Errorf("alerting: %d", got)
	}
	if got := stuck("B", connected); got != 2_400_000 {
		t.Errorf("connected: %d", got)
	}
	if got := stuck("A", alerting); got != state.Minute {
		t.Errorf("the caller never rang: %d", got)
	}
	if got := stuck("A", fsmpb.ConnectionState_NULL); got != 0 {
		t.Errorf("no connection: %d", got)
	}
	for range 200 {
		round(10, 100*state.Hour, true)
	}
	if got := stuck("B", alerting); got != state.Minute/callmodel.StuckRange {
		t.Errorf("no less than an eighth: %d", got)
	}
	if got := stuck("B", connected); got != callmodel.StuckRange*state.Hour {
		t.Errorf("no more than eight times: %d", got)
	}
}
