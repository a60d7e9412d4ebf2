package streams_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestQueryLendsNoTrustToASnapshot(t *testing.T) {
	r := newGapRig(t, "").hotFailover()
	query := &fsmpb.Request{Device: "100", Relay: &fsmpb.Relay{Query: true}}
	fsmtest.LayersOf(r.M).Store.Writers().Intents.Put(&fsmpb.Intent{Id: 1, Switch: "pbx", Request: query})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "100", Began: r.Ordinal, CallsKnown: true, DndKnown: true, Dnd: true,
	}}})
	if d, _ := r.M.View().Device("pbx", "100"); d.Dnd {
		t.Error("the snapshot was applied before the event that it may have overtaken")
	}
}

func TestResponseToAQueryCountsOnlyIfItsDifferenceLasts(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.LevelDoubtedQueries)
	r.Snapshot("100", r.Ordinal) // Only a device that has been compared has a complete stream.
	report := func(callsKnown bool) (dnd, verified bool) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
			Device: "100", Began: r.Ordinal, CallsKnown: callsKnown, DndKnown: true, Dnd: true,
		}}})
		d, _ := r.M.View().Device("pbx", "100")
		return d.Dnd, r.M.View().Verified(d)
	}
	if dnd, verified := report(false); dnd || verified {
		t.Errorf("after the response: do not disturb %t, verified %t; want only a snapshot to be due", dnd, verified)
	}
	report(true)
	r.Pass(5 * state.Second)
	if dnd, _ := report(true); !dnd {
		t.Error("the lasting difference was not applied")
	}
}
