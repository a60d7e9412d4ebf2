package streams_test

import (
	"cmp"
	"slices"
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

// The link has stopped its events, so a snapshot shows the next call under x before the first one has ended.
func TestSnapshotOfAnotherCallAddsNoPartyToTheCallWithItsID(t *testing.T) {
	for name, c := range map[string]struct {
		level                  uint32
		first, second, far, id string
	}{
		"another linkage ID": {level: state.LevelListedCalls, first: "L1", second: "L2", id: "2"},
		"other parties":      {level: state.LevelListedCalls, far: "+2", id: "2"},
		"a lagging monitor":  {level: state.LevelListedCalls, far: "+1", id: "1"},
		"the same linkage":   {level: state.LevelListedCalls, first: "L1", second: "L1", far: "+2", id: "1"},
		"a closed level":     {level: state.LevelListedCalls - 1, far: "+2", id: "1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(c.level)
			r.Copies("100: Delivered x/100 calling=+1 called=100 local=alerting linkage=" + c.first)
			intent := r.Client()(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "200", Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
			listed := &fsmpb.SnapshotCall{Call: "x", State: fsmpb.ConnectionState_ALERTING, Linkage: c.second}
			if c.far != "" {
				listed.Far = fsmtest.Party(c.far)
			}
			r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
				Intent: intent, Result: fsmpb.OutcomeResult_DONE,
				Reported: &fsmpb.DeviceSnapshot{Device: "200", CallsKnown: true, Calls: []*fsmpb.SnapshotCall{listed}},
			}}})
			r.Copies("100: ConnectionCleared x/100 local=null").Seen()
			r.Copies("200: Delivered x/200 called=200 local=alerting cause=newCall calling=" + cmp.Or(c.far, "+2") + " linkage=" + c.second)
			r.want("200: delivered " + c.id + "/200")
		})
	}
}

// The request has waited for a link, while the same caller's earlier call under x has come and gone.
func TestSnapshotThatWasSentAfterACallsEndListsAnotherCall(t *testing.T) {
	for name, c := range map[string]struct {
		level      uint32
		sentBefore bool
		want       uint64
	}{
		"sent after its end":  {level: state.LevelQuerySpans, want: 2},
		"sent before its end": {level: state.LevelQuerySpans, sentBefore: true, want: 1},
		"a closed level":      {level: state.LevelQuerySpans - 1, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(c.level)
			intent := r.Client()(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "100", Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
			r.Pass(100).Copies("100: Delivered x/100 calling=+1 called=100 local=alerting")
			began := r.Ordinal
			r.Copies("100: ConnectionCleared x/+1 local=alerting\n100: ConnectionCleared x/100 local=null").Seen()
			if !c.sentBefore {
				began = r.Ordinal
			}
			listed := &fsmpb.SnapshotCall{Call: "x", State: fsmpb.ConnectionState_ALERTING, Far: fsmtest.Party("+1")}
			r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
				Intent: intent, Result: fsmpb.OutcomeResult_DONE,
				Reported: &fsmpb.DeviceSnapshot{Device: "100", Began: began, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{listed}},
			}}})
			var got []uint64
			for _, record := range r.Seen() {
				got = append(got, record.GetReply().GetDone().GetVerbatim().GetIds()...)
			}
			if !slices.Equal(got, []uint64{c.want}) {
				t.Errorf("the response lists the calls %v, want %d", got, c.want)
			}
		})
	}
}
